/**
 * Call this right before `process.exit`, which waits for V8's compiler threads. If one of them needs a garbage
 * collection at that point, it waits for the main thread in turn, and the process deadlocks (nodejs/node#54918).
 */
export function finishCompiling(): void {
  if (process.versions["deno"] !== undefined) return;
  try {
    process.getBuiltinModule("node:v8").setFlagsFromString("--allow-natives-syntax");
    // There is no way to wait for the baseline compiler, so collect garbage now to leave it enough memory.
    process.getBuiltinModule("node:vm").runInThisContext("%WaitForBackgroundOptimization(); %CollectGarbage(0)");
  } catch {
    // Another version of V8 may lack these functions, and the process must exit anyway.
  }
}
