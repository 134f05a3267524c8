import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, copyFile, cp, mkdir, readFile, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import type { TaskContext, TaskGiven } from "../../model/task.ts";
import { checkRevision, META_FILE, metaText, revisionIn, TAR_FOLDER } from "../../nodes/nomos/bundle-meta.ts";
import { task } from "../../plan/task.ts";
import { matching, nameList, oneOf, yesOrNo } from "../option-checks.ts";
import { defaultPlatform, PLATFORMS, programPlatform } from "../platform.ts";

/** Provides binaries of real nodes, built from a checkout or restored from a bundle. */
export const buildBundle = task("build-bundle", {
  description: "Build node binaries from a checkout, or restore them from a bundle",
  options: {
    path: { summary: "path of the node's source checkout to build", variable: "NOMOS_NODE_PATH" },
    tar: { summary: "existing bundle to restore instead of building", variable: "NOMOS_BINARIES_TAR" },
    rev: {
      summary: "git revision that the checkout or bundle must have",
      variable: "NOMOS_NODE_REV",
      check: matching(/^[0-9a-f]{7,40}$/, "is not 7 to 40 hexadecimal digits"),
    },
    dir: { summary: "folder for the binaries", default: ".nomos-run/bundle" },
    output: { summary: "bundle to write after a build", default: ".nomos-run/nomos-binaries.tar.gz" },
    packages: {
      summary: "cargo packages to include in the bundle",
      default: "nomos-node,nomos-executor",
      check: nameList,
    },
    features: {
      summary: "cargo features to enable in addition to testing",
      variable: "NOMOS_EXTRA_FEATURES",
      check: nameList,
    },
    profile: { summary: "cargo profile", default: "debug", check: nameList },
    rustflags: { summary: "further flags for the compiler", variable: "RUSTFLAGS" },
    toolchain: {
      summary: "rustup toolchain",
      variable: "BUNDLE_RUSTUP_TOOLCHAIN",
      check: matching(/^[\w.-]+$/, "is not the name of a toolchain"),
    },
    offline: { summary: "whether to run cargo without network access, yes or no", default: "no", check: yesOrNo },
    circuits: { summary: "folder of circuits to include in a build" },
    platform: {
      summary: "platform that the binaries must be built for",
      default: defaultPlatform(),
      check: oneOf(PLATFORMS),
    },
  },
  needs: { tools: (given) => (sourceOf(given).tar === undefined ? ["cargo"] : []) },
  inputs: (given) => {
    const { tar, path } = sourceOf(given);
    return [tar ?? path, given.options["circuits"]].filter((each) => each !== undefined);
  },
  // Count the commit as an input, because a bundle records it and it can change while all files stay the same.
  values: (given): Record<string, string> => {
    if (sourceOf(given).path === undefined) return {};
    const words = ["-C", buildOf(given).checkout, "rev-parse", "HEAD"];
    return { commit: spawnSync("git", words, { encoding: "utf8", timeout: 10_000 }).stdout ?? "" };
  },
  outputs: (given): Record<string, string> => {
    const { dir, output } = given.options as { dir: string; output: string };
    return sourceOf(given).tar === undefined ? { dir, tar: output } : { dir };
  },
  steps: (given) => {
    const { tar } = sourceOf(given);
    if (tar !== undefined) return [`unpack ${tar}`, "check the revision and platform of its binaries"];
    return [`cargo ${cargoArguments(given).join(" ")}`, `pack the binaries into ${given.options["output"]}`];
  },
  timeout: "3h",
  recipe: "1",
  run(ctx) {
    const { tar } = sourceOf(ctx);
    return tar === undefined ? build(ctx) : restore(ctx, resolve(ctx.folder, tar));
  },
});

/** Returns the checkout or the bundle. @throws CodedError NR-TASK-OPTION unless exactly one is given */
function sourceOf({ options: { path, tar } }: TaskGiven): { path: string | undefined; tar: string | undefined } {
  if ((path === undefined) !== (tar === undefined)) return { path, tar };
  const message = path === undefined ? "needs a checkout or a bundle" : "can't use both a checkout and a bundle";
  throw new CodedError("NR-TASK-OPTION", `task build-bundle ${message}`, {
    hint: "Pass path=CHECKOUT to build from source, or tar=FILE to restore a bundle.",
  });
}

function buildOf({ options, folder }: TaskGiven) {
  return {
    checkout: resolve(folder, options["path"] as string),
    packages: (options["packages"] as string).split(","),
    features: ["testing", ...(options["features"]?.split(",") ?? [])],
    profile: options["profile"] as string,
  };
}

async function build(ctx: TaskContext): Promise<void> {
  const how = buildOf(ctx);
  await readFile(join(how.checkout, "Cargo.toml")).catch((cause: unknown) => {
    throw new CodedError("NR-TASK-INPUT", `${how.checkout} is not a checkout of the node: it has no Cargo.toml`, {
      cause,
    });
  });
  const { head, dirty } = await revisionOf(ctx, how.checkout);
  checkRevision(ctx.options["rev"], head, how.checkout, `Check out that revision in ${how.checkout}, or omit rev.`);
  const programs = await cargoBuild(ctx);
  const dir = ctx.out["dir"] as string;
  await mkdir(dir);
  for (const name of how.packages) {
    await copyFile(programs.get(name) as string, join(dir, name));
    await chmod(join(dir, name), 0o755);
  }
  const { circuits } = ctx.options;
  if (circuits !== undefined) {
    await cp(resolve(ctx.folder, circuits), join(dir, "circuits"), { recursive: true, dereference: true });
  }
  const meta = {
    nomos_node_path: how.checkout,
    nomos_node_rev: ctx.options["rev"] ?? head,
    nomos_node_git_head: head,
    platform: (await programPlatform(join(dir, how.packages[0] as string))) ?? "",
    features: how.features.join(","),
    profile: how.profile,
    dirty: dirty ? "yes" : "no",
  };
  await writeFile(join(dir, META_FILE), metaText(meta));
  await cp(dir, join(ctx.scratch, TAR_FOLDER), { recursive: true });
  await ctx.pack(ctx.out["tar"] as string, ctx.scratch, [TAR_FOLDER]);
}

async function restore(ctx: TaskContext, tar: string): Promise<void> {
  const dir = ctx.out["dir"] as string;
  await ctx.unpack(tar, dir, { strip: 1 });
  const revision = await revisionIn(dir, tar);
  checkRevision(ctx.options["rev"], revision, tar, "Build it from that revision, or omit rev.");
  const { platform, packages } = ctx.options;
  for (const name of (packages as string).split(",")) {
    if (!existsSync(join(dir, name))) {
      throw new CodedError("NR-TASK-BUNDLE", `${tar} doesn't contain ${name}`, {
        hint: "Set packages= to the programs that the bundle contains.",
      });
    }
    const is = await programPlatform(join(dir, name));
    if (is !== platform) {
      const message = `${name} in ${tar} is for ${is ?? "an unknown platform"}, not for ${platform}`;
      throw new CodedError("NR-TASK-BUNDLE", message, { hint: "Use a bundle that was built for this platform." });
    }
    await chmod(join(dir, name), 0o755);
  }
}

/** Returns the current commit and whether files differ from it. The commit is empty without git or a repository. */
async function revisionOf(ctx: TaskContext, checkout: string): Promise<{ head: string; dirty: boolean }> {
  if (findTool("git", ctx.env) === null) return { head: "", dirty: false };
  const head = await ctx.$({ nothrow: true })`git -C ${checkout} rev-parse HEAD`;
  if (head.exitCode !== 0) return { head: "", dirty: false };
  const status = await ctx.$`git -C ${checkout} status --porcelain --untracked-files=no`;
  const dirty = status.stdout.trim() !== "";
  if (dirty) ctx.note(`${checkout} has uncommitted changes on top of ${head.stdout.trim().slice(0, 12)}`);
  return { head: head.stdout.trim(), dirty };
}

/**
 * Lets POL_PROOF_DEV_MODE turn off Groth16 leader proofs in nodes, as in the bundles of the original Rust test
 * framework.
 */
const DEV_MODE = '--cfg feature="pol-dev-mode"';

function cargoArguments(given: TaskGiven): string[] {
  const { checkout, packages, features, profile } = buildOf(given);
  const { toolchain, offline } = given.options;
  return [
    ...(toolchain === undefined ? [] : [`+${toolchain}`]),
    "build",
    "--manifest-path",
    join(checkout, "Cargo.toml"),
    ...packages.flatMap((name) => ["-p", name]),
    "--features",
    features.join(","),
    // Cargo's name for the debug profile is `dev`.
    "--profile",
    profile === "debug" ? "dev" : profile,
    ...(offline === "yes" ? ["--offline"] : []),
    "--message-format",
    "json-render-diagnostics",
  ];
}

/**
 * Builds the packages and returns the path of each one's program.
 *
 * @throws CodedError NR-HOST-COMMAND, NR-TASK-BUNDLE
 */
async function cargoBuild(ctx: TaskContext): Promise<ReadonlyMap<string, string>> {
  const { checkout, packages } = buildOf(ctx);
  ctx.progress(`building ${packages.join(", ")} with cargo`);
  const flags = [ctx.options["rustflags"] ?? "", DEV_MODE].join(" ").trim();
  const { stdout } = await ctx.$({ env: { ...ctx.env, RUSTFLAGS: flags } })`cargo ${cargoArguments(ctx)}`;
  const programs = new Map<string, string>();
  for (const line of stdout.split("\n")) {
    const message = line.startsWith("{") ? (JSON.parse(line) as CargoMessage) : null;
    if (message?.executable && message.target) programs.set(message.target.name, message.executable);
  }
  const missing = packages.filter((name) => !programs.has(name));
  if (missing.length > 0) {
    throw new CodedError("NR-TASK-BUNDLE", `${checkout} doesn't build the program ${missing.join(" or ")}`, {
      hint: `It builds ${[...programs.keys()].join(", ") || "no programs"}. Select programs with packages=.`,
    });
  }
  return programs;
}

/** A line of cargo's JSON messages, with only the fields that we use. */
interface CargoMessage {
  readonly executable?: string | null;
  readonly target?: { readonly name: string };
}
