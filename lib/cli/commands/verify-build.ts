import { spawnSync } from "node:child_process";
import { basename, resolve } from "node:path";
import * as v from "valibot";
import { errorText } from "../../core/errors.ts";
import { checksumError, invalidFlag, optionError, valueError } from "../../core/refusals.ts";
import { checksumFilesBeside, checksumOf, readChecksums } from "../../host/files/checksum-file.ts";
import { checkedDigest } from "../../host/files/file-digest.ts";
import { spelledPath } from "../../host/files/paths.ts";
import { readText } from "../../host/files/text-file.ts";
import type { Arguments } from "../arguments.ts";
import type { CommandDetail } from "../command.ts";
import { type About, AboutSchema, aboutThis, changesBetween } from "./about.ts";

/** Timeout for the other build's `about --json`. */
const ANSWER_TIMEOUT_MS = 30_000;

/** Verifies another build of this program before you switch to it. Doesn't download or replace anything. */
export const verifyBuildCommand: CommandDetail = {
  options: [
    {
      flags: "--check <file>",
      summary:
        "The executable to verify, as an alternative to the argument. The command's former name, upgrade --check, still works",
    },
    {
      flags: "--sha256 <hex>",
      summary: "The executable's expected checksum; by default read from FILE.sha256 or SHA256SUMS next to it",
    },
  ],
  examples: [
    ["verify-build ~/Downloads/nomos-run-0.2.0-linux-x64", "check that it is intact, and show what it changes"],
    ["verify-build nomos-run.new --sha256 9f86d081...", "verify it against the published checksum"],
  ],
  async run(args, { output, folder }, commands) {
    const [written, second] = [...args.positionals, ...args.values("check")];
    if (written === undefined || second !== undefined) {
      throw optionError(
        "verify-build needs one file",
        "Download the executable and its SHA256SUMS first, then name the executable.",
      );
    }
    const path = spelledPath(resolve(folder, written));
    const found = await checkedDigest(path).catch((cause: unknown) => {
      throw valueError(`${written} can't be read: ${errorText(cause)}`, "Name the downloaded executable.", cause);
    });
    const expected = expectedChecksum(args, path, written);
    if (found !== expected.checksum) {
      throw checksumError(
        `${written} has SHA-256 ${found}; ${expected.from} has ${expected.checksum}`,
        "The file is damaged or isn't the expected one. Don't run it; download it again.",
      );
    }
    output.write(`${written}: SHA-256 ${found}, which matches ${expected.from}\n`);
    // The file must not be executed until its checksum has matched.
    const next = aboutOther(path, written);
    const changes = changesBetween(await aboutThis(commands), next);
    output.write(changes.length === 0 ? "it is the same build as this one\n" : `${changes.join("\n")}\n`);
  },
};

function expectedChecksum(args: Arguments, path: string, written: string): { checksum: string; from: string } {
  const given = args.value("sha256");
  if (given !== undefined) {
    if (!/^[0-9a-f]{64}$/i.test(given)) throw invalidFlag("--sha256", given, "It must be 64 hexadecimal digits.");
    return { checksum: given.toLowerCase(), from: "--sha256" };
  }
  for (const file of checksumFilesBeside(path)) {
    const found = checksumOf(path, readChecksums(readText(file)));
    if (found) return { checksum: found.sha256, from: basename(file) };
  }
  throw checksumError(
    `no checksum was found for ${written}`,
    `Put the release's SHA256SUMS beside it, or give --sha256. The file must have the same name as in SHA256SUMS.`,
  );
}

/** Asks another build to describe itself. */
function aboutOther(path: string, written: string): About {
  const { stdout, error, status } = spawnSync(path, ["about", "--json"], {
    encoding: "utf8",
    timeout: ANSWER_TIMEOUT_MS,
    maxBuffer: 1 << 24,
  });
  const refused = (why: string, cause?: unknown) =>
    checksumError(
      `${written} has the right checksum, but doesn't report its version: ${why}`,
      "It may be for another system, need chmod +x, or be older than this command.",
      cause,
    );
  if (error) throw refused(error.message, error);
  if (status !== 0) throw refused(`it exited with ${status}`);
  try {
    return v.parse(AboutSchema, JSON.parse(stdout));
  } catch (thrown) {
    throw refused("this version can't read its answer", thrown);
  }
}
