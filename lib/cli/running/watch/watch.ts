/** `run --watch`: runs all files once, and then again those that a change affects. It loads no scenario itself. */

import { randomBytes } from "node:crypto";
import { relative } from "node:path";
import { optionError } from "../../../core/refusals.ts";
import { pause } from "../../../core/wait.ts";
import { systemClock, wallNow } from "../../../host/machine/system-clock.ts";
import { counted } from "../../../model/evidence/text.ts";
import { printable } from "../../../report/printable.ts";
import { paintFor } from "../../../report/screen.ts";
import { Changes, scenarioFilesIn } from "../../../scenario/loader/changes.ts";
import type { Arguments } from "../../arguments.ts";
import type { CliContext } from "../../context.ts";
import { EXIT, SIGNAL_EXIT } from "../../exit-codes.ts";
import { listenForInterrupts } from "../../interrupts.ts";
import { variablesOf } from "../../planning/file-variables.ts";
import { Board, type RoundEnd } from "./board.ts";
import { RoundProcess } from "./round-process.ts";

type Key = "all" | "failed" | "quit";

const KEYS: Readonly<Record<string, Key>> = {
  "\r": "all",
  a: "all",
  f: "failed",
  q: "quit",
  // Ctrl-C and Ctrl-D
  "\u0003": "quit",
  "\u0004": "quit",
};

const KEYS_HELP = "a runs all, f the failed ones, q quits";

/** Listens for single keys until the result is disposed of. Returns null without a terminal. */
function listenForKeys(onKey: (key: Key) => void): Disposable | null {
  const input = process.stdin;
  if (!input.isTTY) return null;
  const onData = (data: Buffer) => {
    const key = KEYS[data.toString().charAt(0)];
    if (key) onKey(key);
  };
  // A terminal that has closed also sends a signal, which ends the watch.
  if (input.listenerCount("error") === 0) input.on("error", () => undefined);
  input.setRawMode(true).on("data", onData).resume();
  return { [Symbol.dispose]: () => void input.off("data", onData).setRawMode(false).pause() };
}

const LOOK_MS = 40;
/** Folders are searched for new files this often. */
const SEARCH_MS = 250;
/** In a large project, polling for changes and searching for new files take at most this share of the time. */
const MOST_BUSY = 0.05;
/** After a second signal, a round has this long to end by itself. */
const FORCED_MS = 1_000;
const MOST_NAMED = 3;

/** The flags that make no sense with `--watch`, each with the reason. */
const CONFLICTS = {
  keep: "Every round would leave a network up. Use --pause-on-failure.",
  "keep-on-failure": "Every failure would leave a network up. Use --pause-on-failure.",
  "last-failed": "Press f while it watches, to run the failed files again.",
  shard: "A shard is for one pass in CI.",
  "in-cluster": "Leave out one of them.",
  ui: "Leave out one of them.",
  list: "Leave out one of them.",
  phrases: "Leave out one of them.",
};

/** The files of the next round; null for all. */
type Wanted = readonly string[] | null;

/** Resolves with the exit code of the worst file, once the user ends the watch. @throws CodedError NR-CLI-OPTION */
export async function watch(args: Arguments, context: CliContext): Promise<number> {
  const [flag, hint] = Object.entries(CONFLICTS).find(([name]) => args.has(name)) ?? [];
  if (hint) throw optionError(`--watch can't be used with --${flag}`, hint);
  const interrupts = listenForInterrupts(context);
  try {
    const code = await new Watch(process.argv.slice(2), context, interrupts.first, interrupts.second).run();
    return code ?? SIGNAL_EXIT[interrupts.signal ?? "SIGINT"];
  } finally {
    interrupts.release();
  }
}

class Watch {
  readonly #board = new Board();
  readonly #changes = new Changes();
  readonly #seed = randomBytes(6).toString("hex");
  readonly #argv: readonly string[];
  readonly #context: CliContext;
  readonly #stop: AbortSignal;
  readonly #forced: AbortSignal;
  #begunAt = 0;
  #searchAt = 0;

  constructor(argv: readonly string[], context: CliContext, stop: AbortSignal, forced: AbortSignal) {
    this.#argv = argv;
    this.#context = context;
    this.#stop = AbortSignal.any([stop, context.output.closed]);
    this.#forced = forced;
  }

  /** Resolves with undefined if nothing has failed, but some file has no verdict. */
  async run(): Promise<number | undefined> {
    const board = this.#board;
    // Each round runs the project file again, so that an edit of a variable counts.
    const env = variablesOf(this.#context).inherited();
    const start = () => new RoundProcess({ ...this.#context, env }, (news) => board.hear(news));
    let child = start();
    try {
      for (let wanted: Wanted | undefined = null; wanted !== undefined; ) {
        if (child.hasEnded) child = start();
        const { end, next } = await this.#round(child, wanted);
        if (this.#stop.aborted) break;
        // End the watch if the command line itself is wrong, because no change to a file could fix that.
        if (board.watched().sources.size === 0) return end.code;
        child = start();
        const due = board.those("due");
        if (next !== undefined) wanted = next;
        else wanted = due.length > 0 ? due : await this.#idle();
      }
    } finally {
      child.killAfter(0);
      await child.ended;
    }
    const code = board.exitCode();
    if (code !== EXIT.passed) this.#say(this.#standing());
    return code;
  }

  /** Runs a round. A file change interrupts the round, so that the saved file gets its verdict first. */
  async #round(child: RoundProcess, only: Wanted): Promise<{ end: RoundEnd; next: Wanted | undefined }> {
    this.#board.setDue(only ?? this.#board.files);
    this.#begunAt = wallNow();
    child.begin({ argv: this.#argv, seed: this.#seed, only });
    const over = new AbortController();
    const cut = () => child.cut();
    this.#stop.addEventListener("abort", cut, { signal: over.signal });
    this.#forced.addEventListener("abort", () => child.killAfter(FORCED_MS), { signal: over.signal });
    const changing = this.#nextChange(AbortSignal.any([over.signal, this.#stop]));
    void changing.then((change) => change && cut());
    const end = await child.ended;
    over.abort();
    const change = await changing;
    // Ctrl-C in the terminal may end the round before this process receives the signal.
    if (!end.isCut) await pause(systemClock, 1, this.#stop);
    this.#board.settle(only, { ...end, isCut: end.isCut || (this.#stop.aborted && !end.result) });
    if (change) this.#announce(change);
    return { end, next: change?.wanted };
  }

  /** Waits for a change or a key. Resolves with undefined if the watch is to end. */
  async #idle(): Promise<Wanted | undefined> {
    const pressed = new AbortController();
    const failed = () => this.#board.those("failing", "refused");
    using keys = listenForKeys((key) => (key !== "failed" || failed().length > 0) && pressed.abort(key));
    const show = () => this.#say(`${this.#standing()}\nwatching for changes; ${keys ? KEYS_HELP : "Ctrl-C quits"}`);
    show();
    const change = await this.#nextChange(AbortSignal.any([pressed.signal, this.#stop]), show);
    if (change) {
      this.#announce(change);
      return change.wanted;
    }
    const key: Key = this.#stop.aborted ? "quit" : pressed.signal.reason;
    return { all: null, failed: failed(), quit: undefined }[key];
  }

  /** Resolves with undefined if the signal aborts first. */
  async #nextChange(signal: AbortSignal, onRemoved?: () => void): Promise<Change | undefined> {
    const board = this.#board;
    for (let tookMs = 0; ; ) {
      await pause(systemClock, Math.max(LOOK_MS, tookMs / MOST_BUSY), signal);
      if (signal.aborted) return undefined;
      const from = systemClock.now();
      const { sources, programs } = board.watched();
      const changed = this.#changes.look(sources, programs, this.#begunAt);
      tookMs = systemClock.now() - from;
      const { added, removed } = changed.length > 0 || from >= this.#searchAt ? this.#search() : NO_NEWS;
      const paths = [...new Set([...changed, ...added, ...removed])];
      const affected = board.affectedBy(paths);
      // After a file was deleted, run the files that still lack a verdict, because it may have kept them from running.
      const wanted = affected?.length === 0 && removed.length > 0 ? board.those("due") : affected;
      if (wanted?.length !== 0) return { paths, wanted };
      if (removed.length > 0) onRemoved?.();
    }
  }

  #search(): { readonly added: readonly string[]; readonly removed: readonly string[] } {
    const from = systemClock.now();
    const before = this.#board.files;
    const files = scenarioFilesIn(this.#board.places);
    this.#searchAt = from + Math.max(SEARCH_MS, (systemClock.now() - from) / MOST_BUSY);
    if (files === null) return NO_NEWS;
    const present = new Set(files);
    return { added: this.#board.setFiles(files), removed: before.filter((file) => !present.has(file)) };
  }

  #announce({ paths, wanted }: Change): void {
    this.#board.setDue(wanted ?? this.#board.files);
    this.#say(`${this.#named(paths)} changed; running ${wanted ? counted(wanted.length, "file") : "all files"}`);
  }

  /** Sums up all files, because the last round may have been green while another file still fails. */
  #standing(): string {
    const part = (word: string, files: readonly string[]) =>
      files.length === 0 ? [] : `${files.length} ${word} (${this.#named(files)})`;
    const board = this.#board;
    const parts = [
      part("not passed", board.those("failing")),
      part("not run", board.those("refused", "due")),
      `${board.those("passed").length} passed`,
    ];
    return `files: ${parts.flat().join(", ")}`;
  }

  #named(paths: readonly string[]): string {
    const { folder } = this.#context;
    const shown = paths
      .slice(0, MOST_NAMED)
      .map((path) => (path.startsWith(`${folder}/`) ? relative(folder, path) : path));
    return printable(shown.join(", ")) + (paths.length > MOST_NAMED ? ` and ${paths.length - MOST_NAMED} more` : "");
  }

  #say(text: string): void {
    const { errors } = this.#context;
    errors.write(`\n${paintFor(errors)("bold", text)}\n`);
  }
}

interface Change {
  readonly paths: readonly string[];
  readonly wanted: Wanted;
}

const NO_NEWS = { added: [], removed: [] } as const;
