/**
 * The layers of `lib` in order, and the packages that each may import. A layer imports only from itself and from
 * earlier layers.
 */
export interface Layer {
  readonly name: string;
  /** Describes what the layer contains, for `CONTRIBUTING.md`. */
  readonly content: string;
  readonly packages?: readonly string[];
  /** The only `node:` modules that the layer may import, since it does no I/O. */
  readonly pure?: readonly string[];
  /** The folders of a pure layer that do I/O. The rest of the layer must not import them. */
  readonly except?: readonly string[];
}

export const LAYERS: readonly Layer[] = [
  {
    name: "core",
    content: "time, errors, random numbers, statistics, JSON",
    packages: ["@noble/hashes", "canonicalize", "pure-rand", "tinyqueue"],
    pure: [],
  },
  {
    name: "model",
    content: "shared types, the chain's data, events, and the `evidence` that follows from events",
    packages: ["@noble/curves", "@noble/hashes", "hash-wasm", "hdr-histogram-js", "immutable", "protobufjs", "valibot"],
    pure: ["node:crypto"],
  },
  {
    name: "plan",
    content: "resolves a plan and its `topology` from scenario, flags and variables, and checks it",
    packages: ["fastest-levenshtein", "valibot"],
    pure: ["node:url"],
  },
  {
    name: "host",
    content: "this machine: processes, files, run folders, relays, and the client of the Docker Engine",
    packages: ["dockerode", "tar", "valibot", "yauzl", "zx"],
  },
  {
    name: "workloads",
    content: "drives a network with `traffic`, `faults`, `steps` and the calls of `control`",
    packages: ["valibot"],
    pure: ["node:async_hooks", "node:util"],
  },
  {
    name: "expectations",
    content: "the checks of a run, with a file for each, and the `diagnosis` of a failure",
    packages: ["immutable", "tinybench", "valibot"],
    pure: [],
  },
  {
    name: "nodes",
    content: "the files and clients of real nodes, and the `embedded` node",
    packages: ["immutable", "protobufjs", "undici", "valibot", "yaml"],
  },
  {
    name: "scenario",
    content: "the `builder` that scenario files call, feature files, the selection of tests, and the `loader`",
    packages: [
      "@cucumber/cucumber-expressions",
      "@cucumber/gherkin",
      "@cucumber/messages",
      "@cucumber/tag-expressions",
      "fastest-levenshtein",
      "get-tsconfig",
      "semver",
      "valibot",
      "yaml",
    ],
    pure: ["node:util"],
    except: ["loader"],
  },
  {
    name: "deployers",
    content: "the backends: processes, containers, pods, simulation, attached nodes",
    packages: ["@kubernetes/client-node", "tar", "valibot", "yaml"],
  },
  { name: "tasks", content: "the tasks that `setup` and `nomos-run task` run", packages: ["valibot", "yaml"] },
  { name: "runner", content: "the stages of a run, the recording of its events, the library", packages: ["valibot"] },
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
  {
    name: "suites",
    content: "many runs: their order, shards and baselines, and the `recorded` ones",
    packages: ["valibot"],
  },
  {
    name: "search",
    content: "generates scenarios, triages and shrinks their failures, and compares builds",
    packages: ["valibot"],
    pure: [],
    except: ["compare", "explore", "page", "runs", "store", "workers"],
  },
  {
    name: "cli",
    content: "the commands",
    packages: ["cac", "consola", "fastest-levenshtein", "minisearch", "stemmer", "valibot"],
  },
];
