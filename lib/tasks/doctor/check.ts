import type { Clock } from "../../core/clock.ts";
import { askTool } from "../../host/programs/ask-tool.ts";
import { runsIn } from "../../model/traits.ts";

/** The backends that doctor can check. */
export const BACKENDS = ["local", "compose", "kubernetes"] as const;
export type Backend = (typeof BACKENDS)[number];

/** The same backends, as `--backend` names them. */
export const BACKEND_NAMES = ["local", "compose", "k8s"];

/** The result of one check. */
export interface CheckResult {
  readonly what: string;
  readonly found: boolean;
  /** True if the backend can't run unless this check passes. */
  readonly needed: boolean;
  /** The version or location that was found, or a description of the problem. */
  readonly detail: string;
  /** The command that fixes the problem; null if there is no problem or no such command. */
  readonly mend: string | null;
}

/** The environment that doctor checks. */
export interface Surroundings {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly folder: string;
  /** Absolute path of the folder that holds the run folders. */
  readonly out: string;
  readonly clock: Clock;
  /**
   * If set, doctor starts a test pod in the cluster and reports its progress here. Otherwise doctor changes nothing.
   */
  readonly onTrial?: (text: string) => void;
}

/** Timeout for one check. Checks run concurrently, so this also limits doctor as a whole. */
export const CHECK_TIMEOUT_MS = 3_000;

/** Asks a program for its version; null if it times out, undefined if its output contains no version. */
export async function versionOf(path: string, { env, clock }: Surroundings): Promise<string | null | undefined> {
  const answer = await askTool(path, ["--version"], { env, clock, timeoutMs: CHECK_TIMEOUT_MS });
  return answer && /\d+\.\d+[\w.-]*/.exec(answer.stdout)?.[0];
}

/** Returns the command that installs a package on this system. */
export function install(debian: string, brew: string): string {
  return process.platform === "darwin" ? `brew install ${brew}` : `sudo apt-get install ${debian}`;
}

export function found(what: string, detail: string): CheckResult {
  return { what, found: true, needed: true, detail, mend: null };
}

export function missing(what: string, detail: string, mend: string | null): CheckResult {
  return { what, found: false, needed: true, detail, mend };
}

/** Marks a check as optional: the backend can run even if it fails. */
export function optional(finding: CheckResult): CheckResult {
  return { ...finding, needed: false };
}

/** Normalises a backend's name: `--backend` says `k8s` where doctor says `kubernetes`. */
export function doctorName(backend: string | undefined): string {
  return runsIn(backend, "pods") ? "kubernetes" : (backend ?? "local");
}
