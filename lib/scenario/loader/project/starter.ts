/** The files that `init` writes into a new project. */

import { DECLARATIONS_FOLDER } from "../declarations.ts";

export const STARTER_NAME = "first.scenario.ts";

export const STARTER = `import { scenario } from "nomos-run";

/**
 * Three validators make blocks while ten wallets together send one transaction per block and nodes are restarted. The
 * expectations are judged at the end; \`nomos-run plan ${STARTER_NAME}\` lists them.
 *
 * To simulate this scenario within seconds, run \`nomos-run ${STARTER_NAME} --backend sim\`.
 */
export default scenario("first")
  .topologyWith((t) => t.networkStar().validators(3))
  .wallets(10)
  .transactionsWith((txs) => txs.rate(1).users(10))
  .enableNodeControl()
  .chaosWith((chaos) => chaos.restart({ minDelay: "20s", maxDelay: "40s", targetCooldown: "30s" }))
  .expectConsensusLiveness()
  .withRunDuration("90s")
  .build();
`;

export const PROJECT = `import { defineConfig } from "nomos-run";

/** Defaults for \`nomos-run run\`. Flags and environment variables override them. */
export default defineConfig({
  tests: ".",
  // Choose a preset with --preset, or name one as defaultPreset.
  presets: {
    // The simulation runs embedded nodes in virtual time.
    sim: { backend: "sim" },
    // This finds logos-blockchain-node on the PATH. nodeBin names another file.
    real: { nodeKind: "logos", profile: "fast", jobs: "auto" },
    cluster: { backend: "k8s", retries: 1 },
  },
});
`;

/**
 * Compiler options for scenario files: they are modules, run without a build, and find the types of `nomos-run` and
 * Node beside them. `check` uses these options if there is no tsconfig.json.
 */
export const COMPILER_OPTIONS = {
  target: "ES2024",
  lib: ["ES2024", "ESNext.Disposable"],
  module: "ESNext",
  moduleResolution: "Bundler",
  moduleDetection: "force",
  strict: true,
  noEmit: true,
  skipLibCheck: true,
  allowImportingTsExtensions: true,
  resolveJsonModule: true,
  typeRoots: [`./${DECLARATIONS_FOLDER}/@types`],
  types: ["node"],
  paths: {
    "nomos-run": [`./${DECLARATIONS_FOLDER}/nomos-run/lib/index.d.ts`],
    zx: [`./${DECLARATIONS_FOLDER}/zx/build/index.d.ts`],
  },
};

export const TSCONFIG = `${JSON.stringify({ compilerOptions: COMPILER_OPTIONS, include: ["**/*.ts"] }, null, 2)}\n`;

/** Deno has its own types for Node and for itself, so `deno check` needs only the paths. */
export const DENO_JSON = `${JSON.stringify({ compilerOptions: { paths: COMPILER_OPTIONS.paths } }, null, 2)}\n`;
