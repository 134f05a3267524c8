import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { bodyRoot, transactionHash } from "../../../stand-in/chain/hashes.ts";
import { isSince, RECORDED } from "../../../stand-in/command/version.ts";
import { text, u64 } from "../../../stand-in/crypto/bytes.ts";
import { freePort } from "../../../support/free-port.ts";
import {
  deploymentFile,
  type FileValue,
  genesisBlock,
  keysOf,
  type Ports,
  toYaml,
  userFile,
  zkKey,
} from "../support/files.ts";
import { send, until } from "../support/running.ts";

const CHAIN = "recorded-chain";
/** Each group of requests has its own key, so that no answer depends on the timing of another group. */
export const KEYS = {
  ...keysOf("a"),
  payer: zkKey("payer"),
  funder: zkKey("funder"),
  spender: zkKey("spender"),
  owner: zkKey("owner"),
  poor: zkKey("poor"),
};
export const VALUE = 100_000;
const notes = ({ public: pk }: { public: string }, ...values: number[]) => values.map((value) => ({ value, pk }));
export const NOTES = [
  ...notes(zkKey("provider"), VALUE),
  ...notes(KEYS.stake, 1e12),
  ...notes(KEYS.blend, VALUE),
  ...[KEYS.fee, KEYS.payer, KEYS.funder].flatMap((key) => notes(key, VALUE, 3 * VALUE, 2 * VALUE)),
  ...notes(KEYS.owner, ...Array<number>(8).fill(VALUE)),
  ...notes(KEYS.spender, ...Array<number>(64).fill(VALUE)),
];

interface ChainOptions {
  seconds: number;
  k: number;
  /** The length of each of an epoch's three phases, in units of k / f slots. */
  phase: number;
  /** The widths in bytes of the chain name's length and of the genesis time. By default, those of the release. */
  widths?: readonly [number, number];
}

export function deployment({
  seconds,
  k,
  phase,
  widths = isSince("0.2.1") ? [1, 4] : [8, 8],
}: ChainOptions): FileValue {
  const block = genesisBlock(NOTES, CHAIN, seconds, true);
  const { ops } = block.transactions[0].mantle_tx;
  const parts = [u64(CHAIN.length).subarray(0, widths[0]), text(CHAIN), u64(seconds).subarray(0, widths[1])];
  ops[1].payload.inscription = Buffer.concat([...parts, Buffer.alloc(32)]).toString("hex");
  block.header.body_root = bodyRoot([{ hash: transactionHash(ops) }]);
  const file = deploymentFile(CHAIN, block, k, [9, 10]);
  const { cryptarchia } = file;
  for (const name of Object.keys(cryptarchia.epoch_config)) cryptarchia.epoch_config[name] = phase;
  if (isSince(RECORDED)) return file;
  block.header.block_root = transactionHash(ops);
  delete block.header.body_root;
  delete block.uncle_headers;
  delete cryptarchia.uncle_reference_window_in_block;
  delete cryptarchia.pow_config;
  if (!isSince("0.2.1")) cryptarchia.sdp_config.service_params.BN.retention_period = 2;
  return file;
}

export interface Exchange {
  method: string;
  path: string;
  /** 0 if the node closed the connection without an answer. */
  status: number;
  type?: string;
  /** The body of the response. For a stream, only its first line. */
  answer: string;
}

export interface Setting {
  program: string;
  folder: string;
  /** Kills all processes when it aborts. */
  signal: AbortSignal;
}

/** One node of the program that is being recorded. Only the node named `a` has stake. */
export class Subject {
  readonly ports: Ports;
  readonly exchanges: Record<string, Exchange> = {};
  log = "";
  private readonly setting: Setting;

  private constructor(setting: Setting, ports: Ports) {
    this.setting = setting;
    this.ports = ports;
  }

  static async create(setting: Setting, name: string, chain: FileValue): Promise<Subject> {
    const ports = { peer: await freePort(), api: await freePort() };
    const user = userFile(name, ports, []);
    // On a busy machine, a large request would otherwise be recorded as a timeout.
    user.api.backend.timeout = 300;
    user.blend.core.backend = { listening_address: `/ip4/127.0.0.1/udp/${await freePort()}/quic-v1` };
    for (const key of name === "a" ? [KEYS.blend, KEYS.payer, KEYS.funder, KEYS.spender, KEYS.owner, KEYS.poor] : []) {
      user.kms.backend.keys[key.public] = { "!Zk": key.secret };
      user.wallet.known_keys[key.public] = key.public;
    }
    const folder = join(setting.folder, String(ports.api));
    mkdirSync(folder);
    writeFileSync(join(folder, "user.yaml"), toYaml(user));
    writeFileSync(join(folder, "deployment.yaml"), toYaml(chain));
    return new Subject({ ...setting, folder }, ports);
  }

  run(...flags: string[]) {
    const { program, folder: cwd, signal } = this.setting;
    // The node reads many settings from environment variables, so pass only these.
    const env = {
      PATH: process.env["PATH"],
      STAND_IN_VERSION: process.env["STAND_IN_VERSION"],
      NODE_BINARY: process.execPath,
    };
    const child = spawn(program, ["user.yaml", "--deployment", "deployment.yaml", ...flags], { cwd, env });
    signal.addEventListener("abort", () => child.kill("SIGKILL"));
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (chunk: string) => {
        this.log += chunk;
      });
    }
    return { child, code: once(child, "close").then(([code]) => code as number | null) };
  }

  /** Sends a request, and returns its answer as JSON, or null. With a name, the exchange is recorded. */
  async ask(
    name: string | null,
    path: string,
    body?: unknown,
    method = body === undefined ? "GET" : "POST",
  ): Promise<FileValue> {
    const content = body !== undefined && {
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
    };
    const streamMs = path.endsWith("stream") ? 30_000 : 0;
    const reply = await send(this.ports.api, path, { method, streamMs, ...content }).catch(() => null);
    const type = reply?.headers["content-type"];
    const answer = (streamMs ? reply?.text.split("\n")[0] : reply?.text) ?? "";
    if (name) this.exchanges[name] = { method, path, status: reply?.status ?? 0, ...(type && { type }), answer };
    return reply && reply.status < 300 && answer ? JSON.parse(answer) : null;
  }

  /** Waits for a height, and returns the state of the chain. */
  async reach(height: number): Promise<{ height: number; tip: string; lib: string; slot: number }> {
    const look = async () => {
      const info = (await this.ask(null, "/cryptarchia/info"))?.cryptarchia_info;
      return info?.height >= height && info;
    };
    return await until(`height ${height}`, look).catch((error: Error) => {
      throw new Error(`${error.message}. The log ends with:\n${this.log.slice(-2_000)}`);
    });
  }

  /** Waits until the leader has seen all that was submitted, and returns the blocks, newest first. */
  async settle(): Promise<FileValue[]> {
    // Wait for two blocks, because the next one may already be under construction.
    const { tip, height } = await this.reach((await this.reach(0)).height + 2);
    const blocks: FileValue[] = [];
    while (blocks.length < height) {
      blocks.push(await this.ask(null, `/cryptarchia/blocks/${blocks.at(-1)?.header.parent_block ?? tip}`));
    }
    return blocks;
  }
}
