import type Docker from "dockerode";
import { type Inventory, type InventoryItem } from "../../../model/backend/inventory.ts";
import type { Engine } from "../engine/engine.ts";
import { ifThere } from "../engine/errors.ts";
import { FROM_LABEL, NODE_LABEL, RUN_LABEL } from "./labels.ts";

/** A container, network or volume of a run. */
export interface EngineThing {
  readonly kind: "container" | "network" | "volume";
  readonly id: string;
}

/** Length of a short id in the output of the Docker CLI. */
const SHORT_ID_LENGTH = 12;

/** Returns an object's id for the inventory. It includes the engine's address, so it can be checked after the run. */
export function itemId({ address }: Engine, { id }: EngineThing): string {
  return `${shortId(id)} @ ${address.url}`;
}

export function recordInInventory(
  inventory: Pick<Inventory, "add">,
  engine: Engine,
  item: InventoryItem & EngineThing,
): void {
  inventory.add({ ...item, id: itemId(engine, item) }, () => isGone(engine, item));
}

/** Parses an id from {@link itemId}; null if it doesn't refer to a Docker object. */
export function readItemId(item: string): { readonly id: string; readonly url: string } | null {
  const [, id, url] = /^([0-9a-f]{12}) @ ([a-z]+:\/\/.*)$/.exec(item) ?? [];
  return id === undefined || url === undefined ? null : { id, url };
}

export function shortId(id: string): string {
  return id.slice(0, SHORT_ID_LENGTH);
}

/** Returns the command for removing the object manually. */
export function removalOf({ kind, id }: EngineThing): string {
  return kind === "container" ? `docker rm -f ${shortId(id)}` : `docker ${kind} rm ${shortId(id)}`;
}

/** Returns true if the engine no longer has the object. @throws CodedError NR-DOCKER-* */
export async function isGone(engine: Engine, { kind, id }: EngineThing): Promise<boolean> {
  const found = await engine.does(`inspect the ${kind} ${shortId(id)}`, (docker): Promise<unknown> => {
    if (kind === "container") return ifThere(docker.getContainer(id).inspect());
    if (kind === "network") return ifThere(docker.getNetwork(id).inspect());
    return ifThere(docker.getVolume(id).inspect());
  });
  return found === null;
}

/** Inspects a container; returns null if it doesn't exist. @throws CodedError NR-DOCKER-* */
export async function inspectContainer(engine: Engine, name: string): Promise<Docker.ContainerInspectInfo | null> {
  return await engine.does(`inspect ${name}`, (docker) => ifThere(docker.getContainer(name).inspect()));
}

/** Returns an id that changes each time the container starts. */
export function identityOf({ Id, State }: Docker.ContainerInspectInfo): string {
  return `${shortId(Id)} @ ${State.StartedAt}`;
}

/** A container, network or volume of a run, as listed by an engine. */
export interface ListedThing extends EngineThing {
  readonly name: string;
  /** The node's name if this is a node's container. */
  readonly node?: string;
  readonly paused: boolean;
}

/** A run that has containers, networks or volumes in an engine. */
export interface EngineRun {
  readonly runId: string;
  /** Host name of the runner's machine. */
  readonly from: string;
  readonly things: readonly ListedThing[];
}

/**
 * Finds all containers, networks and volumes of a run by their label. Containers come first because networks can't be
 * removed before them.
 */
export async function thingsOf(engine: Engine, runId: string): Promise<readonly ListedThing[]> {
  return (await labelled(engine, `${RUN_LABEL}=${runId}`)).map(({ thing }) => thing);
}

/** Finds all runs that have anything in this engine, by label. @throws CodedError NR-DOCKER-* */
export async function engineRuns(engine: Engine): Promise<readonly EngineRun[]> {
  const all = await labelled(engine, RUN_LABEL);
  return [...Map.groupBy(all, ({ labels }) => labels[RUN_LABEL] ?? "")].map(([runId, own]) => ({
    runId,
    from: own.find(({ labels }) => labels[FROM_LABEL] !== undefined)?.labels[FROM_LABEL] ?? "",
    things: own.map(({ thing }) => thing),
  }));
}

function listed(thing: ListedThing, labels: Readonly<Record<string, string>> = {}) {
  const node = thing.kind === "container" ? labels[NODE_LABEL] : undefined;
  return { thing: { ...thing, ...(node !== undefined && { node }) }, labels };
}

async function labelled(engine: Engine, label: string) {
  const filters = { label: [label] };
  return await engine.does("list the containers, networks and volumes of runs", async (docker) => {
    const [containers, networks, { Volumes: volumes }] = await Promise.all([
      docker.listContainers({ all: true, filters }),
      docker.listNetworks({ filters }),
      docker.listVolumes({ filters }),
    ]);
    return [
      ...containers.map(({ Id, Names, Labels, State }) =>
        listed({ kind: "container", id: Id, name: Names[0]?.slice(1) ?? Id, paused: State === "paused" }, Labels),
      ),
      ...networks.map(({ Id, Name, Labels }) => listed({ kind: "network", id: Id, name: Name, paused: false }, Labels)),
      ...(volumes ?? []).map(({ Name, Labels }) =>
        listed({ kind: "volume", id: Name, name: Name, paused: false }, Labels),
      ),
    ];
  });
}
