import { chmod } from "node:fs/promises";
import { basename } from "node:path";
import { CodedError, must } from "../core/errors.ts";
import { optionError } from "../core/refusals.ts";
import { ROOT_ARCHIVE } from "../host/docker/images/image.ts";
import { orWriteError } from "../host/files/disk-errors.ts";
import { makeFolder, OWNER_ONLY } from "../host/files/paths.ts";
import { systemClock } from "../host/machine/system-clock.ts";
import { providersOf } from "../model/node/chain-definition.ts";
import { genesisOf } from "../model/node/node-kind.ts";
import type { PreparedNodes } from "../model/node/node-program.ts";
import type { Plan } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import { runsIn } from "../model/traits.ts";
import { COMPOSE_FILE } from "./compose/compose-file.ts";
import { composeFiles } from "./compose/export.ts";
import { chartFiles, type Exported, manifestFiles, secretCommand } from "./kubernetes/export.ts";
import { writeNodeFiles } from "./managed/node-files.ts";
import { withVariables } from "./node-variables.ts";

/** The formats of an exported network, each with its backend, the command that starts it, and how to supply secrets. */
export const FORMATS = {
  helm: {
    deployer: "k8s",
    files: chartFiles,
    command: (folder: string) => `helm install NAME ${folder} --wait`,
    supply: secretCommand,
  },
  k8s: {
    deployer: "k8s",
    files: manifestFiles,
    command: (folder: string) => `kubectl apply --server-side -f ${folder}`,
    supply: secretCommand,
  },
  compose: {
    deployer: "compose",
    files: composeFiles,
    command: (folder: string) => `docker compose -f ${folder}/${COMPOSE_FILE} up`,
    supply: (secrets: readonly string[]) => `set ${secrets.join(" and ")}`,
  },
} as const;

interface Destination {
  readonly format: keyof typeof FORMATS;
  readonly folder: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly secrets: Exported["secrets"];
}

/**
 * Writes a plan's network as files for another tool, and returns its nodes.
 * @throws CodedError NR-CLI-OPTION if the format doesn't support the plan, NR-NODE-PROOFS
 */
export async function writeNetwork(
  plan: Plan,
  registry: Registry,
  { format, folder, env, secrets }: Destination,
): Promise<PreparedNodes> {
  const { deployer, files } = FORMATS[format];
  if (plan.services) throw optionError("a network with services can't be exported", "Use nomos-run up.");
  if (plan.snapshot) {
    throw optionError("a network that starts from a snapshot can't be exported", "Use nomos-run up.");
  }
  const nodeKind = must(registry.nodeKinds.get(plan.nodeKind), `node kind ${plan.nodeKind}`);
  if (runsIn(deployer, "pods") && (nodeKind.program.genesisHasAddresses || providersOf(plan).length > 0)) {
    throw optionError(
      `${nodeKind.name} nodes can't be exported for Kubernetes: their genesis needs their addresses`,
      "Use nomos-run up with --backend k8s.",
    );
  }
  const prepared = await nodeKind.program.prepare({ plan, runId: `export-${process.pid}` });
  const refusal = prepared.validationErrors?.find(({ path }) => path === "proofs");
  if (refusal) throw new CodedError(refusal.code, refusal.message, { hint: refusal.hint });
  const contents = await files({
    plan,
    nodeKind,
    prepared: withVariables(prepared, () => plan.nodeEnv),
    genesis: genesisOf(nodeKind, plan),
    clock: systemClock,
    env,
    secrets,
  });
  const { secret = [], open = [] } = Object.groupBy(contents, ({ path }) =>
    prepared.found?.proofs && basename(path) === ROOT_ARCHIVE ? "secret" : "open",
  );
  // The folder shuts other users out. The files in it are open, because containers mount them and run as another user.
  // A test copy of the node's executable stays closed wherever it is copied.
  await orWriteError(
    makeFolder(folder).then(() => chmod(folder, OWNER_ONLY)),
    folder,
  );
  await writeNodeFiles(folder, open, 0o644);
  await writeNodeFiles(folder, secret, 0o600);
  return prepared;
}
