import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { isChanged, worded } from "../command/formats.ts";
import { LEVELS, type UserConfig } from "../config/user.ts";

/** With the change `late-log`, a line is written this late, and lost if the node ends first. */
const LATE_MS = 5_000;
const DIM = 2;
const COLOURS = [31, 33, 32, 34, 35];

/** The real node uses colours even if it doesn't write to a terminal. */
const paint = (style: number, text: string) => (process.env["NO_COLOR"] ? text : `\x1b[${style}m${text}\x1b[0m`);

/** Writes log lines in the real node's format to the configured destination. */
export class Log {
  private readonly level: number;
  private readonly outputs: ((line: string) => void)[] = [];

  constructor({ level, logger }: UserConfig["tracing"]) {
    this.level = level;
    // A closed pipe must not crash the node.
    for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
    if (logger.stdout) this.outputs.push((line) => process.stdout.write(line));
    if (logger.stderr) this.outputs.push((line) => process.stderr.write(line));
    if (logger.file) {
      const path = join(logger.file.directory, logger.file.prefix ?? "node");
      this.outputs.push((line) => appendFileSync(path, line));
    }
  }

  private write(level: number, target: string, message: string, isPanic = false): void {
    if (level > this.level) return;
    const time = new Date().toISOString().replace("Z", "000Z");
    const name = (LEVELS[level] as string).toUpperCase().padStart(5);
    const head = `${paint(DIM, time)} ${paint(COLOURS[level] as number, name)} ${paint(DIM, target)}${paint(DIM, ":")}`;
    const line = `${head} ${isPanic ? message : worded(message)}\n`;
    const print = () => {
      for (const output of this.outputs) output(line);
    };
    if (isChanged("late-log") && !isPanic) setTimeout(print, LATE_MS);
    else print();
  }

  error(target: string, message: string): void {
    this.write(0, target, message);
  }

  warn(target: string, message: string): void {
    this.write(1, target, message);
  }

  info(target: string, message: string): void {
    this.write(2, target, message);
  }

  debug(target: string, message: string): void {
    this.write(3, target, message);
  }

  /** Exits the way the real node does on a fatal error. */
  panic(payload: string, location: string): never {
    const note = "run with RUST_BACKTRACE=1 environment variable to display a backtrace";
    const rest = `panic_backtrace="disabled backtrace" panic_note="${note}"`;
    const quoted = `panic_payload=${JSON.stringify(payload)} panic_location="${location}"`;
    this.write(0, "logos_blockchain::node", `A panic occurred ${quoted} ${rest}`, true);
    process.exit(1);
  }
}
