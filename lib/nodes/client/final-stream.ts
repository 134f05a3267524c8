import * as v from "valibot";
import { ROUTES } from "../../model/chain/http/routes.ts";
import { hex32Schema, u64Schema } from "../../model/chain/json.ts";
import type { FinalLine } from "../../model/node/chain-rules.ts";
import type { NodeClient } from "../../model/node/node-client.ts";
import type { Caller } from "./caller.ts";

const OPEN_TIMEOUT_MS = 5_000;
/** A line has about 100 characters. A node that never ends one must not fill the runner's memory. */
const MOST_CHARACTERS = 10_000;

const lineSchema = v.pipe(v.string(), v.parseJson(), v.object({ height: u64Schema, header_id: hex32Schema }));

/** Returns the call that opens a node's stream of final blocks, if its transport has streams. */
export function finalStreamOf(caller: Caller): Pick<NodeClient, "finalBlocks"> {
  const { transport } = caller;
  const route = ROUTES.libStream;

  async function* linesOf(chunks: AsyncIterable<string>): AsyncGenerator<FinalLine> {
    let rest = "";
    for await (const chunk of chunks) {
      const lines = (rest + chunk).split("\n");
      rest = lines.pop() ?? "";
      if (rest.length > MOST_CHARACTERS) throw caller.malformed(route, "a line that doesn't end");
      for (const line of lines.filter((one) => one.trim() !== "")) {
        const read = v.safeParse(lineSchema, line);
        if (!read.success) throw caller.malformed(route, caller.tellForm(route, line) ?? read.issues[0].message);
        yield { height: read.output.height, block: read.output.header_id };
      }
    }
  }

  const open = transport.open?.bind(transport);
  if (!open) return {};
  return {
    async finalBlocks(signal) {
      const request = { server: route.port, method: route.method, path: route.path, timeoutMs: OPEN_TIMEOUT_MS };
      const { status, chunks } = await open({ ...request, signal });
      if (status === 200) return linesOf(chunks);
      // Leaving the loop closes the response.
      for await (const text of chunks) throw caller.refusal(route, { status, text });
      throw caller.refusal(route, { status, text: "" });
    },
  };
}
