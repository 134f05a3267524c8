import { type AsyncHook, createHook } from "node:async_hooks";

/** The async hook that Node's test runner uses to attribute an uncaught error to a test. */
let tracking: AsyncHook | undefined;
let untrackedWorks = 0;

/** Calls `start`, which starts Node's test runner, and keeps the hook that the runner enables. */
export function keepTracking(start: () => void): void {
  const hooks: AsyncHook = Object.getPrototypeOf(createHook({}));
  const { enable } = hooks;
  const keep = (hook: AsyncHook) => {
    tracking = hook;
    return enable.call(hook);
  };
  hooks.enable = function (this: AsyncHook) {
    return keep(this);
  };
  start();
  hooks.enable = enable;
}

/**
 * Runs promise-heavy work, such as a simulation, without the async hook, which would take a quarter of the time. An
 * uncaught error then fails the test file instead of the test.
 */
export async function untracked<T>(work: () => Promise<T>): Promise<T> {
  if (untrackedWorks++ === 0) tracking?.disable();
  try {
    return await work();
  } finally {
    if (--untrackedWorks === 0) tracking?.enable();
  }
}
