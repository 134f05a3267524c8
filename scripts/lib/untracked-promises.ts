/**
 * Keeps Node's test runner from following every promise, which takes a third of the time of a simulation. The runner
 * does that only to name the test behind an unhandled rejection. Such a rejection still fails the process, and
 * `node --test FILE` names its test. This must be loaded before `node:test`.
 */
const hooks = process.getBuiltinModule("node:async_hooks");
const { createHook } = hooks;
hooks.createHook = (callbacks) => {
  const untracked = { ...callbacks, trackPromises: false };
  return createHook(untracked);
};
process.getBuiltinModule("node:test");
hooks.createHook = createHook;
