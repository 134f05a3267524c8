/** Shows a search while it goes on: in the terminal, and for `--ui` in a browser. */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { formatDuration } from "../../core/duration.ts";
import { errorText } from "../../core/errors.ts";
import { counted } from "../../model/evidence/text.ts";
import type { ListStatus } from "../../report/suite/list-panel.ts";
import type { Exploration } from "../../search/explore/exploring.ts";
import type { Purpose } from "../../search/runs/entries.ts";
import type { GrowingPage } from "./page.ts";

const DOING: Readonly<Record<Purpose, string>> = {
  start: "a check of the start",
  saved: "a saved scenario",
  trial: "a trial",
  confirm: "a repeat",
  lead: "a repeat for a lead",
  difference: "a repeat for a difference",
  shrink: "a smaller form",
  rate: "the smallest form",
  seeds: "another seed",
  "real time": "a repeat in real time",
};

/** Returns the lines of the terminal's panel. */
export function panelOf({ queue, findings, options }: Exploration): Omit<ListStatus, "counts"> {
  const running = queue.running.map(({ purpose, since, request: { job, side, scenario } }) => {
    const time = formatDuration(1_000 * Math.floor(options.session.seconds - since));
    const origin = "trial" in scenario && scenario.trial !== undefined ? ` of trial ${scenario.trial}` : "";
    const about = job.type === "file" ? job.file : job.type === "draw" ? job.mix?.join(", ") : undefined;
    const builds = { new: "", old: " on the old build", mixed: " on both builds" }[side];
    return `${time.padStart(6)}  ${DOING[purpose]}${origin}${builds}${about ? `: ${about}` : ""}`;
  });
  return {
    running,
    found: [...findings.groups].map(([bug, { runs }]) => `${counted(runs, "run").padStart(6)}  ${bug}`),
  };
}

const REPORT = /^runs\/\w[\w-]*\/report\.html$/;

/** Serves the page and the reports of its runs on a free loopback port. The token keeps other users of the machine out. */
export async function serveSearch(page: GrowingPage): Promise<Disposable & { readonly url: string }> {
  const root = `/${randomUUID()}/`;
  const contentOf = async (url: string) => {
    const path = url.startsWith(root) ? url.slice(root.length) : null;
    if (path === "") return page.text(true);
    return path && REPORT.test(path) ? await readFile(join(dirname(page.path), path)).catch(() => null) : null;
  };
  const server = createServer(({ url = "" }, response) => {
    const answer = (status: number, type: string, body: string | Buffer) =>
      response
        .writeHead(status, { "content-type": `text/${type}; charset=utf-8`, "cache-control": "no-store" })
        .end(body);
    contentOf(url).then(
      (body) => (body ? answer(200, "html", body) : answer(404, "plain", "Use the full URL that nomos-run printed.\n")),
      (thrown: unknown) => answer(500, "plain", errorText(thrown)),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${root}`,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}
