import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build, transform } from "esbuild";
import { textOf } from "./files.mjs";
import { assetFiles } from "./inputs.mjs";
import { lazyParts, UNPLANNED, unusedImports } from "./lazy-parts.mjs";
import { loadOf, partsOf } from "./loads.mjs";
import { LAZY } from "./parts.mjs";
import { leftOut, onlyMembers, wholeParts } from "./plugins.mjs";
import { pageScript } from "./report-page.mjs";

/**
 * The bundles that must each be a single file. The embedded node changes V8's flags after loading, and V8 would then
 * reject the compiled code of any further bundle. A worker thread starts from one source text and can't load more.
 * `--version` needs only a small part of the CLI's code.
 */
const WHOLE = {
  node: "lib/nodes/embedded/io/main.ts",
  guardian: "lib/runner/guardian/main.ts",
  supervisor: "lib/deployers/kubernetes/supervisor/main.ts",
  signer: "lib/host/sign-ahead/worker.ts",
  version: "lib/cli/version.ts",
};

/** Module in which the command line starts. */
const COMMAND_LINE = "lib/cli/main.ts";
const PLAN = "lib/cli/commands/plan.ts";

/**
 * Three bundles that combine hundreds of smaller ones: those needed to start the command line, those that planning needs
 * in addition, and those that planning imports but only a run uses. Modules in one bundle use each other's exports
 * directly, which is faster.
 */
const TOGETHER = { "start.js": COMMAND_LINE, "plan.js": PLAN, "run.js": `${UNPLANNED}:${UNPLANNED}` };

/**
 * The packages that the command line imports statically but loads only on first use, keyed by the name of their bundle.
 * They take long to load and `plan` doesn't need them.
 */
const LAZY_PACKAGES = {
  undici: "undici",
  histogram: "hdr-histogram-js",
  immutable: "immutable",
  zx: "zx/core",
  tar: "tar",
  tsconfig: "get-tsconfig",
  cac: "cac",
  tinybench: "tinybench",
  yaml: "yaml",
  // This entry also selects the package's CommonJS build. The other build would look for gRPC on the disk.
  "grpc-exporter": "@opentelemetry/exporter-trace-otlp-grpc",
};
/** Scenarios can import all of zx, which must share the state of its core. */
const ZX = '{ ...require("zx/core"), get whole() { return require("zx"); } }';
const LAZY_MODULES = {
  "error-codes": "lib/core/error-codes.ts",
  "event-reader": "lib/model/evidence/stream/event-reader.ts",
  blake2b: "lib/model/chain/blake2b.ts",
  "derived-wallets": "lib/model/chain/derived-wallets.ts",
  genesis: "lib/model/chain/genesis.ts",
  keys: "lib/model/chain/keys.ts",
  ledger: "lib/model/chain/ledger.ts",
  suite: "lib/model/chain/suite.ts",
  vrf: "lib/model/chain/vrf.ts",
  wallet: "lib/model/chain/wallet.ts",
  "ledger-audit": "lib/expectations/ledger/audit.ts",
  "ledger-transfers": "lib/expectations/ledger/transfers.ts",
  "read-balances": "lib/expectations/judging/read-balances.ts",
  "reference-ledger": "lib/nodes/embedded/chain-ledger.ts",
  "node-config": "lib/nodes/embedded/render.ts",
  "reference-programs": "lib/nodes/embedded/programs.ts",
  "logos-client": "lib/nodes/logos/api/client.ts",
  "logos-keys": "lib/nodes/logos/keys.ts",
  "logos-prepare": "lib/nodes/logos/files/prepare.ts",
  "logos-program": "lib/nodes/logos/program.ts",
  "nomos-client": "lib/nodes/nomos/client.ts",
  "nomos-config": "lib/nodes/nomos/config.ts",
  "nomos-files": "lib/nodes/nomos/files.ts",
  "nomos-keys": "lib/nodes/nomos/keys.ts",
  "nomos-network": "lib/nodes/nomos/network.ts",
  "nomos-program": "lib/nodes/nomos/program.ts",
  "nomos-proof": "lib/nodes/nomos/proof.ts",
  "nomos-transaction": "lib/nodes/nomos/transaction.ts",
  "read-snapshot": "lib/host/snapshots/read-snapshot.ts",
  "snapshot-origin": "lib/runner/snapshots/origin.ts",
  "snapshot-store": "lib/runner/snapshots/store.ts",
  "present-runs": "lib/deployers/present-runs.ts",
  "real-ask-program": "lib/nodes/real/ask-program.ts",
  "real-time": "lib/nodes/real/time.ts",
  "real-tracing": "lib/nodes/real/tracing.ts",
  "real-keys": "lib/nodes/real/keys.ts",
  poseidon2: "lib/nodes/real/poseidon2.ts",
  "node-client": "lib/nodes/client/node-client.ts",
  "undici-transport": "lib/nodes/client/undici-transport.ts",
  "chain-rules": "lib/expectations/chain-rules/rules.ts",
  "chain-rules-observe": "lib/expectations/chain-rules/observe.ts",
  senders: "lib/workloads/traffic/senders.ts",
  "inscriptions-workload": "lib/workloads/traffic/inscriptions/workload.ts",
  "transactions-workload": "lib/workloads/traffic/transactions/workload.ts",
  "data-availability-workload": "lib/workloads/traffic/data-availability/workload.ts",
  "faults-workload": "lib/workloads/faults/run/workload.ts",
  "local-reserve": "lib/deployers/local/reserve.ts",
  "managed-deliver": "lib/deployers/managed/deliver.ts",
  "local-driver": "lib/deployers/local/process-driver.ts",
  "relay-process": "lib/deployers/managed/relay-process.ts",
  "simulated-config": "lib/deployers/simulation/deploy.ts",
  "simulated-cluster": "lib/deployers/simulation/cluster.ts",
  "managed-cluster": "lib/deployers/managed/cluster.ts",
  "kubernetes-deployment": "lib/deployers/kubernetes/deployment.ts",
  "compose-deployment": "lib/deployers/compose/deployment.ts",
};
/** Node's built-in modules that are also loaded on first use. */
const LAZY_BUILTINS = [
  "node:child_process",
  "node:crypto",
  "node:fs/promises",
  "node:http",
  "node:net",
  "node:os",
  "node:tty",
  "node:worker_threads",
  "node:zlib",
];

/** The name of the bundle in which the program starts. */
const ENTRY = "cli.js";

const LOADER = fileURLToPath(new URL("./part-loader.mjs", import.meta.url));

/** @satisfies {import("esbuild").CommonOptions} */
const MINIFIED = {
  platform: "node",
  target: "node24",
  // Keeps names, so that stack traces are readable.
  minifyWhitespace: true,
  minifySyntax: true,
  legalComments: "none",
};

/** @satisfies {import("esbuild").BuildOptions} */
const COMMON = {
  ...MINIFIED,
  bundle: true,
  format: "esm",
  // Use hash-wasm's ES module build, of which only the used hashes are bundled. Its main file contains every hash.
  alias: { "hash-wasm": "hash-wasm/dist/index.esm.js" },
  logLevel: "warning",
  metafile: true,
  write: false,
};

/** CommonJS has no `import.meta.url`, so each bundle receives its URL as a parameter. */
const PART_URL = "__nomos_run_url";

/**
 * @typedef {object} Bundle
 * @property {string} main source that Node starts; it loads the entry
 * @property {string} page script of the report's page
 * @property {Map<string, string>} assets full path of each file in `assets/`, by its path in the checkout
 * @property {string} entry name of the part that starts the program
 * @property {string} commandLine name of the part that exports the command line's `main`
 * @property {Map<string, string>} texts source of each part, a function expression
 * @property {Record<string, string>} together for each part that was combined with others, the name of the whole
 * @property {Record<string, {bytes: number, packages: Record<string, number>}>} loads the size of what each start loads
 * @property {string[]} inputs paths of all bundled files, relative to the checkout
 */

/**
 * Bundles the program. Within the command line, every dynamic import starts a new part, and modules shared by several
 * parts are a part too, so each command loads only what it needs.
 * @param {{root: string, stamp: import("./stamp.mjs").Stamp}} options
 * @returns {Promise<Bundle>}
 */
export async function bundle({ root, stamp }) {
  const define = stampDefines(stamp);
  const common = { ...COMMON, absWorkingDir: root, define };
  const apart = Object.values(LAZY_MODULES);
  const unused = await unusedImports({ root, commandLine: COMMAND_LINE, plan: PLAN, apart });
  const lazy = lazyParts({ root, packages: LAZY_PACKAGES, modules: LAZY_MODULES, builtins: LAZY_BUILTINS, unused });
  const built = new Map();
  const split = await build({
    ...common,
    entryPoints: { cli: "cli.ts", [UNPLANNED]: UNPLANNED, ...LAZY_MODULES },
    splitting: true,
    outdir: "/parts",
    chunkNames: "[name]-[hash]",
    plugins: [wholeParts(root, WHOLE), leftOut, lazy],
  });
  built.set("split", split);
  for (const [name, path] of Object.entries(WHOLE)) {
    built.set(name, await build({ ...common, entryPoints: { [name]: path }, outdir: "/parts" }));
  }
  const imported = new Set(
    Object.values(split.metafile.inputs).flatMap(({ imports }) => imports.map(({ path }) => path)),
  );
  for (const [name, specifier] of Object.entries(LAZY_PACKAGES)) {
    if (!imported.has(`${LAZY}./${name}.js`)) continue;
    // Re-export with `module.exports`. A CommonJS package's exports are unknown until it is loaded, so `export *` would
    // export nothing.
    const exported = name === "zx" ? ZX : `require(${JSON.stringify(specifier)})`;
    const stdin = { contents: `module.exports = ${exported}`, resolveDir: root };
    built.set(name, await build({ ...common, format: "cjs", stdin, outfile: `/parts/${name}.js` }));
  }
  const modules = new Map([...built.values()].flatMap(({ outputFiles }) => outputFiles.map(byName)));
  const started = (/** @type {string} */ path) => partsOf(split.metafile, path);
  const together = await putTogether(modules, started);
  const texts = new Map();
  for (const [name, module] of modules) texts.set(name, await asFunction(module));
  const contents = `import { loader } from ${JSON.stringify(LOADER)}; loader(${JSON.stringify(together)})("${ENTRY}");`;
  const main = await build({ ...common, format: "cjs", stdin: { contents, resolveDir: root } });
  const page = await pageScript(root);
  return {
    page: page.text,
    assets: new Map(assetFiles(root).map((path) => [path, join(root, path)])),
    main: textOf(main),
    entry: ENTRY,
    commandLine: basename(started(COMMAND_LINE)[0][0]),
    texts,
    together,
    loads: {
      cli: loadOf([...started("cli.ts"), ...started(COMMAND_LINE)]),
      plan: loadOf([...started("cli.ts"), ...started(COMMAND_LINE), ...started(PLAN)]),
      ...Object.fromEntries(
        Object.keys(WHOLE).map((name) => [
          name,
          loadOf([...started("cli.ts"), ...Object.entries(built.get(name).metafile.outputs)]),
        ]),
      ),
    },
    inputs: [...new Set([...built.values()].flatMap(({ metafile }) => Object.keys(metafile.inputs))), ...page.inputs],
  };
}

/**
 * Combines modules that are loaded together into one part. Returns the name of each module's combined part.
 * @param {Map<string, string>} modules
 * @param {(module: string) => import("./loads.mjs").Output[]} started
 */
async function putTogether(modules, started) {
  /** @type {Record<string, string>} */
  const together = {};
  for (const [whole, start] of Object.entries(TOGETHER)) {
    const outputs = started(start).filter(([path]) => modules.has(basename(path)));
    const names = outputs.map(([path]) => basename(path));
    const members = new Map(names.map((name) => [`./${name}`, modules.get(name) ?? ""]));
    const joined = await build({
      ...MINIFIED,
      bundle: true,
      format: "esm",
      stdin: { contents: indexOf(outputs) },
      plugins: [onlyMembers(members)],
      write: false,
    });
    for (const name of names) {
      together[name] = whole;
      modules.delete(name);
    }
    modules.set(whole, textOf(joined));
  }
  return together;
}

/**
 * Returns a module whose default export has a function for each output, which returns the output's exports. With
 * `export * as`, loading the module would define all of these thousand exports, though `plan` reads few.
 * @param {import("./loads.mjs").Output[]} outputs
 */
function indexOf(outputs) {
  const imports = outputs.map(([path], i) => `import * as part${i} from "./${basename(path)}";`);
  const entries = outputs.map(([path, { exports }], i) => {
    const getters = exports.map((name) => `get "${name}"() { return part${i}["${name}"]; }`);
    return `"${basename(path)}": () => ({ __esModule: true, ${getters.join(", ")} })`;
  });
  return `${imports.join("\n")}\nexport default { ${entries.join(",\n")} };`;
}

/**
 * Returns esbuild's definitions for what the program knows about its build.
 * @param {import("./stamp.mjs").Stamp} stamp
 */
export function stampDefines({ commit, inputs }) {
  return { NOMOS_RUN_COMMIT: JSON.stringify(commit), NOMOS_RUN_INPUTS: JSON.stringify(inputs) };
}

/**
 * Returns a module as CommonJS inside a function. Its dynamic imports become `require` calls, evaluated when reached.
 * @param {string} module
 */
async function asFunction(module) {
  const { code } = await transform(module, {
    ...MINIFIED,
    format: "cjs",
    supported: { "dynamic-import": false },
    define: { "import.meta.url": PART_URL },
  });
  return `(function(exports,require,module,${PART_URL}){${code}\n})`;
}

/**
 * @param {import("esbuild").OutputFile} file
 * @returns {[string, string]}
 */
function byName({ path, text }) {
  return [basename(path), text];
}
