import { resolve } from "node:path";
import { CodedError } from "../core/errors.ts";
import type { Environment } from "../plan/environment.ts";
import { REPORTERS } from "../report/create.ts";
import type { Keep } from "../run/run.ts";
import type { Arguments } from "./arguments.ts";
import type { OptionSpec } from "./command.ts";
import type { ReporterRequest } from "./reporting.ts";
import { OUT_OPTION, outFolder } from "./run-places.ts";
import type { World } from "./world.ts";

/** Flags that apply to a run whatever its plan is. */
export const RUN_OPTIONS: readonly OptionSpec[] = [
  OUT_OPTION,
  { flags: "--keep", summary: "Leave the nodes up after the run" },
  { flags: "--keep-on-failure", summary: "Leave the nodes up after a run that doesn't pass" },
  {
    flags: "--reporter <name[=file]>",
    summary: "tty, plain, json, junit or github; by default tty on a terminal, else plain. To a file: junit=report.xml",
    repeatable: true,
  },
  { flags: "--no-report", summary: "Write neither report.html nor summary.html" },
  { flags: "--ui", summary: "Show the report in a browser while the run goes on, and afterwards until Ctrl-C" },
  { flags: "--metrics-port <port>", summary: "Serve this program's metrics on 127.0.0.1; or give ADDRESS:PORT" },
];

export interface RunSettings {
  /** Absolute. */
  readonly out: string;
  readonly keep: Keep;
  /** True if each run gets the report's page. */
  readonly page: boolean;
  readonly ui: boolean;
  /** True if the runner is a Job in the nodes' cluster. */
  readonly inCluster: boolean;
  /** The address of this program's own metrics. */
  readonly metrics: { readonly host: string; readonly port: number } | null;
  readonly reporters: readonly ReporterRequest[];
}

export function runSettings(args: Arguments, environment: Environment, world: World): RunSettings {
  if (args.has("keep") && args.has("keep-on-failure")) {
    throw new CodedError("NR-CLI-OPTION", "--keep and --keep-on-failure can't be used together", {
      hint: "--keep leaves the nodes up whatever the verdict is.",
    });
  }
  return {
    out: outFolder(args, world),
    keep: keepOf(args, environment),
    page: !args.has("no-report"),
    inCluster: args.has("in-cluster"),
    ui: args.has("ui"),
    metrics: readMetricsPort(args.value("metrics-port")),
    reporters: readReporters(args.values("reporter"), world),
  };
}

function readMetricsPort(written: string | undefined): RunSettings["metrics"] {
  if (written === undefined) return null;
  const [, host = "127.0.0.1", port] = /^(?:([\w.-]+):)?(\d+)$/.exec(written) ?? [];
  if (Number(port) <= 65_535) return { host, port: Number(port) };
  throw new CodedError("NR-CLI-VALUE", `--metrics-port can't be ${JSON.stringify(written)}`, {
    hint: "Write a port up to 65535, such as 9464 or 0.0.0.0:9464.",
  });
}

function keepOf(args: Arguments, environment: Environment): Keep {
  if (args.has("keep")) return "always";
  if (args.has("keep-on-failure")) return "on-failure";
  return environment.values.keep ? "always" : "never";
}

/** Returns the requested reporters, with one added for the user if none of them writes to standard output. */
function readReporters(written: readonly string[], world: World): readonly ReporterRequest[] {
  const asked = written.map((text) => readReporter(text, world));
  const file = asked.find(
    (request, i) => request.file !== null && asked.some((o, j) => j < i && o.file === request.file),
  );
  if (file) {
    throw new CodedError("NR-CLI-OPTION", `two reporters write to ${file.file}`, {
      hint: "Give each its own file.",
    });
  }
  const shown = asked.filter(({ file: to, name }) => to === null && name !== "github");
  const [first, second] = shown;
  if (first && second) {
    const message = `--reporter ${first.name} and --reporter ${second.name} both write to standard output`;
    throw new CodedError("NR-CLI-OPTION", message, { hint: `Write one to a file: --reporter ${second.name}=FILE.` });
  }
  const github = asked.some((request) => request.file === null && request.name === "github");
  if (github && (first?.name === "json" || first?.name === "junit")) {
    const message = `--reporter github and --reporter ${first.name} both write to standard output`;
    throw new CodedError("NR-CLI-OPTION", message, {
      hint: `Write the document to a file: --reporter ${first.name}=FILE.`,
    });
  }
  // Build servers often give a terminal, but their logs can't redraw the panel.
  const isWatched = world.output.isTerminal && ["", "0", "false"].includes(world.env["CI"] ?? "");
  return first ? asked : [{ name: isWatched ? "tty" : "plain", file: null }, ...asked];
}

function readReporter(text: string, { folder }: World): ReporterRequest {
  const equals = text.indexOf("=");
  const word = equals < 0 ? text : text.slice(0, equals);
  const name = REPORTERS.find((each) => each === word);
  if (name === undefined) {
    throw new CodedError("NR-CLI-VALUE", `--reporter can't be ${JSON.stringify(text)}`, {
      hint: `Use one of ${REPORTERS.join(", ")}, optionally with a file: junit=report.xml.`,
    });
  }
  if (equals < 0) return { name, file: null };
  const file = text.slice(equals + 1);
  if (file === "" || name === "tty") {
    const hint = name === "tty" ? "It can only draw on a terminal; use plain=FILE." : `Write --reporter ${name}=FILE.`;
    throw new CodedError("NR-CLI-VALUE", `--reporter can't be ${JSON.stringify(text)}`, { hint });
  }
  // "-" means standard output, as in most programs.
  return { name, file: file === "-" ? null : resolve(folder, file) };
}
