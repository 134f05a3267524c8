import { timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { errorText, systemCode } from "../../core/errors.ts";
import { writeFileAtomically } from "../files/atomic-files.ts";
import { PORT_FILE, RELAY_TOKEN, type RelayBody, type RelayCalls, type RelayResult } from "./calls.ts";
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
  const token = Buffer.from(env[RELAY_TOKEN] ?? "");
  if (token.length === 0) {
    say("nomos-run relay-links runs only as a part of a run");
    return 64;
  }
  const handlers = handlersOf(new Relay());
  const answer = async (request: IncomingMessage): Promise<unknown> => {
    const given = Buffer.from(request.headers.authorization ?? "");
    if (given.length !== token.length || !timingSafeEqual(given, token)) throw new Error("the token is wrong");
    const name = request.url?.slice(1) ?? "";
    if (!Object.hasOwn(handlers, name)) throw new Error(`unknown call ${name}`);
    return await handlers[name as keyof Handlers]((await json(request)) as never);
  };
  const server = createServer((request, response) => {
    answer(request).then(
      (result) => response.end(JSON.stringify(result)),
      (thrown: unknown) => response.writeHead(422).end(errorText(thrown)),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  await writeFileAtomically(join(folder, PORT_FILE), String((server.address() as AddressInfo).port));
  if (!terminate.aborted) await once(terminate, "abort");
  return 0;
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
