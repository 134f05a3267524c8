/**
 * The layers of `lib` in order, and the packages that each may import. A layer imports only from itself and from
 * earlier layers.
 */
export interface Layer {
  readonly name: string;
  /** Its content, for `CONTRIBUTING.md`. */
  readonly content: string;
  readonly packages?: readonly string[];
  /** The only `node:` modules that the layer may import, since it does no I/O. */
  readonly pure?: readonly string[];
}

export const LAYERS: readonly Layer[] = [
  {
    name: "core",
    content: "time, errors, random numbers, statistics, JSON",
    packages: ["@noble/hashes", "canonicalize", "pure-rand"],
    pure: [],
  },
  {
    name: "chain",
    content: "the embedded chain: transactions, blocks, lottery, wallets, blobs",
    packages: ["@noble/curves", "@noble/hashes", "hash-wasm", "immutable", "valibot"],
    pure: ["node:crypto"],
  },
  {
    name: "model",
    content: "types that other layers share: plan, events, cluster, and the kinds of parts",
    packages: ["valibot"],
    pure: [],
  },
  {
    name: "evidence",
    content: "what recorded events say about blocks, transactions and faults",
    packages: ["hdr-histogram-js", "valibot"],
    pure: [],
  },
  { name: "telemetry", content: "the formats of metrics: Prometheus and OTLP", packages: ["protobufjs"], pure: [] },
  {
    name: "plan",
    content: "resolves a plan from scenario, flags and variables, and checks it",
    packages: ["fastest-levenshtein", "valibot"],
    pure: ["node:url"],
  },
  { name: "traffic", content: "the workloads that send transactions and blobs", packages: ["valibot"], pure: [] },
  {
    name: "faults",
    content: "the workload `chaos` and its kinds of fault",
    packages: ["valibot"],
    pure: [],
  },
  {
    name: "expectations",
    content: "the checks of a run, with a file for each",
    packages: ["immutable", "tinybench", "valibot"],
    pure: [],
  },
  { name: "diagnosis", content: "the history of a run, and the causes of its figures", pure: [] },
  {
    name: "steps",
    content: "steps: their waits, nodes, wallets and faults",
    packages: ["valibot"],
    pure: ["node:async_hooks", "node:util"],
  },
  {
    name: "suite",
    content: "tests in a suite: their selection, conditions and expected results",
    packages: ["@cucumber/tag-expressions", "semver"],
    pure: [],
  },
  { name: "scenario", content: "the builder that scenario files call", packages: ["semver", "valibot"], pure: [] },
  {
    name: "gherkin",
    content: "turns feature files into plans, and has their phrases",
    packages: [
      "@cucumber/cucumber-expressions",
      "@cucumber/gherkin",
      "@cucumber/messages",
      "fastest-levenshtein",
      "yaml",
    ],
    pure: ["node:util"],
  },
  {
    name: "host",
    content: "this machine: processes and their guardian, files, run folders",
    packages: ["tar", "valibot", "zx"],
  },
  { name: "loader", content: "finds, compiles and loads scenario files", packages: ["get-tsconfig"] },
  { name: "docker", content: "the Docker Engine: containers, images, logs", packages: ["dockerode", "tar"] },
  {
    name: "kubernetes",
    content: "a cluster's API, registries of images, and the supervisor in each pod",
    packages: ["@kubernetes/client-node", "tar", "valibot", "yaml"],
  },
  {
    name: "devnet",
    content: "the embedded node: a pure state machine, and the I/O around it",
    packages: ["valibot", "immutable"],
  },
  { name: "nodes", content: "configuration and HTTP client of nodes", packages: ["undici", "valibot", "yaml"] },
  {
    name: "deployers",
    content: "the backends: processes, containers, pods, simulation, attached nodes",
    packages: ["@kubernetes/client-node", "yaml"],
  },
  { name: "tasks", content: "the tasks that `setup` and `nomos-run task` run", packages: ["valibot", "yaml"] },
  { name: "run", content: "the stages of a run, the recording of its events, the library", packages: ["valibot"] },
  {
    name: "report",
    content: "the reporters, the report's page, and the text of errors",
    packages: [
      "@opentelemetry/api",
      "@opentelemetry/exporter-trace-otlp-grpc",
      "@opentelemetry/exporter-trace-otlp-proto",
      "@opentelemetry/resources",
      "@opentelemetry/sdk-trace",
      "valibot",
      "prom-client",
      "uplot",
    ],
  },
  { name: "recorded", content: "finds, reads and deletes stored runs", packages: ["valibot"] },
  {
    name: "batch",
    content: "the runs of one command: their order, shards, baselines and records",
    packages: ["valibot"],
  },
  { name: "search", content: "draws, shrinks and prints scenarios", packages: ["valibot"], pure: [] },
  { name: "explore", content: "the loop of a search: its workers, findings and memory", packages: ["valibot"] },
  { name: "selftest", content: "the cases of `selftest`", pure: [] },
  { name: "cli", content: "the commands", packages: ["cac", "consola", "valibot"] },
];
