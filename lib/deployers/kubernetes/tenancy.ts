import { randomUUID } from "node:crypto";
import { setMaxListeners } from "node:events";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import type { V1OwnerReference } from "@kubernetes/client-node";
import { CodedError } from "../../core/errors.ts";
import { FROM_LABEL, RUN_LABEL } from "../../host/docker/runs/labels.ts";
import { KubeApi } from "../../host/kubernetes/api.ts";
import type { Variables } from "../../host/kubernetes/kubeconfig-files.ts";
import { leaseHolder, leaseSpec, renewLease } from "../../host/kubernetes/lease.ts";
import {
  applyObject,
  type KubeObject,
  kubeObject,
  listMetadata,
  objectPath,
  PART_LABEL,
  type RunPart,
} from "../../host/kubernetes/resources.ts";
import { checkRights } from "../../host/kubernetes/rights.ts";
import { type PlaceRecord, placeRecord, writePlace } from "../../host/kubernetes/run-place.ts";
import { kindsOf, type ObjectName, objectId, objectsOf, sweepCluster } from "../../host/kubernetes/sweep.ts";
import type { DeployContext, Leftover } from "../../model/deployer.ts";
import type { MadeBy } from "../../model/inventory.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { memberName, type Release } from "./objects.ts";
import { PodWatch } from "./pod-watch.ts";
import { type PodSettings, podSettings, releaseNames } from "./settings.ts";

/** With more clock skew than this, the runner and the nodes disagree about the current slot. */
const MAX_SKEW_MS = 2_000;

export interface TenancyOptions
  extends Pick<DeployContext, "runId" | "plan" | "folder" | "clock" | "spawner" | "inventory" | "events"> {
  readonly env: Variables;
  readonly part: RunPart;
}

/** Manages a run's resources in a cluster: its namespace, its Lease, and the objects that it creates there. */
export class Tenancy {
  readonly api: KubeApi;
  readonly place: PlaceRecord & { readonly part?: RunPart };
  readonly release: Release;
  /** Ensures that only this run can control its supervisors. */
  readonly token = randomUUID();
  readonly pods = new PodWatch();
  /** Aborted with the error when the run can't go on. */
  readonly broken = new AbortController();
  /** Aborts when the run has failed or teardown has begun. */
  readonly signal: AbortSignal;
  readonly #options: TenancyOptions;
  readonly #removing = new AbortController();
  readonly #left = new AbortController();
  readonly #inFlight = new Set<Promise<unknown>>();
  readonly #recorded = new Set<string>();
  #owners: V1OwnerReference[] = [];
  #listing: Promise<ReadonlySet<string>> | undefined;
  #isClaimed = false;

  private constructor(api: KubeApi, settings: PodSettings, options: TenancyOptions) {
    const { runId, env, part } = options;
    const { release, ...names } = releaseNames(runId, env);
    this.api = api;
    this.#options = options;
    // The process that starts a runner's Job also removes that runner's network.
    this.place = {
      ...placeRecord({ runId, ...names, startsJob: part === "runner" }, api, env),
      ...(part === "network" && { part }),
    };
    this.release = { name: release, labels: { [RUN_LABEL]: runId, [PART_LABEL]: part }, settings };
    this.signal = AbortSignal.any([this.broken.signal, this.#removing.signal]);
    setMaxListeners(0, this.signal, this.#left.signal);
  }

  /** Connects to the cluster and reports which one it is. Creates nothing. @throws CodedError NR-K8S-* */
  static async connect(options: TenancyOptions): Promise<Tenancy> {
    const { env, clock, events, folder, plan } = options;
    const log = (line: string) =>
      appendFileSync(join(folder, "kubernetes.log"), `${(clock.now() / 1_000).toFixed(3)} ${line}\n`);
    let tenancy: Tenancy | undefined;
    const api = await KubeApi.connect(env, clock, {
      ...(readEnvironment(env).values.logRequests && { request: log }),
      outage: (ms) => !tenancy?.left.aborted && events.emit("backend.away", { ms: Math.round(ms) }),
    });
    tenancy = new Tenancy(api, await podSettings(plan, env, clock), options);
    const { context, server, namespace, ownsNamespace } = tenancy.place;
    const text = `context ${context} (${server}, ${api.version}), ${ownsNamespace ? "new namespace" : "namespace"} ${namespace}`;
    events.emit("task.note", { task: "kubernetes", text });
    if (Math.abs(api.aheadMs) > MAX_SKEW_MS) {
      const skew = Math.round(Math.abs(api.aheadMs) / 1_000);
      events.emit("warning", {
        text: `the clocks of the cluster and this machine differ by ${skew}s; synchronise them, or use --in-cluster`,
      });
    }
    return tenancy;
  }

  /** Aborts when this process stops watching the run. */
  get left(): AbortSignal {
    return this.#left.signal;
  }

  get leaseName(): string {
    return this.place.startsJob ? memberName(this.release, "runner") : this.release.name;
  }

  /**
   * Reserves the namespace and the release name.
   * @param members the names of all pods that the run may create
   * @throws CodedError NR-K8S-*
   */
  async claim(members: readonly string[]): Promise<void> {
    const { api, place, release } = this;
    const { spawner, env, folder } = this.#options;
    await checkRights(api, place.namespace, place);
    if (!place.ownsNamespace) await this.#checkNames(members);
    await writePlace(folder, place);
    await spawner.atEnd(["sweep-cluster", JSON.stringify(place)], definedVariables(env));
    this.#isClaimed = true;
    if (place.ownsNamespace) {
      const { security, hostPaths } = release.settings;
      const level = Object.keys(hostPaths).length > 0 ? "privileged" : security;
      const labels = { ...release.labels, "pod-security.kubernetes.io/enforce": level };
      const annotations = { [FROM_LABEL]: leaseHolder() };
      await this.#create(kubeObject("Namespace", { name: place.namespace, labels, annotations }));
    }
    const lease = kubeObject("Lease", { name: this.leaseName, labels: release.labels }, { spec: leaseSpec(api) });
    const { uid = "" } = (await this.#create(lease)).metadata;
    // With the Lease as their owner, objects that are created after the sweep are garbage-collected by the cluster.
    this.#owners = [{ apiVersion: lease.apiVersion, kind: lease.kind, name: this.leaseName, uid }];
    void renewLease(api, place.namespace, this.leaseName, this.left);
    this.pods.run(api, place, this.left).catch((thrown: unknown) => this.left.aborted || this.broken.abort(thrown));
  }

  /** Creates or changes an object of the run. */
  async apply<T = KubeObject>(object: KubeObject, by: MadeBy = "run"): Promise<T> {
    const owned = { ...object, metadata: { ...object.metadata, ownerReferences: this.#owners } };
    return await this.#track(object, by, () =>
      applyObject<T>(this.api, this.place.namespace, owned, this.broken.signal),
    );
  }

  /** Adds an object to the inventory, unless it is already listed. */
  record(object: ObjectName, by: MadeBy): void {
    const id = objectId(this.place.namespace, object);
    if (this.#recorded.has(id)) return;
    this.#recorded.add(id);
    const isGone = async () => !(await this.#present()).has(id);
    this.#options.inventory.add({ kind: "kubernetes", id, name: object.name, by }, isGone);
  }

  /** Ends the run with this error, unless it is already ending. */
  fail(error: unknown): void {
    if (!this.signal.aborted) this.broken.abort(error);
  }

  /** Stops watching the run without removing it from the cluster. */
  leave(): void {
    this.#left.abort();
  }

  /** Removes all of the run's objects, and returns those that remain. */
  async sweep(): Promise<readonly Leftover[]> {
    this.#removing.abort(new CodedError("NR-CORE-INTERRUPTED", "the run is being removed"));
    await Promise.allSettled(this.#inFlight);
    if (!this.#isClaimed) return [];
    const { left } = await sweepCluster(this.api, this.place);
    return left.map(({ what, remove }) => ({ kind: "kubernetes", id: what, remove }));
  }

  /** Lists the ids of the run's objects. Concurrent callers share one listing. */
  #present(): Promise<ReadonlySet<string>> {
    this.#listing ??= objectsOf(this.api, this.place)
      .then((objects) => new Set(objects.map((object) => objectId(this.place.namespace, object))))
      .finally(() => {
        this.#listing = undefined;
      });
    return this.#listing;
  }

  async #track<T>({ kind, metadata }: KubeObject, by: MadeBy, request: () => Promise<T>): Promise<T> {
    this.signal.throwIfAborted();
    const making = request();
    this.#inFlight.add(making);
    const made = await making.finally(() => this.#inFlight.delete(making));
    this.record({ kind, name: metadata.name }, by);
    return made;
  }

  /** Unlike apply, this fails if the object exists, so two runs can't claim the same name. */
  async #create(object: KubeObject): Promise<KubeObject> {
    const { kind, metadata } = object;
    const request = {
      method: "POST",
      path: `${objectPath(kind, this.place.namespace)}?fieldManager=nomos-run`,
      body: JSON.stringify(object),
    };
    return await this.#track(object, "run", async () => {
      const made = await this.api.callUnless<KubeObject>([409], `create the ${kind} ${metadata.name}`, request);
      if (!made) throw this.#clash([`the ${kind} ${metadata.name}`]);
      return made;
    });
  }

  /**
   * Checks for name clashes: apply would take over an existing object, and a StatefulSet would reuse an existing volume
   * claim.
   */
  async #checkNames(members: readonly string[]): Promise<void> {
    const { api, place, release } = this;
    const own = new Set(
      members.map((name) => memberName(release, name)).flatMap((name) => [name, `${name}-0`, `state-${name}-0`]),
    );
    const lists = kindsOf(place).map(async (kind) =>
      (await listMetadata(api, kind, place.namespace)).flatMap(({ name }) => {
        if (name.startsWith(`sh.helm.release.v1.${release.name}.v`)) return [`the Helm release ${release.name}`];
        return own.has(name) ? [`the ${kind} ${name}`] : [];
      }),
    );
    const taken = new Set((await Promise.all(lists)).flat());
    if (taken.size > 0) throw this.#clash([...taken]);
  }

  #clash(taken: readonly string[]): CodedError {
    const named = [...taken.slice(0, 4), ...(taken.length > 4 ? [`and ${taken.length - 4} more`] : [])].join(", ");
    return new CodedError("NR-K8S-NAME", `the namespace ${this.place.namespace} already has ${named}`, {
      hint: "Change or unset K8S_RUNNER_RELEASE. If the objects belong to an earlier run, remove them with nomos-run clean.",
    });
  }
}

/** Returns the environment for another process that must log in. Any variable may matter to a login plugin. */
export function definedVariables(env: Variables): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(env).filter((entry): entry is [string, string] => entry[1] !== undefined));
}
