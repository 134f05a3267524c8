import { hostname } from "node:os";

/** Everything that a run creates has this label, set to the run's id. `ps`, `clean` and the guardian search for it. */
export const RUN_LABEL = "nomos-run.run";

/** This label records the runner's host name, since several machines can share an engine. */
export const FROM_LABEL = "nomos-run.from";

/** This label records the node's name on its container. */
export const NODE_LABEL = "nomos-run.node";

/** The compose version that our labels imitate. */
const COMPOSE_VERSION = "1.29.2";

/** Returns a run's project name for the compose tools. The names of its containers and networks begin with it. */
export function projectOf(runId: string): string {
  return `nomos-run-${runId.toLowerCase().replaceAll(/[^a-z0-9_-]/g, "-")}`;
}

export function runLabels(runId: string): Record<string, string> {
  return { [RUN_LABEL]: runId, [FROM_LABEL]: hostname() };
}

/** Returns labels that make the compose tools treat a network or container as part of the run's project. */
function projectLabels(runId: string): Record<string, string> {
  return {
    ...runLabels(runId),
    "com.docker.compose.project": projectOf(runId),
    "com.docker.compose.version": COMPOSE_VERSION,
  };
}

export function networkLabels(runId: string, network: string): Record<string, string> {
  return { ...projectLabels(runId), "com.docker.compose.network": network };
}

export function containerLabels(
  runId: string,
  node: string,
  compose: { readonly folder: string; readonly configHash: string },
): Record<string, string> {
  return {
    ...projectLabels(runId),
    [NODE_LABEL]: node,
    "com.docker.compose.service": node,
    "com.docker.compose.container-number": "1",
    "com.docker.compose.oneoff": "False",
    "com.docker.compose.config-hash": compose.configHash,
    "com.docker.compose.project.config_files": "docker-compose.yml",
    "com.docker.compose.project.working_dir": compose.folder,
  };
}
