import { randomUUID } from "node:crypto";
import { setMaxListeners } from "node:events";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import type { V1OwnerReference } from "@kubernetes/client-node";
import { CodedError } from "../../core/errors.ts";
import { FROM_LABEL, RUN_LABEL } from "../../host/docker/runs/labels.ts";
import { JOB_RUN_ID } from "../../host/run-folder/run-id.ts";
import type { DeployContext, Leftover } from "../../model/backend/deployer.ts";
import type { MadeBy } from "../../model/backend/inventory.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { KubeApi } from "./client/api.ts";
import { usesPodAccount, type Variables } from "./client/kubeconfig-files.ts";
import { leaseHolder, leaseSpec, renewLease } from "./client/lease.ts";
import {
  applyObject,
  type KubeObject,
  kubeObject,
  listMetadata,
  objectPath,
  ownerReference,
  PART_LABEL,
  type RunPart,
} from "./client/resources.ts";
import { permittedPlace, type Rule } from "./client/rights.ts";
import { type PlaceRecord, placeRecord, writePlace } from "./client/run-place.ts";
import { kindsOf, type ObjectName, objectId, objectsOf, runnerSelector, sweepCluster } from "./client/sweep.ts";
import { LOGIN_SECRET, supplyImages } from "./image-supply.ts";
import { JOB_OWNER } from "./jobs/job-variables.ts";
import { closingPolicies, memberName, type Release } from "./objects.ts";
import { PodWatch } from "./pods/pod-watch.ts";
import { type PodPlan, podSettings, releaseNames } from "./settings.ts";

export interface TenancyOptions
  extends Pick<DeployContext, "runId" | "folder" | "clock" | "spawner" | "inventory" | "events"> {
  readonly plan: PodPlan;
  readonly env: Variables;
  readonly part: RunPart;
}

/** The facts that a run learns about its cluster before it creates anything. */
type Terms = Pick<Tenancy, "api" | "place" | "release" | "optionalRules"> & { readonly secrets: readonly KubeObject[] };

/** Manages a run's resources in a cluster: its namespace, its Lease, and the objects that it creates there. */
export class Tenancy {
  readonly api: KubeApi;
  readonly place: PlaceRecord & { readonly part?: RunPart };
  readonly release: Release;
  /** The optional permissions that the user has. Only some runs need them. */
  readonly optionalRules: readonly Rule[];
  /** A secret token, which ensures that only this run can control the supervisors in its pods. */
  readonly token = randomUUID();
  readonly pods = new PodWatch((text) => this.#options.events.emit("task.note", { task: "kubernetes", text }));
  /** Aborts with the error when the run can't continue. */
  readonly broken = new AbortController();
  /** Aborts when the run has failed or teardown has begun. */
  readonly signal: AbortSignal;
  readonly #options: TenancyOptions;
  readonly #pullSecrets: readonly KubeObject[];
  readonly #removing = new AbortController();
  readonly #left = new AbortController();
  readonly #inFlight = new Set<Promise<unknown>>();
  readonly #recorded = new Set<string>();
  #owners: V1OwnerReference[] = [];
  #listing: Promise<ReadonlySet<string>> | undefined;
  #isClaimed = false;

  private constructor({ api, place, release, optionalRules, secrets }: Terms, options: TenancyOptions) {
    this.api = api;
    this.place = place;
    this.release = release;
    this.optionalRules = optionalRules;
    this.#pullSecrets = secrets;
    this.#options = options;
    this.signal = AbortSignal.any([this.broken.signal, this.#removing.signal]);
    setMaxListeners(0, this.signal, this.#left.signal);
  }

  /**
   * Connects to the cluster, reports which one it is, and pushes the image. Creates nothing in the cluster.
   * @throws CodedError NR-K8S-*, NR-HOST-REGISTRY
   */
  static async connect(options: TenancyOptions): Promise<Tenancy> {
    const { env, clock, events, folder, plan, runId, part } = options;
    const log = (line: string) =>
      appendFileSync(join(folder, "kubernetes.log"), `${(clock.now() / 1_000).toFixed(3)} ${line}\n`);
    let tenancy: Tenancy | undefined;
    const api = await KubeApi.connect(env, clock, {
      ...(readEnvironment(env).values.logRequests && { request: log }),
      outage: (ms) => !tenancy?.left.aborted && events.emit("backend.away", { ms: Math.round(ms) }),
    });
    const settings = await podSettings(plan, env, clock);
    const { release: name, ...names } = releaseNames(runId, env);
    // The process that starts a runner's Job also removes that runner's network.
    const wanted = {
      ...placeRecord({ runId, ...names, startsJob: part === "runner" }, api, env),
      ...(part === "network" && { part }),
    };
    const { place, optionalRules } = await permittedPlace(api, wanted);
    const { context, server, namespace, ownsNamespace } = place;
    const text = `context ${context} (${server}, ${api.version}), ${ownsNamespace ? "new namespace" : "namespace"} ${namespace}`;
    events.emit("task.note", { task: "kubernetes", text });
    const release = { name, labels: { [RUN_LABEL]: runId, [PART_LABEL]: part }, settings };
    const supplied = await supplyImages(release, { api, env, events, ownsNamespace });
    tenancy = new Tenancy({ api, place, optionalRules, ...supplied }, options);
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
   * Reserves the namespace and the release name, and closes the future pods to the rest of the cluster.
   * @param members the names of all pods that the run may create
   * @throws CodedError NR-K8S-*
   */
  async claim(members: readonly string[]): Promise<void> {
    const { api, place, release } = this;
    const { spawner, env, folder, part } = this.#options;
    const policy = `${part}.pods`;
    if (!place.ownsNamespace)
      await this.#checkNames([...members, policy, ...(this.#pullSecrets.length > 0 ? [LOGIN_SECRET] : [])]);
    await writePlace(folder, place);
    await spawner.atEnd(["sweep-cluster", JSON.stringify(place)], definedVariables(env));
    this.#isClaimed = true;
    if (place.ownsNamespace) {
      const { security, hostPaths, namespaceLabels, namespaceAnnotations } = release.settings;
      const level = Object.keys(hostPaths).length > 0 ? "privileged" : security;
      const labels = { "pod-security.kubernetes.io/enforce": level, ...namespaceLabels, ...release.labels };
      const annotations = { ...namespaceAnnotations, [FROM_LABEL]: leaseHolder() };
      await this.#create(kubeObject("Namespace", { name: place.namespace, labels, annotations }));
    }
    const metadata = { name: this.leaseName, labels: release.labels, ownerReferences: await this.#jobOwners() };
    const lease = await this.#create(kubeObject("Lease", metadata, { spec: leaseSpec(api) }));
    // With the Lease as their owner, objects that are created after the sweep are garbage-collected by the cluster.
    this.#owners = [ownerReference("Lease", lease.metadata)];
    // A runner in a pod of the user's calls the nodes directly. Its labels are unknown, so its namespace is let in.
    const isInUsersPod = usesPodAccount(env) && env[JOB_RUN_ID] === undefined && env[JOB_OWNER] === undefined;
    const policies = closingPolicies(release, policy, isInUsersPod ? [api.context.namespace] : []);
    for (const object of [...policies, ...this.#pullSecrets]) await this.apply(object);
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

  /**
   * In a Job, returns the owner of the network: the Job's Lease, or the worker's pod. The cluster then removes the
   * network even if the pod is killed.
   */
  async #jobOwners(): Promise<V1OwnerReference[]> {
    const worker = this.#options.env[JOB_OWNER];
    if (worker !== undefined) return [JSON.parse(worker) as V1OwnerReference];
    if (this.#options.env[JOB_RUN_ID] === undefined) return [];
    const leases = await listMetadata(this.api, "Lease", this.place.namespace, runnerSelector(this.place));
    return leases.map((lease) => ownerReference("Lease", lease));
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
