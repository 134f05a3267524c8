/** Links the program's bundles. Both the executable and its build use this file. */

/** Starts the specifier of a module that is loaded on first use. `#NAME` at its end selects one export as the module. */
export const LAZY = "lazy:";

/**
 * Returns a stand-in for a module's exports, which loads the module when one of them is first read.
 * @param {() => Record<string | symbol, unknown>} load
 */
export function onFirstUse(load) {
  /** @type {ProxyHandler<object>["get"]} */
  const get = (_, name, imports) => {
    const value = load()[name];
    // From now on, the import is as fast as one of a module that was loaded at once.
    Object.defineProperty(imports, name, { value });
    return value;
  };
  // For a default import, esbuild reads `__esModule` and makes another object with the same prototype.
  return Object.create(new Proxy({}, { get }), { __esModule: { value: false } });
}

/**
 * Returns a function that returns a part's exports. It runs a part only when first asked for it.
 * @param {object} options
 * @param {Record<string, string>} options.together for each part that was combined with others, the name of the whole
 * @param {(name: string) => (...variables: unknown[]) => void} options.compiled returns the function that a part's text defines
 * @param {NodeJS.Require} options.builtin loads Node's own modules
 * @param {string} options.url the value of `import.meta.url` in each part
 * @returns {(name: string) => ReturnType<NodeJS.Require>}
 */
export function linkParts({ together, compiled, builtin, url }) {
  /** @type {Map<string, {exports: ReturnType<NodeJS.Require>}>} */
  const loaded = new Map();

  /**
   * @param {string} specifier
   * @returns {ReturnType<NodeJS.Require>}
   */
  function require(specifier) {
    const known = loaded.get(specifier);
    if (known) return known.exports;
    if (specifier.startsWith(LAZY)) return keep(specifier, lazily(specifier)).exports;
    if (!specifier.startsWith("./")) return keep(specifier, builtin(specifier)).exports;
    const name = specifier.slice("./".length);
    const whole = together[name];
    if (whole !== undefined) return keep(specifier, require(`./${whole}`).default[name]()).exports;
    const module = keep(specifier, {});
    compiled(name)(module.exports, require, module, url);
    return module.exports;
  }

  /**
   * @param {string} specifier
   * @param {object} exports
   */
  function keep(specifier, exports) {
    const module = { exports };
    loaded.set(specifier, module);
    return module;
  }

  /** @param {string} specifier */
  function lazily(specifier) {
    return onFirstUse(() => {
      const [part = "", name] = specifier.slice(LAZY.length).split("#");
      return name === undefined ? require(part) : require(part)[name];
    });
  }
  return (name) => require(`./${name}`);
}
