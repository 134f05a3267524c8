import { mkdirSync, writeFileSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../../../support/free-port.ts";
import { LOGOS_NODE } from "../../../support/logos-node.ts";
import { type Started, start } from "../../../support/program.ts";
import { deploymentFile, type FileValue, genesisBlock, notesFor, type Ports, toYaml, userFile } from "./files.ts";

export { STAND_IN } from "../../../support/logos-node.ts";

export interface Reply {
  status: number;
  headers: IncomingMessage["headers"];
  text: string;
}

interface Options {
  method?: string;
  headers?: Record<string, string>;
  body?: string;
  /** For streams: the response counts as complete after the first line, or after this many milliseconds. */
  streamMs?: number;
}

export function send(port: number, path: string, { method = "GET", headers, body, streamMs }: Options = {}) {
  const { promise, resolve: done, reject } = Promise.withResolvers<Reply>();
  const length = body === undefined ? {} : { "content-length": String(Buffer.byteLength(body)) };
  const options = { host: "127.0.0.1", port, path, method, headers: { ...length, ...headers }, agent: false };
  const outgoing = request(options, (incoming) => {
    let text = "";
    const finish = () => done({ status: incoming.statusCode ?? 0, headers: incoming.headers, text });
    incoming.setEncoding("utf8").on("data", (chunk: string) => {
      text += chunk;
      if (streamMs && text.includes("\n")) outgoing.destroy();
    });
    incoming.on("close", finish).on("error", finish);
    if (streamMs) setTimeout(() => outgoing.destroy(), streamMs).unref();
  });
  outgoing.on("error", reject);
  outgoing.end(body);
  return promise;
}

/** A node that a test has started and may restart. */
export class RunningNode {
  readonly name: string;
  readonly ports: Ports;
  readonly folder: string;
  private readonly t: TestContext;
  started!: Started;

  constructor(t: TestContext, name: string, ports: Ports, folder: string) {
    this.t = t;
    this.name = name;
    this.ports = ports;
    this.folder = folder;
  }

  start(env: Record<string, string> = {}): this {
    this.started = start(this.t, ["user.yaml", "--deployment", "deployment.yaml"], {
      cwd: this.folder,
      program: [LOGOS_NODE],
      env: { NODE_BINARY: process.execPath, ...env },
    });
    return this;
  }

  async end(signal: NodeJS.Signals): Promise<{ code: number | null; signal: NodeJS.Signals | null }> {
    this.started.child.kill(signal);
    return await this.started.finished;
  }

  async get(path: string): Promise<FileValue> {
    return JSON.parse((await send(this.ports.api, path)).text);
  }

  async post(path: string, body: unknown): Promise<FileValue> {
    const headers = { "content-type": "application/json" };
    const reply = await send(this.ports.api, path, { method: "POST", headers, body: JSON.stringify(body) });
    if (reply.status >= 300) throw new Error(`${path} answered ${reply.status}: ${reply.text}`);
    return JSON.parse(reply.text);
  }

  async info(): Promise<{ lib: string; lib_slot: number; tip: string; height: number; state: string }> {
    return (await this.get("/cryptarchia/info")).cryptarchia_info;
  }

  /** Waits until the API answers. */
  async ready(): Promise<this> {
    await until(`the API of ${this.name}`, () => this.info().catch(() => null));
    return this;
  }
}

/** Polls until the function returns a value. */
export async function until<T>(what: string, look: () => Promise<T | null | false>, patienceMs = 60_000): Promise<T> {
  const end = Date.now() + patienceMs;
  for (;;) {
    const seen = await look();
    if (seen !== null && seen !== false) return seen;
    if (Date.now() > end) throw new Error(`${what} did not come within ${patienceMs / 1_000} s`);
    await sleep(100);
  }
}

interface Network {
  names: string[];
  /** The security parameter, and the probability of a block per slot as a fraction. */
  k?: number;
  chance?: [number, number];
  /** Which nodes each one dials. All others by default. */
  dials?: (name: string) => string[];
  change?: (user: FileValue, deployment: FileValue) => void;
}

/** Writes the files for a network with a shared genesis, without starting any node. */
export async function network(t: TestContext, folder: string, options: Network): Promise<RunningNode[]> {
  const { names, k = 5, chance = [1, 2], dials = (name) => names.filter((other) => other !== name) } = options;
  const chainId = `test-${process.pid}`;
  const block = genesisBlock(notesFor(names), chainId, Math.ceil(Date.now() / 1_000));
  const ports = new Map<string, Ports>();
  for (const name of names) ports.set(name, { peer: await freePort(), api: await freePort() });
  const portsOf = (name: string) => ports.get(name) as Ports;
  return names.map((name) => {
    const user = userFile(
      name,
      portsOf(name),
      dials(name).map((other) => portsOf(other).peer),
    );
    const deployment = deploymentFile(chainId, block, k, chance);
    options.change?.(user, deployment);
    const home = join(folder, name);
    mkdirSync(home, { recursive: true });
    writeFileSync(join(home, "user.yaml"), toYaml(user));
    writeFileSync(join(home, "deployment.yaml"), toYaml(deployment));
    return new RunningNode(t, name, portsOf(name), home);
  });
}
