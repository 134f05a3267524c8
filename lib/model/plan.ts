import * as v from "valibot";
import { CAPABILITIES } from "./backend/capability.ts";
import { KubernetesSchema } from "./backend/kubernetes.ts";
import type { Json } from "./json.ts";
import { ChainDefinitionSchema } from "./node/chain-definition.ts";
import { KnownFaultSchema } from "./node/known-fault.ts";

export const wholeFromOne = v.pipe(v.number(), v.integer(), v.minValue(1));
const count = v.pipe(v.number(), v.integer(), v.minValue(0));
const ms = v.pipe(v.number(), v.minValue(0));

export type { Json };

// The type is annotated because the inferred one would expand infinitely in declaration files.
const json: v.GenericSchema<unknown, Json> = v.custom<Json>(
  (value) => value !== undefined && typeof value !== "function",
  "must be JSON",
);
const options = v.record(v.string(), json);

const role = v.picklist(["validator", "executor"]);
/** Role of a node. Executors are validators that also disperse blobs. */
export type Role = v.InferOutput<typeof role>;

const plannedNode = v.object({
  /** The node's name, such as `validator-0` or `executor-0`. It is the same on every backend. */
  name: v.string(),
  role,
  /**
   * The role that the scenario gave the node, if this kind of node doesn't support that role. Faults choose their
   * targets by this role.
   */
  writtenRole: v.optional(role),
  /** Position among all nodes, validators first. */
  index: count,
  /** The node's stake, which is the value of its leader note. */
  stake: wholeFromOne,
  /** The node's peers in the layout, whichever side opens the connection. */
  neighbours: v.array(v.string()),
  /** Set when a fault or a step starts the node during the run, later than the others. */
  joinsLate: v.optional(v.literal(true)),
  /** Patch from `nodeConfigPatch` that is merged into the node's configuration. */
  configPatch: v.optional(json),
  /** The program that the node starts with. Set if the plan names programs. */
  program: v.optional(v.string()),
});
export type PlannedNode = v.InferOutput<typeof plannedNode>;

const plannedProgram = v.object({
  name: v.string(),
  /** A file, an image, a release for `setup-node`, or a checkout. Absent for the run's default program. */
  source: v.optional(v.object({ type: v.picklist(["file", "image", "release", "checkout"]), name: v.string() })),
  /** Merged into the configuration of the nodes that run it, after their own patch. */
  configPatch: v.optional(json),
  /**
   * Set if this program is allowed to be identical to another program of the plan, as when a build is compared with
   * itself.
   */
  mayBeTwin: v.optional(v.literal(true)),
});
/** A build or a configuration that nodes can run. */
export type PlannedProgram = v.InferOutput<typeof plannedProgram>;

const plannedService = v.object({
  name: v.string(),
  /** The service's program: a name on the PATH, a path, or `{ of }` for the program of that node. */
  program: v.union([v.string(), v.object({ of: v.string() })]),
  image: v.optional(v.string()),
  /** The names of its ports. */
  ports: v.array(v.string()),
  /** The paths of its state, relative to its folder. */
  state: v.array(v.string()),
  /** The services and nodes that must be ready before it starts. */
  after: v.array(v.string()),
  readyWithinMs: ms,
  mayExit: v.optional(v.literal(true)),
  startedBySteps: v.optional(v.literal(true)),
});
/** A program that runs beside the nodes. Its arguments, files and check for readiness stay in the scenario file. */
export type PlannedService = v.InferOutput<typeof plannedService>;

/** Minimum memory of a container, in MiB. Docker refuses less. */
export const LEAST_MEMORY_MIB = 6;
/** The highest memory limit, in MiB. At one pebibyte, it is more than any machine has. */
export const MOST_MEMORY_MIB = 2 ** 30;
/** Minimum number of CPUs for a container. */
export const LEAST_CPUS = 0.01;

const nodeLimits = v.object({
  /** Maximum memory of each node, in MiB. */
  memoryMiB: v.optional(v.pipe(v.number(), v.minValue(LEAST_MEMORY_MIB), v.maxValue(MOST_MEMORY_MIB))),
  /** Maximum number of CPUs that each node may use at a time. */
  cpus: v.optional(v.pipe(v.number(), v.minValue(LEAST_CPUS))),
});
/** The resource limits of each node. Omitted limits are left to the backend. */
export type NodeLimits = v.InferOutput<typeof nodeLimits>;

/** Environment variables of nodes, by name. */
export type NodeEnv = Readonly<Record<string, string>>;

/** A number above 0 and at most 1, such as a probability. */
export const fraction = v.pipe(v.number(), v.gtValue(0), v.maxValue(1));

export const TIE_BREAKS = ["smaller-id", "first-seen"] as const;
export const PROFILES = ["default", "fast"] as const;
export const CLOCKS = ["real", "fast"] as const;
export type ClockName = (typeof CLOCKS)[number];
/** The kinds of proofs that real nodes can make. */
export const PROOFS = ["real", "dev"] as const;
export type Proofs = (typeof PROOFS)[number];
export const LAYOUTS = ["star", "chain", "full"] as const;

const consensus = v.object({
  slotMs: wholeFromOne,
  /** Security parameter: blocks until finality. */
  k: wholeFromOne,
  /** Active slot coefficient: the probability that some node wins a slot when all are up. */
  f: fraction,
  tieBreak: v.picklist(TIE_BREAKS),
});

const da = v.object({
  shares: wholeFromOne,
  needed: wholeFromOne,
  members: v.array(v.array(v.string())),
  samples: wholeFromOne,
});

/** A workload or expectation with its resolved options. */
const component = v.object({
  /** The name of its kind, such as `transactions`, `chaos` or `liveness`. */
  kind: v.string(),
  /** Name in reports and in `--set`. Unique within the plan. */
  name: v.string(),
  options,
  /** Names of the metrics that it records with `ctx.metric`; absent when it declares none. */
  metrics: v.optional(v.array(v.string())),
  /** True if the scenario file defines it. Then it can only be created again from that file. */
  custom: v.boolean(),
  /** Set if the user named a default check that could otherwise stay "not judged". */
  requested: v.optional(v.literal(true)),
  /** The limit that the user wrote, if the check judges that more strictly than its default. */
  written: v.optional(v.string()),
});
export type PlannedComponent = v.InferOutput<typeof component>;

/** A task that runs before deployment. */
const plannedTask = v.object({
  task: v.string(),
  /** Options from `.setup`. Others come from the environment or have the task's default. */
  options: v.record(v.string(), v.string()),
  /** True if the user defined it. Then it can only be created again from the user's files. */
  custom: v.boolean(),
});
export type PlannedTask = v.InferOutput<typeof plannedTask>;

const observability = v.object({
  /** Base URL of a Prometheus-compatible query API. */
  metricsQueryUrl: v.optional(v.string()),
  /** Full URL that nodes push OTLP metrics to over HTTP. */
  metricsOtlpIngestUrl: v.optional(v.string()),
  /** The URL of Grafana. It is only displayed, never queried. */
  grafanaUrl: v.optional(v.string()),
});
export const OBSERVABILITY_URLS = v.keyof(observability).options;
/** Addresses of existing metrics servers. */
export type Observability = v.InferOutput<typeof observability>;

/** Schema of a value that the planner changed, because the nodes can't handle the scenario's value. */
export const FittedSchema = v.object({
  /** Dotted path of the field, as for `--set`. */
  path: v.string(),
  from: json,
  to: json,
  reason: v.string(),
});
export type Fitted = v.InferOutput<typeof FittedSchema>;

/** Schema of the resolved plan. `plan.lock.json` and recorded runs are read with it. */
export const PlanSchema = v.object({
  v: v.literal(1),
  name: v.string(),
  seed: v.string(),
  profile: v.picklist(PROFILES),
  deployer: v.string(),
  /** Set if the run skips the time in which all its processes sleep. */
  clock: v.optional(v.literal("fast")),
  /**
   * The kind of proofs that the plan requests. If absent, each executable runs unchanged. The report says which kind a
   * run used.
   */
  proofs: v.optional(v.picklist([...PROOFS, "dev if possible"])),
  nodeKind: v.string(),
  /**
   * Set when the scenario file defines the node kind. Such a kind can only be loaded from that file, and its nodes have
   * no blockchain.
   */
  customNodeKind: v.optional(v.literal(true)),
  /** The built checkout whose genesis tool and template define the chain. */
  nodeSource: v.optional(v.string()),
  /** A template for the deployment file. It replaces each checkout's own template. */
  nodeTemplate: v.optional(v.string()),
  /** The folder with a finished deployment file, and a file for each node. */
  nodeFiles: v.optional(v.string()),
  /** The environment variables that every node gets, beside those of its kind. */
  nodeEnv: v.optional(v.record(v.string(), v.string())),
  /** The programs that the scenario names. All are of the plan's node kind. */
  programs: v.optional(v.array(plannedProgram)),
  /**
   * How long the workloads run, scaled by the profile. For a scenario with steps, it is the limit on their total time.
   */
  durationMs: ms,
  /** Factor that the scenario's durations were multiplied by: 1, or slot length / 2 s with the profile `fast`. */
  timeScale: v.pipe(v.number(), v.gtValue(0)),
  consensus,
  /** The settings of `chainWith`. */
  chain: v.optional(ChainDefinitionSchema),
  topology: v.object({
    layout: v.picklist(LAYOUTS),
    nodes: v.pipe(v.array(plannedNode), v.minLength(1)),
    limits: v.optional(nodeLimits),
    /** How long a stopped node must stay down. Absent if it can start again at once. */
    restMs: v.optional(ms),
    /** Set if no node starts by itself. Steps choose the peers, so the layout is a full mesh of possible links. */
    startedBySteps: v.optional(v.literal(true)),
    /**
     * Set if the second node makes blocks with the first node's key and stake. The second node's own stake is then the
     * smallest possible.
     */
    sharedStake: v.optional(v.literal(true)),
  }),
  /** Wallets of the genesis. The total is split evenly; the first `total % count` wallets get one more. */
  wallets: v.object({
    count,
    totalFunds: count,
    /** Further wallets, for steps, with the value of each note in the chain's smallest units. */
    named: v.optional(
      v.array(v.object({ name: v.string(), notes: v.array(wholeFromOne), copyOf: v.optional(v.string()) })),
    ),
    /**
     * The values of the notes in the wallet from which each `logos` node pays its own fees. Absent if the nodes get the
     * default notes.
     */
    ofNodes: v.optional(v.array(wholeFromOne)),
  }),
  /** The erasure code for blobs, and which nodes hold each share. Null if the node kind decides this itself. */
  da: v.nullable(da),
  /** The programs that run beside the nodes. */
  services: v.optional(v.array(plannedService)),
  workloads: v.array(component),
  expectations: v.array(component),
  /** The bugs that the scenario lists with `knownBug`. A plan doesn't contain the known bugs of the node kind. */
  knownFaults: v.optional(v.array(KnownFaultSchema)),
  /** Set if known bugs fail the run like new ones. */
  failOnKnownFaults: v.optional(v.literal(true)),
  /** The known bugs that count as fixed, so that their return fails the run. */
  retiredFaults: v.optional(v.array(v.string())),
  /** The known bugs that are excused even in a build for which they aren't confirmed. */
  toleratedFaults: v.optional(v.array(v.string())),
  /** The capabilities that the faults of `allowFaults` need. */
  allowed: v.optional(v.array(v.picklist(CAPABILITIES))),
  /** The snapshot that the run starts from: its folder, the digest of its description, and its nodes' version. */
  snapshot: v.optional(
    v.object({
      path: v.string(),
      digest: v.string(),
      version: v.string(),
      proofs: v.optional(v.literal("dev")),
      /**
       * True if the run shifts the chain's start time when the snapshot is at least an epoch old, so that the nodes see
       * no long gap without blocks. Absent if the nodes cope with any gap.
       */
      skipsGap: v.optional(v.boolean()),
    }),
  ),
  /** Tasks that run before deployment, in order. */
  setup: v.optional(v.array(plannedTask)),
  observability: v.optional(observability),
  /** The pod settings. Present only if the backend runs nodes in pods. */
  kubernetes: v.optional(KubernetesSchema),
  /**
   * The values that the planner changed so that the scenario works with its nodes. The plan's other fields already have
   * the new values.
   */
  fitted: v.optional(v.array(FittedSchema)),
});

/** The resolved plan. Contains no addresses, times of day or keys, so it can be stored and compared. */
export type Plan = v.InferOutput<typeof PlanSchema>;
