import { errorText } from "../../../core/errors.ts";
import { counted } from "../../../model/evidence/text.ts";
import { checker, type WaitOptions } from "../check.ts";
import type { Sight } from "../sight.ts";
import type { StepTools } from "../tools.ts";
import { type Loose, readBody } from "./bodies.ts";

/** The lines that a route sends, parsed if they are JSON. `for await` yields the lines that `next` hasn't returned. */
export interface NodeStream<Line = Loose> extends AsyncIterable<Line> {
  /** All lines that have arrived so far. */
  readonly lines: readonly Line[];
  /**
   * Waits for the next unread line. The default deadline is long enough for a new block to become final.
   * @example const line = await stream.next();
   */
  next(options?: Pick<WaitOptions, "within">): Promise<Line>;
  /**
   * Closes the stream before the steps end.
   * @example stream.close();
   */
  close(): void;
}

/** All lines are kept, so a stream is closed once it has sent this many characters. */
const MOST_CHARACTERS = 64 * 2 ** 20;

/**
 * Reads a stream in the background.
 * @param closing aborts the request that `chunks` come from
 */
export function followStream(
  tools: StepTools,
  node: string,
  path: string,
  chunks: AsyncIterable<string>,
  closing: AbortController,
): NodeStream {
  const lines: Loose[] = [];
  let taken = 0;
  /** Set once no more lines can come. */
  let end: { readonly how: string; readonly isClean: boolean } | undefined;

  const add = (line: string) => void (line !== "" && lines.push(readBody(line)));
  const read = async () => {
    let [rest, size] = ["", 0];
    for await (const chunk of chunks) {
      size += chunk.length;
      if (size > MOST_CHARACTERS) throw new Error("it sent more than 64 MiB");
      const parts = chunk.split("\n");
      parts[0] = rest + parts[0];
      rest = parts.pop() ?? "";
      for (const line of parts) add(line.replace(/\r$/, ""));
    }
    add(rest);
    end ??= { how: "ended", isClean: true };
  };
  void read()
    .catch((thrown: unknown) => {
      end ??= { how: `broke off (${errorText(thrown)})`, isClean: false };
    })
    .finally(() => closing.abort());

  const wait = (mayEnd: boolean, options?: WaitOptions) => {
    const look = (): Sight[] => [
      {
        holds: taken < lines.length || (mayEnd && end?.isClean === true),
        seen: `the stream ${end ? `${end.how} after` : "has sent"} ${counted(lines.length, "line")}`,
        isFinal: end !== undefined,
      },
    ];
    const verb = `send line ${taken + 1} of ${path}${mayEnd ? ", or to end it" : ""}`;
    const blocks = tools.ctx.plan.consensus.k + 2;
    return checker(tools, true)({ subject: node, verb, nodes: [node], blocks, options, look });
  };

  return {
    lines,
    async next(options) {
      // Another call may have taken the line that this one waited for.
      while (taken >= lines.length) await wait(false, options);
      return lines[taken++];
    },
    close() {
      end ??= { how: "was closed", isClean: true };
      closing.abort();
    },
    async *[Symbol.asyncIterator]() {
      for (;;) {
        if (taken < lines.length) yield lines[taken++];
        else if (end?.isClean) return;
        else await wait(true);
      }
    },
  };
}
