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
  type Finding,
  found,
  install,
  LOOK_MS,
  missing,
  type Surroundings,
  versionOf,
} from "./finding.ts";
import { lookAtKubernetes } from "./kubernetes.ts";
import { lookAtLocal } from "./local.ts";

/** The findings for one backend or purpose. */
export interface Diagnosis {
  /** A backend, or `real nodes`. */
  readonly of: string;
  /** True if the backend can run; null for real nodes. */
  readonly canRun: boolean | null;
  readonly findings: readonly Finding[];
}

const LOOKS: Readonly<Record<Backend, (place: Surroundings) => Promise<readonly Finding[]>>> = {
  local: lookAtLocal,
  compose: lookAtDocker,
  kubernetes: lookAtKubernetes,
};

/**
 * Checks everything that backends and real nodes need, all at once. Changes nothing and finishes within 3 s.
 */
export async function diagnose(place: Surroundings): Promise<readonly Diagnosis[]> {
  const backends = BACKENDS.map(async (of) => {
    const findings = await LOOKS[of](place);
    return { of, canRun: findings.every(({ found, needed }) => found || !needed), findings };
  });
  const realNodes = lookAtRealNodes(place).then((findings) => ({ of: "real nodes", canRun: null, findings }));
  return await Promise.all([...backends, realNodes]);
}

/** Checks what containers need: the Docker Engine's API. */
async function lookAtDocker(place: Surroundings): Promise<readonly Finding[]> {
  return await Promise.all([engine(place), faultTools(place), commandLine(place)]);
}

async function engine({ env, clock }: Surroundings): Promise<Finding> {
  const what = "Docker Engine";
  try {
    const { version, api, architecture, address, remark } = await connectEngine(engineAddress(env), clock);
    const place = remark === undefined ? address.url : `${address.url} (${remark})`;
    return found(what, `${version}, API ${api}, ${architecture}, at ${place}`);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    return missing(what, error.message, mendOf(error.code));
  }
}

function mendOf(code: CodedError["code"]): string | null {
  switch (code) {
    case "NR-DOCKER-ABSENT":
    case "NR-DOCKER-OLD":
    case "NR-DOCKER-OTHER":
      return install("docker.io", "--cask docker");
    case "NR-DOCKER-RIGHTS":
      return "sudo usermod -aG docker $USER && newgrp docker";
    case "NR-DOCKER-SILENT":
      return process.platform === "darwin" ? "open -a Docker" : "sudo systemctl restart docker";
    default:
      return null;
  }
}

/**
 * Checks the tools for scenarios with partitions, losses and slow links. They aren't needed if the engine has the
 * tools' image.
 */
async function faultTools({ clock }: Surroundings): Promise<Finding> {
  const what = "iptables and tc";
  const use = "for partitions, losses and slow links between containers";
  const mend = "sudo apt-get install iptables iproute2";
  if (process.platform !== "linux") {
    return missing(what, `this machine runs ${process.platform}; load the image nomos-run-tools ${use}`, null, false);
  }
  try {
    const tools = await toolsFiles(clock);
    return "files" in tools ? found(what, use, false) : missing(what, `${tools.lacks}; ${use}`, mend, false);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    return missing(what, `${error.message}; ${use}`, mend, false);
  }
}

/** Checks the docker command. Only people need it: runs use the engine's API. */
async function commandLine(place: Surroundings): Promise<Finding> {
  const what = "docker command";
  const path = findTool("docker", place.env);
  if (path === null) return missing(what, "not on the PATH; runs don't need it", install("docker.io", "docker"), false);
  const version = await versionOf(path, place);
  if (version === null) return missing(what, `${path} doesn't finish; runs don't need it`, null, false);
  if (version !== undefined) return found(what, `${version}; runs don't need it`, false);
  return missing(what, `${path} can't be run; runs don't need it`, null, false);
}

const SETUP = "nomos-run task setup-circuits";
const BUILD = "nomos-run task build-bundle path=CHECKOUT";

/** Checks what real nodes need, and the tasks that install them. The embedded node needs none of it. */
async function lookAtRealNodes(place: Surroundings): Promise<readonly Finding[]> {
  const { env, folder } = place;
  const circuits = env["NOMOS_CIRCUITS"] || join(env["HOME"] ?? "", ".nomos-circuits");
  const kzg = env["NOMOS_KZGRS_PARAMS_PATH"] || join(circuits, "kzgrs_test_params");
  const has = (what: string, path: string, of: string, mend: string) =>
    existsSync(path) ? found(what, of, false) : missing(what, `${path} doesn't exist`, mend, false);
  return [
    await logosNode(place),
    has("circuits", join(circuits, "zksign", "witness_generator"), circuits, SETUP),
    has("KZG parameters", kzg, kzg, SETUP),
    ...["nomos-node", "nomos-executor"].map((name) => binary(name, env, folder)),
    await tool("cargo", place, "https://rustup.rs", "to build nodes from a checkout"),
    await tool("git", place, install("git", "git"), "to record a checkout's revision"),
  ];
}

/** Finds the real node of today, and asks it for its version and for a check of our configuration. */
async function logosNode({ env, clock }: Surroundings): Promise<Finding> {
  const settings = {
    path: env["LOGOS_BLOCKCHAIN_NODE_BIN"] || undefined,
    image: undefined,
    version: env["LOGOS_BLOCKCHAIN_NODE_VERSION"] || undefined,
  };
  try {
    const { path, version } = await withDeadline({ clock, what: `${PROGRAM} to answer`, timeoutMs: LOOK_MS }, () =>
      findProgram(settings, env),
    );
    return found(PROGRAM, `${version}, ${path}`, false);
  } catch (thrown) {
    if (!(thrown instanceof CodedError)) throw thrown;
    return missing(PROGRAM, thrown.message, "nomos-run task setup-node", false);
  }
}

function binary(name: string, env: Surroundings["env"], folder: string): Finding {
  const given = env[name === "nomos-node" ? "NOMOS_NODE_BIN" : "NOMOS_EXECUTOR_BIN"] ?? "";
  const bundled = join(folder, ".nomos-run/bundle", name);
  const path = given === "" ? (findTool(name, env) ?? (existsSync(bundled) ? bundled : null)) : given;
  if (path === null) return missing(name, "neither on the PATH nor in .nomos-run/bundle", BUILD, false);
  return existsSync(path) ? found(name, path, false) : missing(name, `${path} doesn't exist`, BUILD, false);
}

async function tool(name: string, place: Surroundings, get: string, why: string): Promise<Finding> {
  const path = findTool(name, place.env);
  const mend = get.startsWith("https:") ? `see ${get}` : get;
  if (path === null) return missing(name, `not on the PATH; ${why}`, mend, false);
  const version = await versionOf(path, place);
  return version === null ? missing(name, `${path} doesn't finish`, null, false) : found(name, version ?? path, false);
}
