import { setFlagsFromString } from "node:v8";

/**
 * Trades more garbage collection for less memory, for processes that run in large numbers. Under steady allocation the
 * process keeps 21 MiB of dirty pages instead of 84 (Node 24.21), and isn't measurably slower.
 *
 * Call it after all code is loaded: V8 rejects code that was cached under other flags, and compiling it again takes 15
 * ms. The first flag would always cost that if it were passed to Node as an argument.
 */
export function keepHeapLean(): void {
  setFlagsFromString("--optimize-for-size");
  keepYoungGenerationSmall();
}

/**
 * Keeps the young generation at its initial size; the flag for its maximum has no effect once V8 runs. Helps work that
 * allocates much and frees little: reading a million events takes at most 530 MB instead of 720, in the same time.
 */
export function keepYoungGenerationSmall(): void {
  setFlagsFromString("--semi-space-growth-factor=1");
}
