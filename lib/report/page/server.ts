import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { Clock } from "../../core/clock.ts";
import { errorText } from "../../core/errors.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { Registry } from "../../model/registry.ts";
import type { RunRecord } from "../../runner/start.ts";
import { LiveRun, leftText } from "../live-run.ts";
import { printable } from "../printable.ts";
import { type Outlet, SILENT } from "../reporter.ts";
import { every } from "../screen.ts";
import type { PageData, Progress } from "./data.ts";
import { htmlDocument, pageHtml } from "./html.ts";
import { html } from "./markup.ts";
import { runData } from "./run-data.ts";

const UPDATE_EVERY_MS = 2_000;
/** Maximum share of this thread's time to spend on updates. The run needs the rest to stay on schedule. */
const MAX_BUSY_SHARE = 0.02;

/** Serves the live HTML report of the current run. */
export interface PageServer extends Outlet {
  /** The URL contains a secret token, because other users of this machine can reach the port too. */
  readonly url: string;
  /** Sends viewers the final update. */
  finish(): void;
}

/** Serves the live report on a free loopback port. */
export async function servePage(registry: Registry, clock: Clock): Promise<PageServer> {
  const path = `/${randomUUID()}/`;
  const viewers = new Set<ServerResponse>();
  let record: RunRecord | undefined;
  let live: LiveRun | undefined;
  let isLive = true;
  let nextUpdateAt = 0;
  const dataOf = (run: RunRecord): PageData => {
    const progress = live && run.report === null ? { progress: printable(progressOf(live)) } : {};
    return { runs: [{ ...runData(run, registry), ...progress }], differences: [], changes: [], isLive };
  };

  const sendUpdate = () => {
    const ready = [...viewers].filter((viewer) => !isLive || !viewer.writableNeedDrain);
    if (!record || ready.length === 0) return;
    const began = clock.now();
    try {
      const news = `data: ${JSON.stringify(dataOf(record))}\n\n`;
      for (const viewer of ready) viewer.write(news);
    } catch {
      // The run must go on. Viewers see that the connection is lost, and a reload shows them the error.
      for (const viewer of ready) viewer.destroy();
    }
    nextUpdateAt = began + (clock.now() - began) / MAX_BUSY_SHARE;
  };

  const server = createServer(({ url }, response) => {
    const begin = (status: number, type: string) =>
      response.writeHead(status, { "content-type": `text/${type}; charset=utf-8`, "cache-control": "no-store" });
    if (url === `${path}news`) {
      begin(200, "event-stream").flushHeaders();
      viewers.add(response.once("close", () => viewers.delete(response)));
      if (!isLive) sendUpdate();
    } else if (url !== path) begin(404, "plain").end("Use the full URL that nomos-run printed.\n");
    else if (!record)
      begin(200, "html").end(
        htmlDocument({ title: "starting", body: html`<meta http-equiv="refresh" content="1">The run is starting.` }),
      );
    else {
      try {
        const page = pageHtml(dataOf(record));
        begin(200, "html").end(page);
      } catch (thrown) {
        begin(500, "plain").end(errorText(thrown));
      }
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const stop = every(clock, UPDATE_EVERY_MS, () => {
    if (clock.now() >= nextUpdateAt) sendUpdate();
  });

  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`,
    open(header) {
      const events: RunEvent[] = [];
      record = { ...header, events, report: null };
      const run = new LiveRun(header, "all", clock);
      live = run;
      return {
        ...SILENT,
        event(event) {
          events.push(event);
          run.event(event);
        },
        end(report) {
          record = { ...header, events, report };
        },
      };
    },
    finish() {
      stop();
      isLive = false;
      sendUpdate();
    },
    close() {
      stop();
      server.close().closeAllConnections();
    },
  };
}

/** Says how far a run has come, as the terminal does. */
function progressOf(run: LiveRun): Progress {
  const time = run.timeLeft();
  const faults = run.faults();
  const seen = run.lastSeen();
  const parts = [
    run.step() ?? `stage ${run.now.stage}`,
    ...(seen === null ? [] : [`last seen: ${seen}`]),
    ...(time ? [leftText(time.leftMs)] : []),
    ...(faults.length > 0 ? [`in force: ${faults.join("; ")}`] : []),
  ];
  return { text: parts.join(" · "), time };
}
