import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { request } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { must } from "../../../lib/core/errors.ts";
import { waitFor } from "../../../lib/core/wait.ts";
import { reserveNetworks } from "../../../lib/deployers/compose/reserve.ts";
import { engineAddress } from "../../../lib/host/docker/engine/address.ts";
import { connectEngine, type Engine } from "../../../lib/host/docker/engine/engine.ts";
import { type BuiltImage, buildImage } from "../../../lib/host/docker/images/image.ts";
import { rootFilesOf } from "../../../lib/host/docker/images/root-files.ts";
import { Filters } from "../../../lib/host/docker/packet-filter/packet-filter.ts";
import { toolsImage } from "../../../lib/host/docker/packet-filter/tools-image.ts";
import { NO_FAULTS } from "../../../lib/host/docker/packet-filter/traffic.ts";
import { RUN_LABEL } from "../../../lib/host/docker/runs/labels.ts";
import { sweepEngine } from "../../../lib/host/docker/runs/sweep.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import type { InventoryItem } from "../../../lib/model/backend/inventory.ts";

const run = promisify(execFile);

/** Runs the Docker CLI. */
export async function docker(...args: string[]): Promise<string> {
  const { stdout } = await run("docker", args);
  return stdout.trim();
}

/** Data that a peer received from each other one: datagrams, and bytes over connections. */
interface Got {
  readonly udp: Readonly<Record<string, number>>;
  readonly tcp: Readonly<Record<string, number>>;
}

/** A container that exchanges data with its peers on request. Requests use the network without faults. */
export class Peer {
  readonly container: string;
  readonly address: string;
  readonly #port: number;

  constructor(container: string, address: string, port: number) {
    this.container = container;
    this.address = address;
    this.#port = port;
  }

  /** Waits until the peer answers. */
  async ready(): Promise<void> {
    await waitFor({
      clock: systemClock,
      what: `${this.container} to answer`,
      timeoutMs: 30_000,
      intervalMs: 20,
      look: async () => {
        try {
          await this.got();
          return { done: true, value: undefined };
        } catch (error) {
          return { done: false, seen: String(error) };
        }
      },
    });
  }

  got(): Promise<Got> {
    return this.#ask("got") as Promise<Got>;
  }

  /** Sends datagrams to another peer. */
  send(to: Peer, count: number): Promise<{ readonly sent: number; readonly errors: readonly string[] }> {
    return this.#ask(`send?to=${to.address}&number=${count}`) as Promise<{ sent: number; errors: string[] }>;
  }

  /**
   * Sends a byte to another peer and back over their existing connection. Returns `echo`, or `silence` after the time
   * limit.
   */
  talk(to: Peer, ms: number): Promise<string> {
    return this.#ask(`talk?to=${to.address}&number=${ms}`) as Promise<string>;
  }

  /** Sends a byte to another peer and back over a new connection. */
  dial(to: Peer, ms: number): Promise<string> {
    return this.#ask(`dial?to=${to.address}&number=${ms}`) as Promise<string>;
  }

  /** Measures the time in ms until another peer has received the bytes. */
  stream(to: Peer, bytes: number): Promise<number> {
    return this.#ask(`stream?to=${to.address}&number=${bytes}`) as Promise<number>;
  }

  #ask(path: string): Promise<unknown> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const call = request({ host: "127.0.0.1", port: this.#port, path: `/${path}`, agent: false }, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (part: string) => {
        text += part;
      });
      response.once("error", reject).once("end", () => resolve(JSON.parse(text)));
    });
    call.once("error", reject).end();
    return promise;
  }
}

export interface PeerNetwork {
  readonly engine: Engine;
  readonly runId: string;
  /** Name of the tools' image. */
  readonly image: string;
  /** Name of the network that the peers share. */
  readonly network: string;
  readonly peers: readonly Peer[];
  readonly filters: Filters;
  readonly inventory: readonly { readonly item: InventoryItem; gone(): Promise<boolean> }[];
}

/**
 * Starts a container for each name in the two networks of a run, without filter rules.
 * @param imageOf builds the tools' image
 */
export async function startPeers(
  t: { after(end: () => Promise<unknown>): void },
  names: readonly string[],
  imageOf: (engine: Engine) => Promise<BuiltImage> = (engine) => toolsImage(engine, { clock: systemClock }),
): Promise<PeerNetwork> {
  const engine = await connectEngine(engineAddress({}), systemClock);
  const runId = `filter-${process.pid}-${crypto.randomUUID().slice(0, 4)}`;
  t.after(() => sweepEngine(engine, { runId, clock: systemClock, graceMs: 0 }));
  const program = fileURLToPath(new URL("filter-peer.ts", import.meta.url));
  const files = [
    ...(await rootFilesOf({ file: process.execPath, path: "/usr/bin/node" }, systemClock)),
    { path: "/peer/filter-peer.ts", mode: 0o644, content: { file: program } },
  ];
  const command = ["/usr/bin/node", "--disable-warning=ExperimentalWarning", "/peer/filter-peer.ts"];
  const { name: image } = await buildImage(engine, { name: "nomos-run-filter-peer", files, command });
  const { name: tools } = await imageOf(engine);
  const reserved = { runId, names, inventory: { add: () => undefined } };
  const { nodes, peers: network, control } = await reserveNetworks(engine, reserved, new AbortController().signal);
  const peers = await Promise.all(
    nodes.map(async ({ name, host, apiPort, peerPort, reach }) => {
      const container = `${runId}-${name}`;
      const published = `127.0.0.1:${reach?.apiPort}:${apiPort}`;
      const label = `${RUN_LABEL}=${runId}`;
      const args = [image, String(apiPort), String(peerPort)];
      await docker("create", "--name", container, "--label", label, "--network", control, "-p", published, ...args);
      await docker("network", "connect", "--ip", host, network, container);
      await docker("start", container);
      const peer = new Peer(container, host, reach?.apiPort ?? 0);
      await peer.ready();
      return peer;
    }),
  );
  return withFilters({ engine, runId, image: tools, network, peers });
}

/**
 * Returns a function that lends peers to a test, without filter rules. The peers start when the first test needs them
 * and end after the file's last test, so their counts include earlier tests. Call it outside of any test.
 */
export function sharedPeers(
  names: readonly string[],
): (t: TestContext, wanted: readonly string[]) => Promise<PeerNetwork> {
  const ends: (() => Promise<unknown>)[] = [];
  after(() => Promise.all(ends.map((end) => end())));
  let started: Promise<PeerNetwork> | undefined;
  return async (t, wanted) => {
    started ??= startPeers({ after: (end) => void ends.push(end) }, names);
    const all = await started;
    const peers = wanted.map((name) => must(all.peers[names.indexOf(name)], `the peer ${name}`));
    const network = withFilters({ ...all, peers });
    t.after(() => Promise.all(peers.map(({ container }) => network.filters.apply(container, NO_FAULTS))));
    return network;
  };
}

function withFilters(started: Omit<PeerNetwork, "filters" | "inventory">): PeerNetwork {
  const { engine, runId, image, network } = started;
  const inventory: { item: InventoryItem; gone(): Promise<boolean> }[] = [];
  const recorder = {
    add: (item: InventoryItem, gone: () => Promise<boolean>) => void inventory.push({ item, gone }),
    removedByOthers: () => undefined,
  };
  const filters = new Filters(engine, { runId, image, network, clock: systemClock, inventory: recorder });
  return { ...started, filters, inventory };
}

/** Lists a run's tools containers that still exist. */
export async function toolsLeft({ runId }: Pick<PeerNetwork, "runId">): Promise<readonly string[]> {
  const names = await docker("ps", "-a", "--filter", `label=${RUN_LABEL}=${runId}`, "--format", "{{.Names}}");
  return names.split("\n").filter((name) => name.includes("_tools_"));
}

export interface PeerCapture extends AsyncDisposable {
  /** Returns the packets captured so far, one per line with protocol, source, destination and length. */
  lines(): Promise<readonly string[]>;
}

/** Records the packets between two peers at the interface of one of them, outside its filter. */
export async function capture(at: Peer, other: Peer): Promise<PeerCapture> {
  const pid = await docker("inspect", "-f", "{{.State.Pid}}", at.container);
  const script = join(import.meta.dirname, "filter-capture.py");
  const args = ["-t", pid, "-n", "python3", script, at.address, other.address];
  const child = spawn("nsenter", args, { stdio: ["pipe", "pipe", "inherit"] });
  const lines: string[] = [];
  const ready = Promise.withResolvers<void>();
  const marks: (() => void)[] = [];
  createInterface({ input: child.stdout }).on("line", (line) => {
    if (line === "ready") ready.resolve();
    else if (line === "mark") marks.shift()?.();
    else lines.push(line);
  });
  child.once("exit", (code) => ready.reject(new Error(`the capture ended with ${code}`)));
  await ready.promise;
  return {
    async lines() {
      const { promise, resolve } = Promise.withResolvers<void>();
      marks.push(resolve);
      child.stdin.write("m");
      await promise;
      return [...lines];
    },
    async [Symbol.asyncDispose]() {
      child.stdin.end();
      if (child.exitCode === null) await once(child, "exit");
    },
  };
}
