import * as v from "valibot";
import { ERROR_CODES } from "../../core/error-codes.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import { RUNTIME } from "../../host/runtime/runtime.ts";
import { type CommandDetail, type ListedCommand, loadCommand, type OptionSpec } from "../command.ts";
import { readFlag } from "../read-arguments.ts";
import { SCENARIO_API } from "../scenario-api.ts";

/** Shows the version of this build. With `--json`, also lists its commands, scenario API and error codes. */
export const aboutCommand: CommandDetail = {
  options: [{ flags: "--json", summary: "Print one JSON document with commands, scenario API and error codes" }],
  examples: [
    ["about", "version, commit, system and runtime"],
    ["about --json", "all the data that verify-build compares"],
  ],
  async run(args, { output }, commands) {
    const about = await aboutThis(commands);
    output.write(
      args.has("json")
        ? `${JSON.stringify(about, null, 2)}\n`
        : `nomos-run ${about.build}\n${about.system}, ${RUNTIME.name} ${RUNTIME.version}\n`,
    );
  },
};

const Names = v.array(v.string());

/** The document that `about --json` prints. Other versions of this program parse it, in `verify-build`. */
export const AboutSchema = v.object({
  v: v.literal(1),
  /** The version, the commit and a digest of the sources. */
  build: v.string(),
  /** Operating system and processor, as Node names them. */
  system: v.string(),
  /** Version of the bundled Node. */
  node: v.string(),
  /** Commands, each with its flags. */
  commands: v.record(v.string(), Names),
  /** Names that scenarios can import. */
  api: Names,
  errorCodes: Names,
});
export type About = v.InferOutput<typeof AboutSchema>;

export async function aboutThis(commands: readonly ListedCommand[]): Promise<About> {
  const loaded = await Promise.all(commands.map(loadCommand));
  return {
    v: 1,
    build: BUILD,
    system: `${process.platform}-${process.arch}`,
    node: process.versions.node,
    commands: Object.fromEntries(loaded.map(({ name, options }) => [name, options.flatMap(longNames)])),
    api: Object.keys(SCENARIO_API).toSorted(),
    errorCodes: Object.keys(ERROR_CODES).toSorted(),
  };
}

/** Former names still work, so `verify-build` must not report them as removed. */
function longNames(option: OptionSpec): string[] {
  const { long, formerName } = readFlag(option);
  return (formerName === undefined ? [long] : [long, formerName]).map((name) => `--${name}`);
}

/** Lists the differences between two builds, one per line. */
export function changesBetween(now: About, next: About): string[] {
  const flags = ({ commands }: About) =>
    Object.entries(commands).flatMap(([name, own]) => [name, ...own.map((flag) => `${name} ${flag}`)]);
  return [
    ...changed("build", now.build, next.build),
    ...changed("system", now.system, next.system),
    ...changed("Node", now.node, next.node),
    ...listChanges("command line", flags(now), flags(next)),
    ...listChanges("scenario API", now.api, next.api),
    ...listChanges("error code", now.errorCodes, next.errorCodes),
  ];
}

function changed(what: string, now: string, next: string): string[] {
  return now === next ? [] : [`${what}: ${now} -> ${next}`];
}

function listChanges(what: string, now: readonly string[], next: readonly string[]): string[] {
  return [
    ...next.filter((each) => !now.includes(each)).map((each) => `${what}: + ${each}`),
    ...now.filter((each) => !next.includes(each)).map((each) => `${what}: - ${each}`),
  ];
}
