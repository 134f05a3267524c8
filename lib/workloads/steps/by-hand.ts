import { formatDuration } from "../../core/duration.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { isPlainObject } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import { wrongUse } from "./failure.ts";
import type { CommandFile, StepTools } from "./tools.ts";

/**
 * Keeps the network up, and runs each line of a file as it is appended, until a line `end`.
 * @param names further names for the lines, such as `{ a, b }`
 */
export type ByHand = (file: string, names?: Readonly<Record<string, unknown>>) => Promise<void>;

/** Pause between two reads of the file, in ms. */
const READ_MS = 200;

/** @param namesOf returns the names that every line can use */
export function byHand(tools: StepTools, namesOf: () => object): ByHand {
  /** The number of lines that were taken from each file, so that a later call goes on after them. */
  const taken = new Map<string, number>();
  return (name, names = {}) => {
    if (typeof name !== "string" || name === "" || !isPlainObject(names)) {
      const message = `byHand needs a file's path, and perhaps an object, not ${shown(name)} and ${shown(names)}`;
      throw wrongUse(message, 'Write await byHand("commands.txt", { a, b }).');
    }
    const { openCommands } = tools;
    if (!openCommands) {
      const message = "byHand can't run in the simulation, because its time doesn't wait for a person";
      throw wrongUse(message, "Use another backend, such as --backend local.");
    }
    // The person who types the commands can also change the network with other tools, so waits must never give up
    // early.
    tools.branches.share();
    return tools.step({ title: `take commands from ${name}`, nodes: [], isGroup: true }, async () => {
      const file = await openCommands(name);
      const scope = { ...namesOf(), ...names };
      warn(tools, `append commands to ${file.path}, and a line "end" to go on${limitText(tools)}`);
      for await (const { text, line } of follow(tools, file, taken.get(file.path) ?? 0)) {
        taken.set(file.path, line);
        if (text.trim() === "end") return;
        if (isCommand(text)) await runLine(tools, file, text, line, scope);
      }
    });
  };
}

/** Returns false for an empty line or a comment. */
export function isCommand(line: string): boolean {
  return !/^\s*($|#|\/\/)/.test(line);
}

function limitText({ ctx: { clock, driveEnds } }: StepTools): string {
  if (!Number.isFinite(driveEnds)) return "";
  const ms = driveEnds - clock.now();
  const unit = ms > 120_000 ? 60_000 : 1_000;
  const left = formatDuration(unit * Math.floor(ms / unit));
  return `. The run fails if the steps take another ${left}; raise that with --duration 8h or withRunDuration("8h")`;
}

/** Yields the lines after the first `done`, until the steps end. */
async function* follow(tools: StepTools, file: CommandFile, done: number) {
  const { clock, signal } = tools.ctx;
  let line = done;
  let wasShorter = false;
  for (;;) {
    const lines = await file.lines();
    // An editor may empty the file for a moment while it saves, and no line may run twice because of that.
    if (lines.length < line && wasShorter) {
      line = lines.length;
      warn(tools, `${file.path} has become shorter; the next line to run is line ${line + 1}`);
    }
    wasShorter = lines.length < line;
    for (const text of lines.slice(line)) yield { text, line: ++line };
    await clock.sleep(READ_MS, signal);
  }
}

async function runLine(
  tools: StepTools,
  file: CommandFile,
  text: string,
  line: number,
  scope: Record<string, unknown>,
) {
  const source = { file: file.path, line, column: 1 };
  const run = async () => {
    const value = await file.run(text, line, scope).catch((thrown: unknown) => {
      // Report the error as a mistake in the typed line. It can't be a failure of the network, because a failed step
      // would already have ended all steps.
      throw wrongUse(errorText(thrown), hintOf(thrown));
    });
    if (value !== undefined) tools.instant({ title: `show the result: ${value}`, nodes: [], source }, () => undefined);
  };
  try {
    await tools.step({ title: `run ${text.trim()}`, nodes: [], source, isGroup: true, forgivesMistakes: true }, run);
  } catch (thrown) {
    tools.ctx.signal.throwIfAborted();
    warn(tools, `${file.path}:${line}: ${errorText(thrown)}. ${hintOf(thrown)}`);
  }
}

function hintOf(thrown: unknown): string {
  return (thrown instanceof CodedError && thrown.hint) || "Append the corrected line.";
}

function warn({ ctx }: StepTools, text: string): void {
  ctx.events.emit("warning", { text });
}
