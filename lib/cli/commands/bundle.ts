import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { gunzipSync } from "node:zlib";
import { invalidFlag, valueError } from "../../core/refusals.ts";
import type { Secrets } from "../../core/secrets.ts";
import { attempt } from "../../host/files/attempt.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { isTaken } from "../../host/files/own-files.ts";
import { makeFolder, spelledPath } from "../../host/files/paths.ts";
import { filesIn } from "../../host/run-folder/written-files.ts";
import { packScenario } from "../../scenario/loader/bundle.ts";
import { isInPackage } from "../../scenario/loader/imports.ts";
import type { CommandDetail } from "../command.ts";
import { ownSecrets } from "../own-secrets.ts";
import { loadPlan } from "../planning/load-plans.ts";
import { cacheFolder } from "../setup/cache-folder.ts";

const BUNDLE_ENDING = ".scenario.tgz";

/** Packs a scenario into one file, to run it elsewhere. */
export const bundleCommand: CommandDetail = {
  options: [
    {
      flags: "--asset <path>",
      summary: "Also pack this file or folder, which the scenario reads",
      repeatable: true,
    },
    { flags: "--to <file>", summary: `Path of the archive; NAME${BUNDLE_ENDING} in this folder by default` },
  ],
  examples: [
    ["bundle chaos.scenario.ts", "pack the scenario and everything it imports into chaos.scenario.tgz"],
    ["bundle chaos.scenario.ts --asset data/", "also pack a folder that it reads"],
    ["run chaos.scenario.tgz", "run the archive on any machine"],
  ],
  fromProject: () => [],
  async run(args, context) {
    const { output, folder, env } = context;
    const [written = ""] = args.positionals;
    // A scenario that can't be loaded must fail here, not on the recipient's machine.
    const { path, files, pointers } = await loadPlan(written, context);
    const assets = args.values("asset").map((asset) => spelledPath(resolve(folder, asset)));
    const absent = assets.find((asset) => !existsSync(asset));
    if (absent !== undefined) {
      throw valueError(
        `--asset can't be ${JSON.stringify(relative(folder, absent))}: it doesn't exist`,
        "Name an existing file or folder.",
      );
    }
    const name = basename(path).replace(/(\.scenario)?\.m?[jt]s$|\.feature$/, "");
    const out = resolve(folder, args.value("to") ?? `${name}${BUNDLE_ENDING}`);
    if (!out.endsWith(BUNDLE_ENDING)) {
      throw invalidFlag("--to", args.value("to"), `The name must end in ${BUNDLE_ENDING}.`);
    }
    if (isTaken(out)) {
      throw valueError(`${relative(folder, out)} already exists`, "Delete it, or choose a different name with --to.");
    }
    await orWriteError(makeFolder(dirname(out)), out, "file");
    const check = (staging: string) => refuseSecrets(staging, ownSecrets(env));
    const packed = await packScenario({ path, files, pointers, assets, out, check, cacheFolder: cacheFolder(env) });
    output.write(`wrote ${relative(folder, out)}:\n${packed.map((each) => `  ${each}\n`).join("")}`);
  },
};

/**
 * Refuses files that hold a secret. To remove the secret instead would pack another scenario than the user's.
 * @throws CodedError NR-CLI-VALUE
 */
function refuseSecrets(folder: string, secrets: Secrets): void {
  const places = filesIn(folder).flatMap((place) => {
    if (isInPackage(join(folder, place))) return [];
    const bytes = readFileSync(join(folder, place));
    const text = (place.endsWith("gz") ? (attempt(() => gunzipSync(bytes)) ?? bytes) : bytes).toString();
    const hidden = /\.[cm]?[jt]sx?$/.test(place) ? secrets.hideInCode(text) : secrets.hideInFile(basename(place), text);
    const kept = hidden.split("\n");
    return hidden === text ? [] : [`${place}:${1 + text.split("\n").findIndex((line, i) => line !== kept[i])}`];
  });
  if (places.length === 0) return;
  const hint = "Read each secret from an environment variable, and leave files with secrets out of --asset.";
  throw valueError(`a bundle is for others to read, but there is a secret in ${places.join(", ")}`, hint);
}
