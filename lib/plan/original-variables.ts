/**
 * What became of a variable of the Rust framework that this program doesn't read. `replaced`: something else does its
 * job, so setting it is harmless. `refused`: it would change the network under test, so ignoring it could mislead.
 * `dropped`: the feature that it controlled no longer exists.
 */
type Fate = "replaced" | "refused" | "dropped";

/** A variable of the Rust framework that this program doesn't read. */
export interface OriginalVariable {
  readonly name: string;
  readonly fate: Fate;
  /** One sentence with the replacement, or the reason why there is none. */
  readonly advice: string;
}

const NODE_DURATION = "Real nodes get fixed durations; change one with nodeConfigPatch(i, { ... }).";
const NO_CFGSYNC = "Nodes get their configuration before they start; there is no configuration server.";
const NO_READER = "The Rust framework didn't read it either.";

function all(fate: Fate, advice: string, names: string): OriginalVariable[] {
  return names.split(" ").map((name) => ({ name, fate, advice }));
}

/** All variables of the Rust framework's programs and scripts, except those that this program reads. */
export const ORIGINAL_VARIABLES: readonly OriginalVariable[] = [
  // Variables for logs and tracing.
  ...all("replaced", "The run folder always contains the logs of all nodes.", "NOMOS_TESTS_KEEP_LOGS NOMOS_LOG_DIR"),
  ...all(
    "replaced",
    'Use NOMOS_LOG_LEVEL for real nodes, and nodeConfigPatch(i, { logLevel: "DEBUG" }) for embedded ones.',
    "RUST_LOG",
  ),
  ...all(
    "dropped",
    "The run folder always has the logs of all nodes, and events.ndjson has every event.",
    "NOMOS_TESTS_TRACING",
  ),
  // Variables for the network.
  ...all(
    "dropped",
    "Timeouts are generous and only catch hangs, so they need no tuning.",
    "SLOW_TEST_ENV COMPOSE_RUNNER_HTTP_TIMEOUT_SECS",
  ),
  ...all("refused", "Nodes reach each other at fixed addresses, without address translation.", "NOMOS_USE_AUTONAT"),
  ...all(
    "refused",
    NODE_DURATION,
    "NOMOS_DISPERSAL_TIMEOUT_SECS NOMOS_RETRY_COOLDOWN_SECS NOMOS_GRACE_PERIOD_SECS NOMOS_PRUNE_DURATION_SECS NOMOS_PRUNE_INTERVAL_SECS NOMOS_SHARE_DURATION_SECS NOMOS_COMMITMENTS_WAIT_SECS",
  ),
  ...all("dropped", "No node read it; all nodes count slots by the machine's clock.", "NOMOS_TIME_BACKEND"),
  ...all("replaced", "Use NOMOS_DEMO_VALIDATORS and NOMOS_DEMO_EXECUTORS.", "NOMOS_DEMO_NODES"),
  // Variables for real nodes.
  ...all("replaced", "Use NOMOS_KZGRS_PARAMS_PATH.", "NOMOS_KZG_CONTAINER_PATH"),
  ...all("replaced", "Images from the task build-image set the path themselves.", "NOMOS_KZG_IN_IMAGE_PARAMS_PATH"),
  // Variables for containers.
  ...all(
    "dropped",
    "Nodes in containers need no name for their host.",
    "COMPOSE_RUNNER_HOST_GATEWAY DOCKER_HOST_GATEWAY",
  ),
  ...all("replaced", "Use TESTNET_RUNNER_PRESERVE or --keep.", "COMPOSE_RUNNER_PRESERVE"),
  ...all("dropped", "The runner reaches pods through the API server, not at node ports.", "K8S_RUNNER_NODE_HOST"),
  ...all(
    "replaced",
    "Kubernetes sets this variable in pods, where nomos-run uses the pod's service account if it has no kubeconfig.",
    "KUBERNETES_SERVICE_HOST",
  ),
  ...all(
    "replaced",
    "Use K8S_RUNNER_DEPLOYMENT_TIMEOUT_SECS.",
    "K8S_RUNNER_HTTP_TIMEOUT_SECS K8S_RUNNER_HTTP_PROBE_TIMEOUT_SECS",
  ),
  ...all("dropped", "Pods are watched, not polled.", "K8S_RUNNER_HTTP_POLL_INTERVAL_SECS"),
  ...all(
    "dropped",
    NO_CFGSYNC,
    "NOMOS_CFGSYNC_PORT CFG_FILE_PATH CFG_SERVER_ADDR CFG_HOST_IP CFG_HOST_KIND CFG_HOST_IDENTIFIER CFG_NETWORK_PORT CFG_DA_PORT CFG_BLEND_PORT CFG_API_PORT CFG_TESTING_HTTP_PORT",
  ),
  // Variables for builds.
  ...all("dropped", "There is no Cargo workspace.", "CARGO_WORKSPACE_DIR"),
  ...all("dropped", "Each node's configuration in the run folder contains the genesis.", "PRINT_GENESIS"),
  ...all("replaced", "An image is built only when its contents have changed.", "NOMOS_SKIP_IMAGE_BUILD"),
  ...all("replaced", "Use nomos-run task build-image --force.", "NOMOS_FORCE_IMAGE_BUILD"),
  ...all("replaced", "Use the options `tag` and `base` of the task `build-image`.", "IMAGE_TAG BASE_IMAGE_TAG"),
  ...all("replaced", "Use the option `circuits` of the task `build-image`.", "CIRCUITS_OVERRIDE"),
  ...all(
    "replaced",
    "Use NOMOS_TESTNET_IMAGE, NOMOS_RUN_IMAGE or NOMOS_RUN_REGISTRY.",
    "NOMOS_IMAGE_SELECTION ECR_IMAGE ECR_REGISTRY ECR_REPO TAG AWS_ACCOUNT_ID AWS_REGION ECR_IMAGE_REPO LOCAL_IMAGE",
  ),
  ...all("replaced", "Use the task's option: nomos-run task setup-circuits version=v0.3.1.", "VERSION"),
  ...all("replaced", "The task setup-circuits sends the token only to GitHub.", "GITHUB_TOKEN"),
  ...all("replaced", "Tasks never prompt for input.", "NOMOS_CIRCUITS_NONINTERACTIVE"),
  ...all(
    "replaced",
    "Use the options platform, archive and dir of the task setup-circuits.",
    "CIRCUITS_PLATFORM COMPOSE_CIRCUITS_PLATFORM NOMOS_CIRCUITS_HOST_DIR_REL NOMOS_CIRCUITS_LINUX_DIR_REL STACK_DIR HOST_DIR LINUX_STAGE_DIR",
  ),
  ...all(
    "dropped",
    "The task build-bundle builds an unpatched checkout on this machine, for this machine.",
    "NOMOS_BUNDLE_VERSION NOMOS_BUNDLE_DOCKER_PLATFORM NOMOS_BIN_PLATFORM BUNDLE_IN_CONTAINER NOMOS_NODE_APPLY_PATCHES NOMOS_NODE_PATCH_DIR NOMOS_NODE_PATCH_LEVEL PYTHON_BIN",
  ),
  ...all(
    "dropped",
    "Provers are used as released, not rebuilt.",
    "NOMOS_CIRCUITS_REBUILD_RAPIDSNARK RAPIDSNARK_REPO RAPIDSNARK_REF RAPIDSNARK_FORCE_REBUILD RAPIDSNARK_USE_ASM RAPIDSNARK_BUILD_GMP RAPIDSNARK_GMP_TARGET RAPIDSNARK_PACKAGE_DIR RAPIDSNARK_C_FLAGS RAPIDSNARK_CXX_FLAGS",
  ),
  ...all(
    "dropped",
    NO_READER,
    "COMPOSE_NODE_PAIRS LOCAL_DEMO_VALIDATORS LOCAL_DEMO_EXECUTORS LOCAL_DEMO_RUN_SECS K8S_RUNNER_PROMETHEUS_HTTP_TIMEOUT_SECS K8S_RUNNER_PROMETHEUS_HTTP_PROBE_TIMEOUT_SECS NOMOS_STATE_DIR",
  ),
];

/** Returns the variable's name since the node was renamed in 2026; undefined if its name didn't change. */
export function twinOf(name: string): string | undefined {
  // NOMOS_NODE_BIN has no alias, because the renamed binary is a different program with different configuration files.
  if (name === "NOMOS_NODE_BIN") return undefined;
  return name.startsWith("NOMOS_") ? name.replace("NOMOS_", "LOGOS_BLOCKCHAIN_") : undefined;
}
