import { resolve } from "node:path";
import { invalidFlag, optionError } from "../../core/refusals.ts";
import { type Environment, readEnvironment } from "../../plan/environment.ts";
import type { ReporterName } from "../../report/create.ts";
import { REPORTER_TRAITS, REPORTERS } from "../../report/create.ts";
import type { Keep } from "../../runner/run.ts";
import type { Arguments } from "../arguments.ts";
import { isCi } from "../ci.ts";
import { type OptionSpec, QUIET_OPTION, VERBOSE_OPTION } from "../command.ts";
import type { CliContext } from "../context.ts";
import { OUT_OPTION, outFolder } from "../recorded/run-places.ts";

/** Flags that control a run but don't change its plan. */
export const RUN_OPTIONS: readonly OptionSpec[] = [
  OUT_OPTION,
  { flags: "--keep", summary: "Leave the nodes up after the run" },
  { flags: "--keep-on-failure", summary: "Leave the nodes up after a run that doesn't pass" },
  {
    flags: "--reporter <name[=file]>",
    summary:
      "Output format: list, tty, plain, json, junit or github. The default is list for several runs, and tty or plain for one. To write a file, add its name: junit=report.xml",
    repeatable: true,
  },
  QUIET_OPTION,
  VERBOSE_OPTION,
  { flags: "--no-report", summary: "Write neither report.html nor summary.html" },
  { flags: "--ui", summary: "Serve a live report during the run, and afterwards until Ctrl-C, except in CI" },
  {
    flags: "--metrics-port <port>",
    summary: "Serve nomos-run's Prometheus metrics on this port of 127.0.0.1, or on ADDRESS:PORT",
  },
];

export interface RunSettings {
  /** Absolute path of the folder that stores runs. */
  readonly out: string;
  readonly keep: Keep;
  /** True if a failed step waits for a person, with the network up. */
  readonly pauses: boolean;
  /** True if each run gets an HTML report. */
  readonly page: boolean;
  readonly ui: boolean;
  readonly debug: boolean;
  readonly verbose: boolean;
  /** True if the runner is a Job in the nodes' cluster. */
  readonly inCluster: boolean;
  /** The address to serve this program's metrics on. */
  readonly metrics: { readonly host: string; readonly port: number } | null;
  readonly reporters: readonly ReporterRequest[];
}

export function runSettings(args: Arguments, context: CliContext): RunSettings {
  const environment = readEnvironment(context.env);
  if (args.has("keep") && args.has("keep-on-failure")) {
    throw optionError(
      "--keep and --keep-on-failure can't be used together",
      "--keep leaves the nodes up regardless of the verdict.",
    );
  }
  return {
    out: outFolder(args, context),
    keep: keepOf(args, environment),
    pauses: args.has("pause-on-failure"),
    page: !args.has("no-report"),
    inCluster: args.has("in-cluster"),
    ui: args.has("ui"),
    debug: args.has("debug"),
    verbose: args.has("verbose"),
    metrics: readMetricsPort(args.value("metrics-port")),
    reporters: readReporters(args.values("reporter"), context),
  };
}

function readMetricsPort(written: string | undefined): RunSettings["metrics"] {
  if (written === undefined) return null;
  const [, name, ipv6, port] = /^(?:([\w.-]+):|\[([\da-f:.]+)\]:)?(\d+)$/i.exec(written) ?? [];
  if (Number(port) <= 65_535) return { host: name ?? ipv6 ?? "127.0.0.1", port: Number(port) };
  throw invalidFlag("--metrics-port", written, "Write a port up to 65535, such as 9464, 0.0.0.0:9464 or [::1]:9464.");
}

function keepOf(args: Arguments, environment: Environment): Keep {
  if (args.has("keep")) return "always";
  if (args.has("keep-on-failure")) return "on-failure";
  return environment.values.keep ? "always" : "never";
}

/** Returns the requested reporters. Adds the default one if none of them writes to standard output. */
export function readReporters(written: readonly string[], context: CliContext): readonly ReporterRequest[] {
  const asked = written.map((text) => readReporter(text, context));
  const repeated = asked.find(({ file }, i) => file !== null && asked.findIndex((other) => other.file === file) < i);
  if (repeated) throw optionError(`two reporters write to ${repeated.file}`, "Give each reporter its own file.");
  const onOutput = asked.filter(({ file }) => file === null).map(({ name }) => name);
  const conflict = (one: string, other: string, hint: string) =>
    optionError(`--reporter ${one} and --reporter ${other} both write to standard output`, hint);
  const [first, second] = onOutput.filter((name) => REPORTER_TRAITS[name].writes !== "annotations");
  const annotating = onOutput.find((name) => REPORTER_TRAITS[name].writes === "annotations");
  if (first && second) throw conflict(first, second, `Write one to a file: --reporter ${second}=FILE.`);
  if (annotating && first && REPORTER_TRAITS[first].writes === "document") {
    throw conflict(annotating, first, `Write the document to a file: --reporter ${first}=FILE.`);
  }
  // CI systems often provide a terminal, but their logs can't redraw the live panel.
  const isWatched = context.output.isTerminal && !isCi(context.env);
  return first ? asked : [{ name: isWatched ? "tty" : "plain", file: null, isDefault: true }, ...asked];
}

function readReporter(text: string, { folder }: CliContext): ReporterRequest {
  const equals = text.indexOf("=");
  const word = equals < 0 ? text : text.slice(0, equals);
  const name = REPORTERS.find((each) => each === word);
  if (name === undefined) {
    throw invalidFlag(
      "--reporter",
      text,
      `Use one of ${REPORTERS.join(", ")}, optionally with a file: junit=report.xml.`,
    );
  }
  if (equals < 0) return { name, file: null };
  const file = text.slice(equals + 1);
  const { needsTerminal } = REPORTER_TRAITS[name];
  if (file === "" || needsTerminal) {
    const hint = needsTerminal
      ? `The ${name} reporter needs a terminal; use plain=FILE.`
      : `Write --reporter ${name}=FILE.`;
    throw invalidFlag("--reporter", text, hint);
  }
  // "-" means standard output, as in most programs.
  return { name, file: file === "-" ? null : resolve(folder, file) };
}

/** Flags that help while writing and debugging a test. */
export const LOOP_OPTIONS: readonly OptionSpec[] = [
  {
    flags: "-w, --watch",
    summary: "Keep watching, and rerun the affected tests when you save a file or rebuild the node",
  },
  {
    flags: "--pause-on-failure",
    summary: "Pause at a failed step with the network up, so that you can inspect the nodes and type further steps",
  },
];

/** One `--reporter NAME` or `--reporter NAME=FILE`. */
export interface ReporterRequest {
  readonly name: ReporterName;
  /** Absolute path of the file; null for standard output. */
  readonly file: string | null;
  /** Set if the user didn't choose this reporter. `list` then replaces it when there are several runs. */
  readonly isDefault?: true;
}
