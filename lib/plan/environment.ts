import { withoutUrlPasswords } from "../core/redaction.ts";
import { PROFILES } from "../model/plan.ts";
import { ORIGINAL_VARIABLES, twinOf } from "./original-variables.ts";
import type { Problem } from "./problem.ts";
import { shown as quoted } from "./shown.ts";
import { RefusedPlan } from "./written.ts";

interface Definition<Value = unknown> {
  readonly name: string;
  /** The variable's name in earlier versions. It still works, but appears only in the reference documentation. */
  readonly formerName?: string;
  /** The description that `nomos-run env` prints. */
  readonly meaning: string;
  /** Describes a valid value. It completes the sentence "It must be ...". */
  readonly form: string;
  /** True if `0` is an ordinary value. Otherwise it means off, just like an empty string or `false`. */
  readonly zeroCounts?: boolean;
  /** True if the value is a path on this machine. */
  readonly isPath?: boolean;
  /** Returns the value, or undefined if the text is malformed. */
  parse(text: string): Value | undefined;
}

/** Defines a variable that is used as is, without parsing. */
function text(name: string, form: string, meaning: string): Definition<string> {
  return { name, meaning, form, parse: (value) => value };
}

function path(name: string, meaning: string): Definition<string> {
  return { ...text(name, "a path", meaning), isPath: true };
}

function nodeCount(name: string, meaning: string): Definition<number> {
  const parse = (value: string) => (DECIMAL.test(value) ? whole(Number(value)) : undefined);
  return { name, meaning, form: "a whole number of at least 0", zeroCounts: true, parse };
}

function toggle(name: string, meaning: string): Definition<boolean> {
  return { name, meaning, form: "anything; empty, 0 and false mean off", parse: () => true };
}

function url(name: string, meaning: string): Definition<string> {
  return { name, meaning, form: "an http or https URL", parse: httpUrl };
}

/** All supported environment variables. They override the scenario file, and flags override them. */
const VARIABLES = {
  slotMs: {
    name: "CONSENSUS_SLOT_TIME",
    meaning: "slot length in seconds (default: 2)",
    form: "a number of seconds above 0, down to milliseconds, such as 2 or 0.25",
    parse: (text: string) => positive(text, (seconds) => wholeMs(seconds * 1_000)),
  },
  f: {
    name: "CONSENSUS_ACTIVE_SLOT_COEFF",
    meaning: "active slot coefficient f (default: 0.9)",
    form: "a number above 0 and at most 1",
    parse: (text: string) => positive(text, (f) => (f <= 1 ? f : undefined)),
  },
  k: {
    name: "CONSENSUS_SECURITY_PARAM",
    meaning: "security parameter k: blocks until finality (default: 10)",
    form: "a whole number of at least 1",
    parse: (text: string) => positive(text, whole),
  },
  demoValidators: nodeCount("NOMOS_DEMO_VALIDATORS", "number of validators in the demo (default: 1)"),
  demoExecutors: nodeCount("NOMOS_DEMO_EXECUTORS", "number of executors in the demo (default: 1)"),
  demoRunMs: {
    name: "NOMOS_DEMO_RUN_SECS",
    meaning: "duration of the demo in seconds (default: 60)",
    form: "a number of seconds above 0",
    parse: (text: string) => positive(text, (seconds) => seconds * 1_000),
  },
  seed: {
    ...text("NOMOS_RUN_SEED", "text", "seed for everything random in a run (default: random)"),
    zeroCounts: true,
  },
  profile: {
    name: "NOMOS_RUN_PROFILE",
    meaning: "the chain's speed; the profile fast has 250 ms slots and finality after 40 blocks",
    form: "default or fast",
    parse: (text: string) => PROFILES.find((profile) => profile === text),
  },
  deployer: {
    ...text("NOMOS_RUN_BACKEND", "the name of a backend", "backend to run nodes on (default: local)"),
    formerName: "NOMOS_RUN_DEPLOYER",
  },
  out: path("NOMOS_RUN_OUT", "folder in which run folders are created (default: .nomos-run)"),
  unguided: toggle(
    "NOMOS_RUN_UNGUIDED",
    "makes explore choose its trials without using the results of earlier ones (default: off)",
  ),
  memoryMiB: {
    name: "NOMOS_RUN_MEMORY_MIB",
    meaning:
      "memory in MiB that a run may be predicted to need before it is refused (default: what the machine can give)",
    form: "a whole number of at least 1",
    parse: (text: string) => positive(text, whole),
  },
  keep: toggle("TESTNET_RUNNER_PRESERVE", "keep the nodes up after the run, like --keep (default: off)"),
  printEndpoints: toggle(
    "TESTNET_PRINT_ENDPOINTS",
    "print the URLs of Prometheus, Grafana and each node's profiler (default: off)",
  ),
  metricsQueryUrl: url("NOMOS_METRICS_QUERY_URL", "base URL of a Prometheus query API (default: none)"),
  metricsOtlpIngestUrl: url(
    "NOMOS_METRICS_OTLP_INGEST_URL",
    "URL to which real nodes push OTLP metrics; recorded in the plan (default: none)",
  ),
  logLevel: text("NOMOS_LOG_LEVEL", "error, warn, info, debug or trace", "log level of real nodes (default: info)"),
  logFilter: text(
    "NOMOS_LOG_FILTER",
    "a list such as libp2p=warn,cryptarchia=debug",
    "log targets and their levels for real nodes; other targets aren't logged (default: the node's default)",
  ),
  tracesUrl: text(
    "NOMOS_OTLP_ENDPOINT",
    "an http or https URL",
    "URL to which this program and real nodes push traces (default: none)",
  ),
  metricsUrl: text(
    "NOMOS_OTLP_METRICS_ENDPOINT",
    "an http or https URL",
    "URL to which real nodes push metrics over HTTP (default: the plan's URL, or this program)",
  ),
  plainMetricNames: toggle(
    "NOMOS_METRICS_PLAIN_NAMES",
    "real nodes push metrics to your server under their names alone, without the run's id (default: off)",
  ),
  metricsInterval: text(
    "OTEL_METRIC_EXPORT_INTERVAL",
    "a whole number of milliseconds",
    "interval at which real nodes push metrics (default: 5000)",
  ),
  grafanaUrl: url("NOMOS_GRAFANA_URL", "URL of Grafana, shown by plan (default: none)"),
  circuitsVersion: text(
    "NOMOS_CIRCUITS_VERSION",
    "a version",
    "release of the circuits for the task setup-circuits (default: v0.3.1)",
  ),
  circuitsFolder: path(
    "NOMOS_CIRCUITS",
    "folder of the proving circuits, for nomos nodes and the tasks setup-circuits and build-image (default: ~/.nomos-circuits, but build-image uses the bundle's circuits)",
  ),
  circuitsPlatform: text(
    "NOMOS_CIRCUITS_PLATFORM",
    "a platform such as linux-x86_64",
    "platform of the circuits (default: this machine's)",
  ),
  nodeBinary: path(
    "LOGOS_BLOCKCHAIN_NODE_BIN",
    "logos-blockchain-node to run instead of the embedded node (default: none)",
  ),
  nodeImage: text(
    "LOGOS_BLOCKCHAIN_NODE_IMAGE",
    "the name of an image",
    "image with /usr/bin/logos-blockchain-node, for nodes in containers (default: made from this machine's program)",
  ),
  nodeVersion: text(
    "LOGOS_BLOCKCHAIN_NODE_VERSION",
    "a release such as 0.3.1",
    "release whose configuration format a logos-blockchain-node gets (default: the version it reports)",
  ),
  // The cheap development proofs can be forged by anyone, so only an explicit true value turns them on.
  devProofs: {
    name: "POL_PROOF_DEV_MODE",
    meaning: "like --proofs dev, but a build that can't have dev proofs only gets a warning (default: off)",
    form: "true, 1, yes or on; anything else means off",
    parse: isYes,
  },
  validatorBinary: path("NOMOS_NODE_BIN", "nomos-node to run instead of the embedded node (default: none)"),
  executorBinary: path(
    "NOMOS_EXECUTOR_BIN",
    "nomos-executor for executors (default: beside nomos-node, or from the PATH)",
  ),
  nodeRevision: text(
    "NOMOS_NODE_REV",
    "a revision",
    "git revision of the node for the task setup-circuits; if you set it, bundles must have the same revision (default: the revision that the Rust framework uses)",
  ),
  nodeCheckout: path("NOMOS_NODE_PATH", "node checkout for the task build-bundle (default: none)"),
  binariesTar: path(
    "NOMOS_BINARIES_TAR",
    "bundle with real nodes, for --node-kind nomos and the tasks build-bundle and build-image (default: none)",
  ),
  extraFeatures: text(
    "NOMOS_EXTRA_FEATURES",
    "names separated by commas",
    "Cargo features that the task build-bundle enables in addition to the feature testing (default: none)",
  ),
  rustToolchain: text(
    "BUNDLE_RUSTUP_TOOLCHAIN",
    "a toolchain",
    "rustup toolchain for the task build-bundle (default: rustup's choice)",
  ),
  testnetImage: text(
    "NOMOS_TESTNET_IMAGE",
    "the name of an image",
    "image that nomos nodes run in, and that the task build-image builds. Without this variable, runs build an image from local binaries, and build-image uses the name logos-blockchain-testing:local",
  ),
  kzgFile: path(
    "NOMOS_KZGRS_PARAMS_PATH",
    "file with KZG parameters, or its folder, for nomos nodes and the task build-image (default: the file that comes with the circuits)",
  ),
  sdpTriggerDelayMs: {
    name: "NOMOS_SDP_TRIGGER_DELAY_SECS",
    meaning: "seconds that nomos nodes wait before they sample a new blob",
    form: "a whole number of seconds of at least 0",
    zeroCounts: true,
    parse: (text: string) => (/^\d+$/.test(text) ? whole(Number(text) * 1_000) : undefined),
  },
  composeHost: {
    name: "COMPOSE_RUNNER_HOST",
    meaning:
      "host at which to reach the containers' ports, which then listen on all addresses of the engine's machine (default: loopback only)",
    form: "an address or a host name",
    parse: (text: string) => (/^[\w.:-]+$/.test(text) ? text : undefined),
  },
  context: text(
    "NOMOS_RUN_CONTEXT",
    "the name of a context",
    "Kubernetes context (default: the kubeconfig's current one)",
  ),
  deniedContexts: text(
    "NOMOS_RUN_DENY_CONTEXTS",
    "names separated by commas; * matches any text",
    "Kubernetes contexts that are never used (default: none)",
  ),
  namespace: text(
    "K8S_RUNNER_NAMESPACE",
    "the name of a namespace",
    "existing namespace to run in, which is never deleted (default: a new one for each run)",
  ),
  release: text(
    "K8S_RUNNER_RELEASE",
    "a name of at most 36 characters",
    "name of the Helm release, and prefix of its objects (default: nomos-run-RUN)",
  ),
  image: text(
    "NOMOS_RUN_IMAGE",
    "the name of an image",
    "nomos-run image for pods (default: the one loaded by the task load-image)",
  ),
  registry: text(
    "NOMOS_RUN_REGISTRY",
    "a registry with an optional path",
    "registry that runs push their images to, and pods pull from (default: none)",
  ),
  pullPolicy: text(
    "NOMOS_TESTNET_IMAGE_PULL_POLICY",
    "Always, IfNotPresent or Never",
    "pull policy of pods (default: Never for loaded images, else IfNotPresent)",
  ),
  podTimeout: text(
    "K8S_RUNNER_DEPLOYMENT_TIMEOUT_SECS",
    "a number of seconds above 0",
    "timeout for a pod to start (default: 180)",
  ),
  keepPods: toggle("K8S_RUNNER_PRESERVE", "like --keep, but only for runs on Kubernetes (default: off)"),
  logRequests: toggle(
    "K8S_RUNNER_DEBUG",
    "list all requests to the cluster in kubernetes.log in the run folder (default: off)",
  ),
  kzgMode: text(
    "NOMOS_KZG_MODE",
    "inImage or hostPath",
    "where nomos nodes in pods find the KZG parameters (default: inImage)",
  ),
  kzgFolder: text(
    "NOMOS_KZG_DIR_REL",
    "a path",
    "with NOMOS_KZG_MODE=hostPath, the folder of the KZG parameters on the cluster's machines (default: none)",
  ),
  kzgName: text(
    "NOMOS_KZG_FILE",
    "a file name",
    "with NOMOS_KZG_MODE=hostPath, the file name of the KZG parameters (default: kzgrs_test_params)",
  ),
} as const satisfies Readonly<Record<string, Definition>>;

type EnvironmentKey = keyof typeof VARIABLES;
/** Settings from environment variables. Names that end in `Ms` are in milliseconds. */
type EnvironmentValues = {
  readonly [Key in EnvironmentKey]: NonNullable<ReturnType<(typeof VARIABLES)[Key]["parse"]>>;
};

/** The settings that were read from environment variables, and which variable set each one. */
export interface Environment {
  readonly values: Partial<EnvironmentValues>;
  /** The name of the variable, or of its alias, that set each value. */
  readonly from: Readonly<Partial<Record<EnvironmentKey, string>>>;
}

export const NO_ENVIRONMENT: Environment = { values: {}, from: {} };

/** An environment variable that affects planning or tasks. */
export interface Variable extends Definition {
  readonly key: EnvironmentKey;
  /**
   * The variable's names, main one first. The node was renamed in 2026, so `LOGOS_BLOCKCHAIN_X` and `NOMOS_X` are
   * aliases.
   */
  readonly names: readonly string[];
}

export const ENVIRONMENT: readonly Variable[] = Object.entries<Definition>(VARIABLES).map(([key, definition]) => ({
  ...definition,
  key: key as EnvironmentKey,
  names: [definition.name, definition.formerName].flatMap((name) => (name ? [name, twinOf(name) ?? []].flat() : [])),
}));

/**
 * Reads the environment variables.
 * @throws RefusedPlan with a problem for each that is malformed or differs under two of its names.
 */
export function readEnvironment(env: Readonly<Record<string, string | undefined>>): Environment {
  const values: Partial<Record<EnvironmentKey, unknown>> = {};
  const from: Partial<Record<EnvironmentKey, string>> = {};
  const problems: Problem[] = [];
  for (const entry of ENVIRONMENT) {
    const found = valueInForce(entry, env);
    if (found === null) continue;
    if ("problem" in found) {
      problems.push(found.problem);
      continue;
    }
    values[entry.key] = found.value;
    from[entry.key] = found.from;
  }
  for (const { name, fate, advice } of ORIGINAL_VARIABLES) {
    if (fate !== "refused") continue;
    for (const given of [name, twinOf(name)]) {
      if (given === undefined || !isOn(env[given])) continue;
      const message = `${given} is ${shown(env[given])}, but has no effect here`;
      problems.push({ code: "NR-PLAN-ENVIRONMENT", at: given, message, hint: `${advice} Unset the variable.` });
    }
  }
  if (problems.length > 0) throw new RefusedPlan("the environment", problems);
  return { values: values as Partial<EnvironmentValues>, from };
}

/** Returns the names of the settings that differ between two environments. */
export function changedSettings(
  before: Readonly<Record<string, string | undefined>>,
  after: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const refused = ORIGINAL_VARIABLES.filter(({ fate }) => fate === "refused").map(({ name }) => ({
    names: [name, twinOf(name) ?? name],
    zeroCounts: false,
  }));
  const changed = [...ENVIRONMENT, ...refused].flatMap(({ names, zeroCounts }) =>
    names.filter((name) => before[name] !== after[name] && [before, after].some((env) => isOn(env[name], zeroCounts))),
  );
  return [...new Set(changed)];
}

/** Reads a variable under any of its names. Returns null if none is set. `from` is the name that was set. */
export function valueInForce(
  entry: Variable,
  env: Readonly<Record<string, string | undefined>>,
): null | { readonly from: string; readonly value: unknown } | { readonly from: string; readonly problem: Problem } {
  const [first, ...others] = entry.names.filter((name) => isOn(env[name], entry.zeroCounts));
  if (first === undefined) return null;
  const second = others.find((name) => env[name] !== env[first]);
  const refuse = (message: string, hint: string) => ({
    from: first,
    problem: { code: "NR-PLAN-ENVIRONMENT" as const, at: first, message, hint },
  });
  if (second !== undefined) {
    const message = `${first} is ${shown(env[first])}, but ${second}, which means the same, is ${shown(env[second])}`;
    return refuse(message, "Unset one of them.");
  }
  const value = entry.parse((env[first] as string).trim());
  if (value !== undefined) return { from: first, value };
  if (shown(env[first]) !== quoted(env[first])) {
    return refuse(`${first} contains a password, but plans are printed and recorded`, "Remove it from the URL.");
  }
  return refuse(`${first} is ${shown(env[first])}`, `It must be ${entry.form}; unset it for the default.`);
}

export function isYes(text: string): boolean {
  return /^(true|1|yes|on)$/i.test(text);
}

/** Returns false for an empty text, for `false` and, unless `zeroCounts`, for `0`. */
export function isOn(text: string | undefined, zeroCounts = false): boolean {
  const trimmed = text?.trim() ?? "";
  return trimmed !== "" && trimmed !== "false" && (zeroCounts || trimmed !== "0");
}

/** Formats a variable's text for a message, without passwords. */
function shown(text: string | undefined): string {
  return quoted(text === undefined ? text : withoutUrlPasswords(text));
}

/* Parsers for environment variables. They return undefined if the text is malformed. */

const DECIMAL = /^\d+(\.\d+)?$/;

/** Parses a number above 0 and passes it to `use`. */
function positive(text: string, use: (value: number) => number | undefined): number | undefined {
  const value = DECIMAL.test(text) ? Number(text) : 0;
  return value > 0 && Number.isFinite(value) ? use(value) : undefined;
}

function whole(value: number): number | undefined {
  return Number.isSafeInteger(value) ? value : undefined;
}

/**
 * Rounds away floating-point error (0.3 s is 300.00000000000006 ms). Returns undefined if the value really is
 * fractional.
 */
function wholeMs(ms: number): number | undefined {
  const rounded = Math.round(ms);
  return rounded >= 1 && Math.abs(ms - rounded) < 1e-6 ? rounded : undefined;
}

/** Accepts only http and https URLs without credentials, because these URLs are printed and recorded. */
export function httpUrl(text: string): string | undefined {
  const { protocol = "" } = URL.parse(text) ?? {};
  return /^https?:$/.test(protocol) && withoutUrlPasswords(text) === text ? text : undefined;
}
