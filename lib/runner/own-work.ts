import { createHook } from "node:async_hooks";
import { clearTimeout, setTimeout } from "node:timers";
import type { OwnWork } from "../workloads/steps/tools.ts";

/**
 * A timer, socket, process or thread. As long as it keeps the event loop alive, the user's code counts as waiting for
 * it.
 */
interface Resource {
  hasRef?(): boolean | undefined;
  /** Node sets this on a timer that has fired or was cleared. */
  readonly _destroyed?: boolean;
}

const TYPES = ["Timeout", "TCPWRAP", "TCPSERVERWRAP", "PIPEWRAP", "UDPWRAP", "PROCESSWRAP", "FSEVENTWRAP", "WORKER"];
/** Resources that have ended are forgotten after this many new ones. */
const SWEEP_EVERY = 1_000;

/** @param isOwnCode returns true if the code that is running now is the user's */
export function watchOwnWork(isOwnCode: () => boolean): OwnWork {
  let resources: Resource[] = [];
  let made = 0;
  const sweep = () => {
    resources = resources.filter((one) => one._destroyed !== true && (one.hasRef?.() ?? one.hasRef === undefined));
    return resources;
  };
  const init = (_id: number, type: string, _trigger: number, resource: object) => {
    if (!TYPES.includes(type)) return;
    if (++made % SWEEP_EVERY === 0) sweep();
    if (isOwnCode()) resources.push(resource);
  };
  const callbacks = { init, trackPromises: false };
  const hook = createHook(callbacks).enable();
  // Test whether async hooks work. If they don't, as in Deno, assume that the user's code may always be waiting.
  clearTimeout(setTimeout(() => undefined, 0));
  const isBlind = made === 0;
  return {
    isUnderWay: () => isBlind || sweep().length > 0,
    stop: () => void hook.disable(),
  };
}
