import { join, resolve } from "node:path";

/** @import { Plugin } from "esbuild" */

/**
 * Package modules that the executable omits, with everything that only they need: Docker's build sessions, and an ssh
 * client in JavaScript, since we use the user's own ssh.
 */
const LEFT_OUT = /\/(dockerode\/lib\/session|docker-modem\/lib\/ssh)\.js$/;

/** The generated clients of Kubernetes, which its module for kubeconfigs imports but we never call. */
const KUBERNETES_CLIENTS = /\/client-node\/dist\/gen\/index\.js$/;

/**
 * Creates an esbuild plugin that bundles only these modules, given by import path.
 * @param {Map<string, string>} members
 * @returns {Plugin}
 */
export function onlyMembers(members) {
  return {
    name: "only members",
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /.*/ }, ({ kind, path }) =>
        kind !== "dynamic-import" && members.has(path) ? { path, namespace: "member" } : { path, external: true },
      );
      onLoad({ filter: /.*/, namespace: "member" }, ({ path }) => ({ contents: members.get(path) ?? "" }));
    },
  };
}

/**
 * Creates an esbuild plugin that leaves imports of single-file parts to the part loader.
 * @param {string} root the checkout
 * @param {Record<string, string>} parts their modules by name
 * @returns {Plugin}
 */
export function wholeParts(root, parts) {
  const names = new Map(Object.entries(parts).map(([name, path]) => [join(root, path), name]));
  return {
    name: "whole parts",
    setup({ onResolve }) {
      onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
        const name = kind === "dynamic-import" && names.get(resolve(resolveDir, path));
        return name ? { path: `./${name}.js`, external: true } : undefined;
      });
    },
  };
}

/**
 * An esbuild plugin that replaces omitted modules with empty ones.
 * @type {Plugin}
 */
export const leftOut = {
  name: "left out",
  setup({ onLoad }) {
    onLoad({ filter: LEFT_OUT }, () => ({ contents: "module.exports = undefined;" }));
    onLoad({ filter: KUBERNETES_CLIENTS }, () => ({
      contents: "export let createConfiguration, ServerConfiguration;",
    }));
  },
};
