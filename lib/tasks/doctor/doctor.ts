import { existsSync } from "node:fs";
import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import { engineAddress } from "../../host/docker/engine/address.ts";
import { connectEngine } from "../../host/docker/engine/engine.ts";
import { toolsFiles } from "../../host/docker/packet-filter/tools-image.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import { findProgram, PROGRAM } from "../../nodes/logos/program.ts";
import {
  BACKENDS,
  type Backend,
  CHECK_TIMEOUT_MS,
  type CheckResult,
  found,
  install,
  missing,
  optional,
  type Surroundings,
  versionOf,
} from "./check.ts";
import { checkKubernetes } from "./kubernetes.ts";
import { checkLocal } from "./local.ts";

/** The check results for one backend, or for real nodes. */
export interface Diagnosis {
  /** A backend, or `real nodes`. */
  readonly of: string;
  /** True if the backend can run; null for real nodes. */
  readonly canRun: boolean | null;
  readonly findings: readonly CheckResult[];
}

const CHECKS: Readonly<Record<Backend, (place: Surroundings) => Promise<readonly CheckResult[]>>> = {
  local: checkLocal,
  compose: checkDocker,
  kubernetes: checkKubernetes,
};

/**
 * Checks the prerequisites of one backend, or by default those of all backends and of real nodes. The checks run
 * concurrently, and take at most 3 s without a trial pod.
 */
export async function diagnose(place: Surroundings, only?: string): Promise<readonly Diagnosis[]> {
  const backends = BACKENDS.filter((of) => of === (only ?? of)).map(async (of) => {
    const findings = await CHECKS[of](place);
    return { of, canRun: findings.every(({ found, needed }) => found || !needed), findings };
  });
  if (only !== undefined) return await Promise.all(backends);
  const realNodes = checkRealNodes(place).then((findings) => ({ of: "real nodes", canRun: null, findings }));
  return await Promise.all([...backends, realNodes]);
}

/** Checks what the compose backend needs, which is mainly access to the Docker Engine's API. */
async function checkDocker(place: Surroundings): Promise<readonly CheckResult[]> {
  return await Promise.all([engine(place), faultTools(place).then(optional), commandLine(place).then(optional)]);
}

async function engine({ env, clock }: Surroundings): Promise<CheckResult> {
  const what = "Docker Engine";
  try {
    const { version, api, architecture, address, remark } = await connectEngine(engineAddress(env), clock);
    const place = remark === undefined ? address.url : `${address.url} (${remark})`;
    return found(what, `${version}, API ${api}, ${architecture}, at ${place}`);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    return missing(what, error.message, engineFixes()[error.code] ?? null);
  }
}

/** Returns the commands that fix problems with the engine, by error code. */
function engineFixes(): Partial<Record<CodedError["code"], string>> {
  const installDocker = install("docker.io", "--cask docker");
  return {
    "NR-DOCKER-ABSENT": installDocker,
    "NR-DOCKER-OLD": installDocker,
    "NR-DOCKER-OTHER": installDocker,
    "NR-DOCKER-RIGHTS": "sudo usermod -aG docker $USER && newgrp docker",
    "NR-DOCKER-SILENT": process.platform === "darwin" ? "open -a Docker" : "sudo systemctl restart docker",
  };
}

/**
 * Checks the tools for scenarios with partitions, losses and slow links. They aren't needed if the engine has the
 * tools' image.
 */
async function faultTools({ clock }: Surroundings): Promise<CheckResult> {
  const what = "iptables and tc";
  const use = "for partitions, losses and slow links between containers";
  const fix = "sudo apt-get install iptables iproute2";
  if (process.platform !== "linux") {
    return missing(what, `this machine runs ${process.platform}; load the image nomos-run-tools ${use}`, null);
  }
  try {
    const tools = await toolsFiles(clock);
    return "files" in tools ? found(what, use) : missing(what, `${tools.lacks}; ${use}`, fix);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    return missing(what, `${error.message}; ${use}`, fix);
  }
}

/** Checks the docker command. It is optional, because runs use the engine's API directly. */
async function commandLine(place: Surroundings): Promise<CheckResult> {
  const what = "docker command";
  const path = findTool("docker", place.env);
  if (path === null) return missing(what, "not on the PATH; runs don't need it", install("docker.io", "docker"));
  const version = await versionOf(path, place);
  if (version === null) return missing(what, `${path} --version timed out; runs don't need it`, null);
  if (version !== undefined) return found(what, `${version}; runs don't need it`);
  return missing(what, `${path} can't be run; runs don't need it`, null);
}

const SETUP = "nomos-run task setup-circuits";
const BUILD = "nomos-run task build-bundle path=CHECKOUT";

/** Checks the prerequisites of real nodes, and suggests tasks that install them. The embedded node has none. */
async function checkRealNodes(place: Surroundings): Promise<readonly CheckResult[]> {
  const { env, folder } = place;
  const circuits = env["NOMOS_CIRCUITS"] || join(env["HOME"] ?? "", ".nomos-circuits");
  const kzg = env["NOMOS_KZGRS_PARAMS_PATH"] || join(circuits, "kzgrs_test_params");
  const has = (what: string, path: string, of: string, fix: string) =>
    existsSync(path) ? found(what, of) : missing(what, `${path} doesn't exist`, fix);
  return [
    await logosNode(place),
    has("circuits", join(circuits, "zksign", "witness_generator"), circuits, SETUP),
    has("KZG parameters", kzg, kzg, SETUP),
    ...["nomos-node", "nomos-executor"].map((name) => binary(name, env, folder)),
    await tool("cargo", place, "see https://rustup.rs", "to build nodes from a checkout"),
    await tool("git", place, install("git", "git"), "to record a checkout's revision"),
  ].map(optional);
}

/** Finds logos-blockchain-node, asks for its version, and has it validate our configuration. */
async function logosNode({ env, clock }: Surroundings): Promise<CheckResult> {
  const settings = {
    path: env["LOGOS_BLOCKCHAIN_NODE_BIN"] || undefined,
    image: undefined,
    version: env["LOGOS_BLOCKCHAIN_NODE_VERSION"] || undefined,
  };
  try {
    const { path, version } = await withDeadline(
      { clock, what: `checking ${PROGRAM}`, timeoutMs: CHECK_TIMEOUT_MS },
      () => findProgram(settings, env),
    );
    return found(PROGRAM, `${version}, ${path}`);
  } catch (thrown) {
    if (!(thrown instanceof CodedError)) throw thrown;
    return missing(PROGRAM, thrown.message, "nomos-run task setup-node");
  }
}

function binary(name: string, env: Surroundings["env"], folder: string): CheckResult {
  const given = env[name === "nomos-node" ? "NOMOS_NODE_BIN" : "NOMOS_EXECUTOR_BIN"] ?? "";
  const bundled = join(folder, ".nomos-run/bundle", name);
  const path = given === "" ? (findTool(name, env) ?? (existsSync(bundled) ? bundled : null)) : given;
  if (path === null) return missing(name, "neither on the PATH nor in .nomos-run/bundle", BUILD);
  return existsSync(path) ? found(name, path) : missing(name, `${path} doesn't exist`, BUILD);
}

async function tool(name: string, place: Surroundings, fix: string, why: string): Promise<CheckResult> {
  const path = findTool(name, place.env);
  if (path === null) return missing(name, `not on the PATH; ${why}`, fix);
  const version = await versionOf(path, place);
  return version === null ? missing(name, `${path} --version timed out`, null) : found(name, version ?? path);
}
