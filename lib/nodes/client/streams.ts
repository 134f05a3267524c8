/** Reads the API routes that stream one JSON value per line until the client disconnects. */

import * as v from "valibot";
import type { Route } from "../../model/chain/http/route.ts";
import { appliedSchema, ROUTES } from "../../model/chain/http/routes.ts";
import { hex32Schema, u64Schema } from "../../model/chain/json.ts";
import type { NodeClient } from "../../model/node/node-client.ts";
import type { Caller } from "./caller.ts";

const OPEN_TIMEOUT_MS = 5_000;

/**
 * Returns the call that opens a stream. Returns undefined if the caller's transport has no streams.
 * @param mostCharacters the limit of a line, because a node that never ends one must not fill the runner's memory
 */
export function streamOf<Line, Q, A>(
  caller: Caller,
  route: Route<Q, A>,
  schema: v.GenericSchema<unknown, Line>,
  mostCharacters: number,
): ((signal: AbortSignal) => Promise<AsyncIterable<Line>>) | undefined {
  const lineSchema = v.pipe(v.string(), v.parseJson(), schema);

  async function* linesOf(chunks: AsyncIterable<string>): AsyncGenerator<Line> {
    let rest = "";
    for await (const chunk of chunks) {
      // Split only the new chunk. A long line arrives in many chunks, and splitting the whole buffer each time would be
      // slow.
      const lines = chunk.split("\n");
      lines[0] = rest + lines[0];
      rest = lines.pop() ?? "";
      if (rest.length > mostCharacters) throw caller.malformed(route, "a line that doesn't end");
      for (const line of lines.filter((one) => one.trim() !== "")) {
        const read = v.safeParse(lineSchema, line);
        if (!read.success) throw caller.malformed(route, caller.tellForm(route, line) ?? read.issues[0].message);
        yield read.output;
      }
    }
  }

  const { transport } = caller;
  const open = transport.open?.bind(transport);
  if (!open) return undefined;
  return async (signal) => {
    const request = { server: route.port, method: route.method, path: route.path, timeoutMs: OPEN_TIMEOUT_MS };
    const { status, chunks } = await open({ ...request, signal });
    if (status === 200) return linesOf(chunks);
    // Leaving the loop closes the response.
    for await (const text of chunks) throw caller.refusal(route, { status, text });
    throw caller.refusal(route, { status, text: "" });
  };
}

/** A line that only names blocks has at most about 250 characters. */
const MOST_CHARACTERS = 10_000;

const finalSchema = v.pipe(
  v.object({ height: u64Schema, header_id: hex32Schema }),
  v.transform(({ height, header_id: block }) => ({ height, block })),
);

/** Returns the call that opens a node's stream of final blocks, if its transport has streams. */
export function finalStreamOf(caller: Caller): Pick<NodeClient, "finalBlocks"> {
  const finalBlocks = streamOf(caller, ROUTES.libStream, finalSchema, MOST_CHARACTERS);
  return finalBlocks ? { finalBlocks } : {};
}

/** Returns the call that opens an embedded node's stream of applied blocks, if its transport has streams. */
export function appliedStreamOf(caller: Caller): Pick<NodeClient, "appliedBlocks"> {
  const appliedBlocks = streamOf(caller, ROUTES.appliedBlocks, appliedSchema, MOST_CHARACTERS);
  return appliedBlocks ? { appliedBlocks } : {};
}
