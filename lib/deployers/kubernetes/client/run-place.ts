import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import type { Clock } from "../../../core/clock.ts";
import { CodedError } from "../../../core/errors.ts";
import { withoutUrlPasswords } from "../../../core/redaction.ts";
import { writeFileAtomically } from "../../../host/files/atomic-files.ts";
import { readRegular } from "../../../host/run-folder/regular-file.ts";
import type { KubeApi } from "./api.ts";
import { kubeconfigPaths, type Variables } from "./kubeconfig-files.ts";
import type { RightsMode } from "./rights.ts";

export interface RunPlace extends RightsMode {
  readonly runId: string;
  readonly namespace: string;
}

/** The information that other processes need to find a run. It contains no credentials. */
export interface PlaceRecord extends RunPlace {
  readonly kubeconfig: string;
  readonly context: string;
  readonly server: string;
}

const FILE = "kubernetes.json";

export function placeRecord(place: RunPlace, { context }: KubeApi, env: Variables): PlaceRecord {
  const kubeconfig = kubeconfigPaths(env).filter(existsSync).join(delimiter);
  return { ...place, kubeconfig, context: context.name, server: withoutUrlPasswords(context.server) };
}

export async function writePlace(folder: string, record: PlaceRecord): Promise<void> {
  await writeFileAtomically(join(folder, FILE), `${JSON.stringify(record, null, 2)}\n`);
}

/** Reads the record in a run folder; null if the run used no cluster. */
export function readPlace(folder: string): PlaceRecord | null {
  return existsSync(join(folder, FILE)) ? (JSON.parse(readRegular(join(folder, FILE))) as PlaceRecord) : null;
}

/** Connects to a run's cluster, even if the current context has changed since. @throws CodedError NR-K8S-* */
export async function connectToPlace(
  { kubeconfig, context, server }: PlaceRecord,
  env: Variables,
  clock: Clock,
): Promise<KubeApi> {
  // Loaded lazily, because most commands that import this file don't need a cluster.
  const { KubeApi } = await import("./api.ts");
  const files = [kubeconfig, env["KUBECONFIG"]].filter(Boolean).join(delimiter);
  const api = await KubeApi.connect({ ...env, KUBECONFIG: files, NOMOS_RUN_CONTEXT: context }, clock);
  if (withoutUrlPasswords(api.context.server) === server) return api;
  const message = `the run is on ${server}, but the context ${context} now points to another cluster`;
  throw new CodedError("NR-K8S-CONFIG", message, { hint: "Run nomos-run clean with the kubeconfig of that cluster." });
}
