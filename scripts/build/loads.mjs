/** @typedef {[path: string, output: import("esbuild").Metafile["outputs"][string]]} Output */

/**
 * Returns the outputs that loading a module needs, its own first.
 * @param {import("esbuild").Metafile} metafile
 * @param {string} module
 * @returns {[Output, ...Output[]]}
 */
export function partsOf({ outputs }, module) {
  const own = Object.entries(outputs).find(([, { entryPoint }]) => entryPoint === module);
  if (!own) throw new Error(`no part starts with ${module}`);
  /** @type {Map<string, Output[1]>} */
  const found = new Map();
  /** @param {string} path */
  const add = (path) => {
    const output = outputs[path];
    if (!output || found.has(path)) return;
    found.set(path, output);
    for (const next of output.imports) {
      if (next.kind === "import-statement" && !next.external) add(next.path);
    }
  };
  add(own[0]);
  return [own, ...[...found].slice(1)];
}

/**
 * Returns the size of outputs in bytes, in total and by package.
 * @param {Output[]} outputs
 */
export function loadOf(outputs) {
  /** @type {Record<string, number>} */
  const packages = {};
  let bytes = 0;
  for (const output of new Map(outputs).values()) {
    bytes += output.bytes;
    for (const [path, { bytesInOutput }] of Object.entries(output.inputs)) {
      const name = /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? "nomos-run";
      packages[name] = (packages[name] ?? 0) + bytesInOutput;
    }
  }
  return { bytes, packages };
}
