import type { UserConfig } from "../config/user.ts";

/** A command-line option, with its environment variable and the setting that it overrides in the user configuration. */
interface Option {
  flags: string[];
  variable?: string;
  path?: string;
  kind?: "number" | "list" | "switch";
}

const SWARM = "network.backend.swarm";
export const OPTIONS: Option[] = [
  { flags: ["--check-config"], kind: "switch" },
  { flags: ["--version", "-V"], kind: "switch" },
  { flags: ["--help", "-h"], kind: "switch" },
  { flags: ["--skip-ibd"], kind: "switch" },
  { flags: ["--deployment"], variable: "DEPLOYMENT" },
  { flags: ["--log-addr"], variable: "LOG_ADDR" },
  { flags: ["--log-dir"], variable: "LOG_DIR" },
  { flags: ["--log-path"], variable: "LOG_PATH" },
  { flags: ["--log-backend"], variable: "LOG_BACKEND" },
  { flags: ["--log-level"], variable: "LOG_LEVEL", path: "tracing.level" },
  { flags: ["--log-filter"], variable: "LOG_FILTER" },
  { flags: ["--log-file-appender"], variable: "LOG_APPENDER" },
  { flags: ["--log-max-files"], variable: "LOG_APPENDER_MAX_FILES" },
  { flags: ["--net-host"], variable: "NET_HOST", path: `${SWARM}.host` },
  { flags: ["--net-port"], variable: "NET_PORT", path: `${SWARM}.port`, kind: "number" },
  { flags: ["--net-node-key"], variable: "NET_NODE_KEY", path: `${SWARM}.node_key` },
  { flags: ["--external-address"], path: `${SWARM}.nat.external_address` },
  {
    flags: ["--net-initial-peers", "-p"],
    variable: "NET_INITIAL_PEERS",
    path: "network.backend.initial_peers",
    kind: "list",
  },
  { flags: ["--blend-addr"], variable: "BLEND_ADDR", path: "blend.core.backend.listening_address" },
  {
    flags: ["--blend-signing-key-id"],
    variable: "BLEND_SIGNING_KEY_ID",
    path: "blend.non_ephemeral_signing_key_id",
  },
  { flags: ["--blend-secret-key-id"], variable: "BLEND_SECRET_KEY_ID", path: "blend.core.zk.secret_key_kms_id" },
  {
    flags: ["--cryptarchia-funding-pk"],
    variable: "CRYPTARCHIA_FUNDING_PK",
    path: "cryptarchia.leader.wallet.funding_pk",
  },
  { flags: ["--sdp-funding-pk"], variable: "SDP_FUNDING_PK", path: "sdp.wallet.funding_pk" },
  { flags: ["--http-host"], variable: "HTTP_HOST", path: "api.backend.listen_address" },
  { flags: ["--http-cors-origin"], variable: "HTTP_CORS_ORIGIN", path: "api.backend.cors_origins", kind: "list" },
  { flags: ["--state-path"], variable: "STATE_PATH", path: "state.base_folder" },
];

export interface Command {
  config: string | undefined;
  /** The option values, keyed by each option's first name. */
  values: Map<string, string[]>;
}

/** Thrown for an invalid command line. */
export class UsageError extends Error {}

export function parseCommand(args: string[], environment: NodeJS.ProcessEnv): Command {
  const command: Command = { config: undefined, values: new Map() };
  for (const { flags, variable, kind } of OPTIONS) {
    const value = variable && environment[variable];
    if (value) command.values.set(flags[0] as string, kind === "list" ? value.split(/[\s,]+/) : [value]);
  }
  const rest = [...args];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (!word.startsWith("-")) {
      if (command.config !== undefined) throw new UsageError(`unexpected argument '${word}' found`);
      command.config = word;
      continue;
    }
    const [flag = "", ...inline] = word.split("=");
    const option = OPTIONS.find(({ flags }) => flags.includes(flag));
    if (!option) throw new UsageError(unknownFlag(flag));
    const values = inline.length ? [inline.join("=")] : [];
    const wanted = option.kind === "list" ? Number.POSITIVE_INFINITY : option.kind === "switch" ? 0 : 1;
    while (values.length < wanted && rest[0] !== undefined && !rest[0].startsWith("-")) {
      values.push(rest.shift() as string);
    }
    if (wanted && !values.length) {
      throw new UsageError(`a value is required for '${flag} <VALUE>' but none was supplied`);
    }
    command.values.set(option.flags[0] as string, values);
  }
  return command;
}

/** Like the real node, suggests a similar argument if one exists. */
function unknownFlag(flag: string): string {
  const ending = flag.slice(flag.lastIndexOf("-"));
  const similar = OPTIONS.flatMap(({ flags }) => flags).find((known) => known !== flag && known.endsWith(ending));
  const tip = similar ? `a similar argument exists: '${similar}'` : `to pass '${flag}' as a value, use '-- ${flag}'`;
  const usage = similar
    ? `logos-blockchain-node ${similar} <CONFIG>`
    : "logos-blockchain-node [OPTIONS] [CONFIG]\n       logos-blockchain-node <COMMAND>";
  return `unexpected argument '${flag}' found\n\n  tip: ${tip}\n\nUsage: ${usage}`;
}

/** Overrides the file's settings with those from options and environment variables. */
export function override(config: unknown, { values }: Command): unknown {
  for (const { flags, path, kind } of OPTIONS) {
    const given = values.get(flags[0] as string);
    if (!given || !path) continue;
    const keys = path.split(".");
    let target = config as Record<string, unknown>;
    for (const key of keys.slice(0, -1)) target = (target[key] ??= {}) as Record<string, unknown>;
    target[keys.at(-1) as string] = kind === "list" ? given : kind === "number" ? Number(given[0]) : given[0];
  }
  return config;
}

/** Applies the options that choose the log's destination. */
export function redirectLog({ tracing }: UserConfig, { values }: Command): void {
  const backend = values.get("--log-backend")?.[0];
  if (!backend) return;
  const directory = values.get("--log-dir")?.[0] ?? ".";
  tracing.logger.stdout = backend === "stdout";
  tracing.logger.stderr = backend === "stderr";
  if (backend === "file") {
    tracing.logger.file = { directory, prefix: values.get("--log-path")?.[0] ?? "node", appender_type: null };
  }
}
