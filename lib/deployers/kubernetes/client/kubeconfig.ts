import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { KubeConfig } from "@kubernetes/client-node/dist/config.js";
import yaml from "yaml";
import { CodedError, must, systemCode } from "../../../core/errors.ts";
import { readText } from "../../../host/files/text-file.ts";
import { isInRange } from "../../../host/machine/address-range.ts";
import type { KubeContext } from "./context.ts";
import { configError } from "./errors.ts";
import { kubeconfigPaths, usesPodAccount, type Variables } from "./kubeconfig-files.ts";

const SET_KUBECONFIG = "Set KUBECONFIG to your cluster's file.";

/** The fields of a context, cluster or user that are read here. The library reads the others. */
interface Entry {
  readonly [field: string]: unknown;
  readonly server?: string;
  readonly exec?: { command?: string; apiVersion?: string; env?: readonly object[] | null };
}

interface KubeconfigFile {
  readonly folder: string;
  readonly document: Readonly<Record<string, unknown>>;
}

/**
 * Loads the context that NOMOS_RUN_CONTEXT or the kubeconfig names.
 * @throws CodedError NR-K8S-CONFIG, NR-K8S-DENIED, NR-HOST-ENCODING
 */
export function loadContext(env: Variables): KubeContext {
  const chosen = usesPodAccount(env) ? null : chosenContext(env);
  const config = new ImpersonatingConfig(chosen?.users[0]?.user ?? {});
  if (chosen) config.loadFromString(JSON.stringify(chosen));
  else config.loadFromCluster();
  const name = config.getCurrentContext();
  checkAllowed(name, env["NOMOS_RUN_DENY_CONTEXTS"] ?? env["LOGOS_BLOCKCHAIN_RUN_DENY_CONTEXTS"] ?? "");
  const { server } = must(config.getCurrentCluster(), "the cluster");
  const namespace = config.getContextObject(name)?.namespace ?? "default";
  return { name, server, namespace, config };
}

/** Adds `as-groups`, `as-uid` and `as-user-extra`. The library knows only `as`. */
class ImpersonatingConfig extends KubeConfig {
  readonly #headers: Readonly<Record<string, string[]>>;

  constructor(user: Entry) {
    super();
    this.#headers = impersonationOf(user);
  }

  override async applyToHTTPSOptions(options: Parameters<KubeConfig["applyToHTTPSOptions"]>[0]): Promise<void> {
    await super.applyToHTTPSOptions(options);
    Object.assign((options.headers ??= {}), this.#headers);
  }
}

function impersonationOf(user: Entry): Record<string, string[]> {
  const fields = new Map([
    ["Group", user["as-groups"]],
    ["Uid", user["as-uid"]],
  ]);
  for (const [key, values] of Object.entries(user["as-user-extra"] ?? {}))
    fields.set(`Extra-${encodeURIComponent(key)}`, values);
  const given = [...fields].filter(([, value]) => value);
  return Object.fromEntries(given.map(([name, value]) => [`Impersonate-${name}`, [value].flat().map(String)]));
}

/**
 * Merges the files as kubectl does: the first value wins. The library would use the last context and reject duplicate
 * names.
 */
function chosenContext(env: Variables) {
  const paths = kubeconfigPaths(env);
  const files = paths.filter(existsSync).map(readKubeconfig);
  if (files.length === 0) throw configError(`there is no kubeconfig at ${paths.join(" or ")}`, SET_KUBECONFIG);
  const current = files.map(({ document }) => document["current-context"]).find(Boolean) as string | undefined;
  const name = env["NOMOS_RUN_CONTEXT"] || env["LOGOS_BLOCKCHAIN_RUN_CONTEXT"] || current;
  if (name === undefined) {
    const hint = "Set NOMOS_RUN_CONTEXT, or run kubectl config use-context NAME.";
    throw configError("the kubeconfig has no current context", hint);
  }
  const context = entryOf(files, "context", name);
  const cluster = entryOf(files, "cluster", context["cluster"]);
  const user = context["user"] ? entryOf(files, "user", context["user"]) : {};
  const written = String(cluster.server ?? "");
  const server = URL.parse(written.includes("://") ? written : `https://${written}`);
  if (!server) {
    const hint = "Set the server to a URL such as https://127.0.0.1:6443.";
    throw configError(`the cluster of the context ${name} has no valid server`, hint);
  }
  const connection = {
    server: server.href,
    "proxy-url": cluster["proxy-url"] ?? proxyFor(server, env),
    // The library requires this setting for plain HTTP, which kubectl proxy uses.
    ...(server.protocol === "http:" && { "insecure-skip-tls-verify": true }),
  };
  return {
    "current-context": String(name),
    contexts: [{ name: String(name), context: { ...context, cluster: "chosen", user: "chosen" } }],
    clusters: [{ name: "chosen", cluster: { ...cluster, ...connection } }],
    users: [{ name: "chosen", user: withLogin(user, cluster) }],
  };
}

function readKubeconfig(path: string): KubeconfigFile {
  try {
    return { folder: dirname(path), document: yaml.parse(readText(path), { logLevel: "error", merge: true }) ?? {} };
  } catch (thrown) {
    if (thrown instanceof CodedError) throw thrown;
    // Don't pass on the parser's message: it quotes the line, which may contain a private key.
    const why =
      thrown instanceof yaml.YAMLError ? `line ${thrown.linePos?.[0].line} is not valid YAML` : systemCode(thrown);
    const message = `the kubeconfig ${path} can't be read: ${why ?? "it is not valid YAML"}`;
    throw configError(message, "Check the file with kubectl config view.");
  }
}

const PATH_FIELDS = ["certificate-authority", "client-certificate", "client-key", "tokenFile"];

/** Finds an entry by name, and resolves its paths relative to the file that contains it. */
function entryOf(files: readonly KubeconfigFile[], kind: "context" | "cluster" | "user", name: unknown): Entry {
  const all = files.flatMap(({ folder, document }) => {
    const list = document[`${kind}s`];
    return Array.isArray(list)
      ? list.map((item) => ({ folder, name: String(item?.name), entry: (item?.[kind] ?? {}) as Entry }))
      : [];
  });
  const found = all.find((each) => each.name === String(name));
  if (!found) {
    const hint = all.length === 0 ? SET_KUBECONFIG : `Its ${kind}s are ${all.map((each) => each.name).join(", ")}.`;
    throw configError(`the kubeconfig has no ${kind} ${JSON.stringify(name)}`, hint);
  }
  const { entry, folder } = found;
  const paths = PATH_FIELDS.filter((field) => entry[field]).map((field) => {
    const path = resolve(folder, String(entry[field]));
    if (existsSync(path)) return [field, path];
    const message = `the ${field} of the ${kind} ${found.name} doesn't exist: ${path}`;
    throw configError(message, "Fetch the kubeconfig again.");
  });
  const { exec } = entry;
  const plugin = exec?.command?.includes("/") && { exec: { ...exec, command: resolve(folder, exec.command) } };
  return { ...entry, ...Object.fromEntries(paths), ...plugin };
}

/** Adds two features that the library lacks: token files, and KUBERNETES_EXEC_INFO for login plugins. */
function withLogin(user: Entry, cluster: Entry): Entry {
  const { exec, tokenFile } = user;
  if (typeof tokenFile === "string") return { ...user, token: readText(tokenFile).trim() };
  if (!exec) return user;
  const value = JSON.stringify({
    kind: "ExecCredential",
    apiVersion: exec.apiVersion,
    spec: { interactive: false, cluster },
  });
  return { ...user, exec: { ...exec, env: [...(exec.env ?? []), { name: "KUBERNETES_EXEC_INFO", value }] } };
}

/** Chooses a proxy by the rules of kubectl, whose NO_PROXY may have address ranges. */
function proxyFor({ protocol, hostname, port }: URL, env: Variables): string | undefined {
  const read = (name: string) => env[name] || env[name.toLowerCase()];
  const proxy = read(protocol === "http:" ? "HTTP_PROXY" : "HTTPS_PROXY");
  const host = hostname.replace(/^\[|\]$/g, "");
  const matches = (rule: string) => {
    if (rule.includes("/")) return isInRange(host, rule);
    const domain = rule.replace(/^\*?\./, "");
    return rule === "*" || [host, `${host}:${port || 443}`].some((name) => `.${name}`.endsWith(`.${domain}`));
  };
  const exempt = ["localhost", "127.0.0.0/8", "::1", ...listed(read("NO_PROXY")?.toLowerCase() ?? "")];
  if (!proxy || exempt.some(matches)) return undefined;
  return proxy.includes("://") ? proxy : `http://${proxy}`;
}

function checkAllowed(context: string, denied: string): void {
  const patternOf = (rule: string) =>
    new RegExp(`^${rule.replace(/[\\^$.+?()[\]{}|]/g, "\\$&").replaceAll("*", ".*")}$`, "i");
  // Spaces can be part of a context's name or separate two names, so try both.
  const rules = [...denied.split(",").map((each) => each.trim()), ...listed(denied)];
  const rule = rules.find((each) => patternOf(each).test(context));
  if (rule === undefined) return;
  const message = `the context ${context} matches ${JSON.stringify(rule)} in NOMOS_RUN_DENY_CONTEXTS`;
  throw new CodedError("NR-K8S-DENIED", message, { hint: "Choose another context with NOMOS_RUN_CONTEXT." });
}

function listed(text: string): readonly string[] {
  return text.split(/[\s,;]+/).filter((word) => word !== "");
}
