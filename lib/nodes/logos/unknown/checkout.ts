import { existsSync, statSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { CodedError } from "../../../core/errors.ts";
import { temporaryFolder } from "../../../host/files/temporary-folder.ts";
import { systemClock } from "../../../host/machine/system-clock.ts";
import { askTool } from "../../../host/programs/ask-tool.ts";
import { ANSWER_MS, askProgram, type Variables } from "../../real/ask-program.ts";
import { elementFromHex } from "../../real/keys.ts";
import { buildOf } from "../../real/program.ts";
import { KEY_RULES, type KeyRule, zkKey } from "../keys.ts";
import { PROGRAM } from "../program.ts";

export const TOOL = "logos-blockchain-tools-genesis";
export const INPUTS = "deployment/ceremony/genesis/standalone";
/** A build of the whole workspace would turn on the node's feature `testing`. */
export const CARGO_BUILD = `cargo build --release -p ${PROGRAM} -p logos-blockchain-tools`;
const BUILD = `Run this in the checkout: ${CARGO_BUILD}.`;
const OWN_FILES = "Write this build's files yourself, and pass them with --node-files.";

/** The paths in a built checkout of the node's repository. */
export interface Checkout {
  readonly folder: string;
  readonly program: string;
  readonly tool: string;
  /** The folder with the template and the tool's other input files. */
  readonly inputs: string;
}

/**
 * Finds the node and the genesis tool in a checkout. If both profiles have one, it takes the newer.
 * @throws CodedError NR-NODE-MISSING
 */
export function findCheckout(given: string, env: Variables): Checkout {
  const folder = resolve(given);
  const inputs = join(folder, INPUTS);
  if (!existsSync(inputs)) {
    throw new CodedError("NR-NODE-MISSING", `${given} ${existsSync(folder) ? `has no ${INPUTS}` : "doesn't exist"}`, {
      hint: "Give --node-source the top folder of a built checkout of logos-blockchain.",
    });
  }
  const own = join(folder, "target");
  const target = existsSync(own) ? own : resolve(folder, env["CARGO_TARGET_DIR"] || own);
  return { folder, inputs, program: newest(target, PROGRAM), tool: newest(target, TOOL) };
}

function newest(target: string, name: string): string {
  const built = ["release", "debug"].map((profile) => join(target, profile, name)).filter((path) => existsSync(path));
  const [path] = built.sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
  if (path !== undefined) return path;
  throw new CodedError("NR-NODE-MISSING", `${target} has no ${name} in release or debug`, { hint: BUILD });
}

/**
 * Finds out how a build derives public keys, from keys that it makes itself. With the wrong rule, no node would own its
 * stake, and the chain would stay empty without any error.
 * @throws CodedError NR-NODE-VERSION, NR-NODE-PROGRAM
 */
export async function keyRuleOf({ program }: Checkout): Promise<KeyRule> {
  const text = await freshFiles(program);
  const secrets = [...text.matchAll(/!Zk\W+([\da-f]{64})/g)].map(([, secret = ""]) => elementFromHex(secret));
  const rule = KEY_RULES.find((tried) => secrets.some((secret) => text.includes(zkKey(secret, tried).public)));
  if (rule !== undefined) return rule;
  // If the program can't run at all, this call throws a more helpful error.
  await buildOf(program, askProgram(program, undefined, {}), { name: PROGRAM, givePath: BUILD });
  const message = `the nodes can't be given stake, because ${program} init-config writes no keys of a known kind`;
  throw new CodedError("NR-NODE-VERSION", message, { hint: OWN_FILES });
}

/** Returns the text of all files that `init-config` writes. */
async function freshFiles(program: string): Promise<string> {
  using scratch = temporaryFolder("nomos-run-ask-");
  const folder = scratch.path;
  await askTool(program, ["init-config"], {
    env: {},
    clock: systemClock,
    timeoutMs: ANSWER_MS,
    folder,
    isScratch: true,
  });
  const names = (await readdir(folder)).filter((name) => name.endsWith(".yaml"));
  return (await Promise.all(names.map((name) => readFile(join(folder, name), "utf8")))).join("\n");
}
