import { execFile, execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { EXECUTABLE } from "../support/program.ts";

const script = (name: string) => join(import.meta.dirname, name);

const [programs = "", own = "", socket = ""] = execFileSync(
  "bash",
  ["-c", 'source "$0"; printf "%s\\n" "$KUBE_PROGRAMS/bin" "$kubeconfig" "$socket"', script("settings")],
  { encoding: "utf8" },
).split("\n");

export const KUBECONFIG = process.env["KUBECONFIG"] || own;
/** False if the tests run against an existing cluster, whose components they must not touch. */
export const IS_TEST_CLUSTER = KUBECONFIG === own;
/** The environment that a program needs to find the cluster, kubectl and helm. */
export const CLUSTER_ENV = { KUBECONFIG, PATH: `${programs}:${process.env["PATH"]}`, HOME: process.env["HOME"] ?? "/" };

export function hasCluster(): boolean {
  return existsSync(join(programs, "addons")) && (!IS_TEST_CLUSTER || process.getuid?.() === 0);
}

/** Runs one of the scripts in this folder. */
export async function clusterScript(name: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(script(name), args, { timeout: 300_000 })).stdout;
}

/** Loads an image as a user would. For an existing cluster, the task detects kind, k3d or minikube. */
export async function loadImage(...options: string[]): Promise<void> {
  const target = IS_TEST_CLUSTER ? ["to=containerd", `address=${socket}`] : [];
  const cwd = mkdtempSync(join(tmpdir(), "nomos-run-load-"));
  await promisify(execFile)(EXECUTABLE, ["task", "load-image", ...target, ...options], { cwd }).finally(() =>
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
