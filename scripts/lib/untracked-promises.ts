/**
 * Stops Node's test runner from tracking each promise, because that tracking takes two fifths of a simulation's time.
 * An uncaught error may then fail the whole process instead of its test. Run `node --test FILE` to find out which test
 * threw.
 */
import hooks from "node:async_hooks";

const { createHook } = hooks;
// Node's test runner has no option to stop tracking promises. But it keeps the `createHook` that it finds when it is
// loaded, so replace that first.
hooks.createHook = (callbacks) => createHook({ ...callbacks, trackPromises: false });
process.getBuiltinModule("node:test");
hooks.createHook = createHook;
