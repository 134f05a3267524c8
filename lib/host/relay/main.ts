import { errorText, systemCode } from "../../core/errors.ts";
import { serveCalls } from "../helper/serve-calls.ts";
import { RELAY, type RelayBody, type RelayCalls, type RelayResult } from "./calls.ts";
import { Relay } from "./relay.ts";

type Handlers = {
  readonly [Name in keyof RelayCalls]: (body: RelayBody<Name>) => RelayResult<Name> | Promise<RelayResult<Name>>;
};

/**
 * Runs `nomos-run relay-links` until it is terminated. The relay has its own process, so that a busy runner delays no
 * packet, and so that a network can stay up without its runner.
 * @returns the exit code
 */
export async function runLinkRelay(
  folder: string,
  env: Readonly<Record<string, string | undefined>>,
  terminate: AbortSignal,
  say: (line: string) => void,
): Promise<number> {
  return await serveCalls(RELAY, handlersOf(new Relay()), { folder, env, terminate, say });
}

function handlersOf(relay: Relay): Handlers {
  return {
    async open(spec) {
      try {
        return { nodes: await relay.open(spec) };
      } catch (thrown) {
        relay.close();
        return { refused: systemCode(thrown) ?? errorText(thrown) };
      }
    },
    set(faults) {
      relay.set(faults);
      return null;
    },
    counts: ({ node }) => relay.counts(node),
  };
}
