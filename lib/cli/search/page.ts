/** Writes the page of a search, and keeps it up to date while the search goes on. */
import { existsSync } from "node:fs";
import { basename, dirname, join, relative, sep } from "node:path";
import { errorText } from "../../core/errors.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { isSummaryPage, replaceable } from "../../host/files/own-files.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { isRunFolder } from "../../host/run-folder/copied-runs.ts";
import { SEARCH_PAGE } from "../../host/run-folder/latest.ts";
import type { Plan } from "../../model/plan.ts";
import { kindName, nodeKindHas } from "../../model/traits.ts";
import { printable } from "../../report/printable.ts";
import { PAGE_FILE } from "../../report/reporter.ts";
import { every } from "../../report/screen.ts";
import type { Exploration } from "../../search/explore/exploring.ts";
import { findingsOf } from "../../search/page/findings.ts";
import { type History, historyOf } from "../../search/page/history.ts";
import { type PageOptions, searchHtml } from "../../search/page/page.ts";
import type { Row } from "../../search/runs/entries.ts";
import { asJoined, type JoinedSearch } from "../../search/store/shard-results.ts";
import { readRunSoFar } from "../../suites/recorded/recorded-run.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { hideOwnSecrets } from "../own-secrets.ts";
import { builtIn } from "../registry.ts";
import type { SearchResult } from "./against.ts";

export type RecordedSearch = SearchResult & { readonly history?: History };

/** Returns a function that gives the history of a search so far. */
export function followHistory({ queue, verdictOfTrial }: Exploration, { nodeKind, deployer }: Plan): () => History {
  const nodes = `${kindName(nodeKind)} nodes on ${deployer}`;
  const startedAt = new Date(wallNow()).toISOString();
  let build: string | undefined;
  queue.listeners.push(({ side, trial }) => {
    if (side !== "old") build ??= trial.run?.build;
  });
  const isEmbedded = nodeKindHas(nodeKind, "isEmbedded");
  const asCounted = (row: Row) => ({ ...row, verdict: verdictOfTrial.get(row.trial ?? 0) ?? row.verdict });
  return () => historyOf(queue.table.rows.map(asCounted), { nodes, isEmbedded, build, startedAt });
}

/** Returns the folder of a kept run. It looks beside each shard's record, because shards are copied. */
function runFolderOf({ folders }: JoinedSearch, shown: string | null | undefined): string | undefined {
  return shown ? folders.map((folder) => join(folder, "runs", basename(shown))).find(isRunFolder) : undefined;
}

/** Returns the page for a folder. */
export function pageText(search: JoinedSearch, folder: string, options: Omit<PageOptions, "linkTo"> = {}): string {
  const linkTo = (shown: string | null | undefined) => {
    const run = runFolderOf(search, shown);
    if (!run || !existsSync(join(run, PAGE_FILE))) return undefined;
    return relative(folder, join(run, PAGE_FILE)).split(sep).map(encodeURIComponent).join("/");
  };
  return searchHtml(search, { ...options, linkTo });
}

/**
 * Writes reports for the runs that the page links to. Trials don't write their own reports, because nearly all trials
 * are deleted.
 */
async function writeReports(search: JoinedSearch, warn?: (text: string) => void): Promise<void> {
  const entries = search.comparison?.entries ?? [];
  for (const shown of [...findingsOf(search).map(({ folder }) => folder), ...entries.map(({ path }) => path)]) {
    const folder = runFolderOf(search, shown);
    if (!folder || existsSync(join(folder, PAGE_FILE))) continue;
    try {
      const { writePage } = await import("../../report/page/write.ts");
      const { lock, report, events } = readRunSoFar(folder);
      const { plan, environment } = lock;
      const record = { folder, plan, command: environment.command, events, report, hide: hideOwnSecrets };
      await writePage([record], builtIn().registry);
    } catch (thrown) {
      warn?.(printable(`${folder} gets no report: ${errorText(thrown)}`));
    }
  }
}

/** Writes the page of a search that has ended. It returns false after a warning if it can't, as that changes no verdict. */
export async function publishPage(search: JoinedSearch, path: string, { errors }: CliContext): Promise<boolean> {
  try {
    await writeReports(search, notesTo(errors).warn);
    await writeFileAtomically(replaceable(path, isSummaryPage), pageText(search, dirname(path)));
    return true;
  } catch (thrown) {
    notesTo(errors).warn(printable(errorText(thrown)));
    return false;
  }
}

const LOOK_MS = 1_000;
/** The page is rewritten at this interval unless writing is slow, so a killed search leaves a recent page. */
const WRITE_EVERY_MS = 10_000;
/** Writing the page takes at most this share of the thread's time. The search needs the rest for its workers. */
const MAX_BUSY_SHARE = 0.02;

/** The page of a search that is under way. */
export class GrowingPage implements AsyncDisposable {
  readonly path: string;
  readonly #soFar: () => RecordedSearch;
  readonly #context: CliContext;
  readonly #stop: () => void;
  #writing: Promise<void> | undefined;
  #nextAt = 0;
  #ended: JoinedSearch | undefined;

  constructor({ options: { out, session } }: Exploration, soFar: () => RecordedSearch, context: CliContext) {
    this.path = join(out, SEARCH_PAGE);
    this.#soFar = soFar;
    this.#context = context;
    let kept = 0;
    const look = () => {
      // Write at once if a run was kept: it shows something new, and `report latest` opens the page only if it is up to
      // date.
      if (this.#writing || (systemClock.now() < this.#nextAt && kept === session.workers.keptRuns.length)) return;
      kept = session.workers.keptRuns.length;
      // Ignore errors here, because the final write at the end of the search reports them.
      this.#writing = this.#write()
        .catch(() => undefined)
        .then(() => (this.#writing = undefined));
    };
    look();
    this.#stop = every(systemClock, LOOK_MS, look);
  }

  #joined(result: RecordedSearch): JoinedSearch {
    return asJoined(hideOwnSecrets(result), dirname(this.path));
  }

  /** Returns the page as it would be now. */
  text(isLive: boolean): string {
    const runningAt = this.#ended ? undefined : new Date(wallNow()).toISOString();
    return pageText(this.#ended ?? this.#joined(this.#soFar()), dirname(this.path), { runningAt, isLive });
  }

  async #write(): Promise<void> {
    this.#nextAt = systemClock.now() + WRITE_EVERY_MS;
    await writeReports(this.#joined(this.#soFar()));
    const began = systemClock.now();
    const text = this.text(false);
    this.#nextAt = Math.max(this.#nextAt, began + (systemClock.now() - began) / MAX_BUSY_SHARE);
    await writeFileAtomically(replaceable(this.path, isSummaryPage), text);
  }

  /** Writes the page for the last time. Returns false if it can't. */
  async finish(result: RecordedSearch): Promise<boolean> {
    this.#stop();
    await this.#writing;
    const search = this.#joined(result);
    const isWritten = await publishPage(search, this.path, this.#context);
    this.#ended = search;
    return isWritten;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop();
    if (!this.#ended)
      await this.finish({ ...this.#soFar(), verdict: "error", why: "the search broke off with an error" });
  }
}
