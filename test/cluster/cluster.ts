import { execFile, execFileSync } from "node:child_process";
import { existsSync, globSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { EXECUTABLE } from "../support/program.ts";

const script = (name: string) => join(import.meta.dirname, name);

const [programs = "", own = "", state = "", host = ""] = execFileSync(
  "bash",
  [
    "-c",
    'source "$0"; printf "%s\\n" "$KUBE_PROGRAMS/bin" "$kubeconfig" "$KUBE_STATE" "$host_address"',
    script("settings"),
  ],
  { encoding: "utf8" },
).split("\n");

export const KUBECONFIG = process.env["KUBECONFIG"] || own;
/** False if the tests run against an existing cluster, whose components they must not touch. */
export const IS_TEST_CLUSTER = KUBECONFIG === own;
/** The environment that a program needs to find the cluster, kubectl and helm. */
export const CLUSTER_ENV = { KUBECONFIG, PATH: `${programs}:${process.env["PATH"]}`, HOME: process.env["HOME"] ?? "/" };

/** The test cluster's folder, and the address at which its machines reach this one. */
export const TEST_CLUSTER = { state, host };

export function hasCluster(): boolean {
  return existsSync(join(programs, "addons")) && (!IS_TEST_CLUSTER || process.getuid?.() === 0);
}

/** Runs one of the scripts in this folder. */
export async function clusterScript(name: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(script(name), args, { timeout: 300_000 })).stdout;
}

/** Loads an image on every machine, as a user would. For an existing cluster, the task detects kind, k3d or minikube. */
export async function loadImage(...options: string[]): Promise<void> {
  if (!IS_TEST_CLUSTER) return await runLoadTask(options);
  for (const socket of globSync(join(state, "{.,machine-*}/containerd.sock")))
    await runLoadTask(["to=containerd", `address=${socket}`, ...options]);
}

async function runLoadTask(options: readonly string[]): Promise<void> {
  const cwd = mkdtempSync(join(tmpdir(), "nomos-run-load-"));
  await promisify(execFile)(EXECUTABLE, ["task", "load-image", ...options], { cwd }).finally(() =>
    rmSync(cwd, { recursive: true }),
  );
}

/** Runs `work` against a cluster that has the nomos-run image. Starts a temporary cluster unless one is provided. */
export async function withCluster(work: () => Promise<void>): Promise<void> {
  const isOwn = !process.env["KUBECONFIG"];
  const down = () => void (isOwn && execFileSync(script("down"), { timeout: 60_000 }));
  process.once("exit", down);
  try {
    down();
    if (isOwn) await clusterScript("up");
    await loadImage();
    await work();
  } finally {
    process.off("exit", down);
    down();
  }
}
