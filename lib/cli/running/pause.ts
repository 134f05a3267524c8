/** `--pause-on-failure`: shows a paused network, and runs the lines that a person types or appends to a file. */

import { appendFileSync } from "node:fs";
import { join, relative } from "node:path";
import { createInterface } from "node:readline";
import { formatDuration } from "../../core/duration.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import { attempt } from "../../host/files/attempt.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { keptAddresses } from "../../report/kept-addresses.ts";
import { printable } from "../../report/printable.ts";
import type { Reporter } from "../../report/reporter.ts";
import { paintFor, tableText, wrap } from "../../report/screen.ts";
import { openCommands } from "../../runner/command-file.ts";
import type { PausedNetwork } from "../../runner/paused-network.ts";
import { isCommand } from "../../workloads/steps/by-hand.ts";
import type { CommandFile } from "../../workloads/steps/tools.ts";
import type { CliContext } from "../context.ts";

const FILE = "commands.txt";
const READ_MS = 50;
/** A forgotten pause ends after this long without a command. */
const IDLE_MS = 3_600_000;

export async function holdPause(paused: PausedNetwork, reporter: Reporter | null, context: CliContext): Promise<void> {
  const { outside, signal } = paused;
  const screen = context.errors;
  const say = (text: string) => screen.write(`${printable(text)}\n`);
  const release = reporter?.hold?.();
  try {
    const file = await outside(() => openCommands(join(paused.folder, FILE)));
    using _typing = copyInput(file.path);
    screen.write(introduction(paused, file, context));
    for (let line = 1; ; line++) {
      if (process.stdin.isTTY) screen.write("> ");
      const text = await outside(() => lineOf(file, line, signal));
      if (text === undefined && !signal.aborted) say(`no command came for ${formatDuration(IDLE_MS)}; the pause ends`);
      if (text === undefined || text.trim() === "end") return;
      if (!isCommand(text)) continue;
      if (!process.stdin.isTTY) say(`> ${text}`);
      try {
        const onWait = (seen: string) => say(`  waiting; last seen: ${seen}`);
        say((await paused.command((scope) => file.run(text, line, scope), onWait)) ?? "done");
      } catch (thrown) {
        if (signal.aborted) return;
        say([errorText(thrown), ...(thrown instanceof CodedError && thrown.hint ? [thrown.hint] : [])].join(". "));
      }
    }
  } catch (thrown) {
    // An error in the file of commands only ends the pause, because it must not replace the failed step's verdict.
    if (!(thrown instanceof CodedError)) throw thrown;
    say(`the pause ends: ${thrown.message}`);
  } finally {
    release?.();
  }
}

function introduction(paused: PausedNetwork, file: CommandFile, { errors: screen, folder }: CliContext): string {
  const { failure, source, nodes, isSimulated } = paused;
  const shown = (path: string) => (path.startsWith(`${folder}/`) ? relative(folder, path) : path);
  const addresses = new Map(isSimulated ? [] : keptAddresses(paused.folder, {}).map(([name, url]) => [name, url]));
  const rows = nodes.map(({ name, state }, i) => [
    `  nodes[${i}]`,
    name,
    state,
    addresses.get(name) ?? "simulated",
    `logs/${name}.log`,
  ]);
  const paragraph = (text: string) => `${wrap(printable(text), screen.columns() - 1, "  ")}\n`;
  const at = source ? ` at ${shown(source.file)}:${source.line}` : "";
  return [
    `\n${paintFor(screen)(["bold", "yellow"], printable(`paused: a step failed${at}`))}\n`,
    paragraph(`expected ${failure.expected}; last seen: ${failure.seen}`),
    `\n${tableText(rows)}  in ${printable(shown(paused.folder))}\n\n`,
    paragraph(
      `Type steps, such as nodes[0].chain(), or append them to ${shown(file.path)}. ` +
        `${isSimulated ? "Time passes only while one runs. " : ""}A line "end" ends the pause.`,
    ),
  ].join("");
}

/** Appends standard input to the file, so that there is one source of commands, and a record of them. */
function copyInput(path: string): Disposable {
  const append = (text: string) => attempt(() => appendFileSync(path, `${text}\n`));
  // The terminal edits the line itself, so Ctrl-C stays a signal.
  const input = createInterface({ input: process.stdin, terminal: false }).on("line", append);
  // Ctrl-D ends the pause. Without a terminal, the commands may still come through the file.
  const onEnd = () => process.stdin.isTTY && append("end");
  input.on("close", onEnd).on("error", () => undefined);
  return { [Symbol.dispose]: () => input.off("close", onEnd).close() };
}

/** Waits for a line of the file. Resolves with undefined if none comes in time, or if the signal aborts. */
async function lineOf(file: CommandFile, line: number, signal: AbortSignal): Promise<string | undefined> {
  const deadline = systemClock.now() + IDLE_MS;
  while (!signal.aborted && systemClock.now() < deadline) {
    const text = (await file.lines())[line - 1];
    if (text !== undefined) return text;
    await pause(systemClock, READ_MS, signal);
  }
  return undefined;
}
