/**
 * A fake `nomos-node` and `nomos-executor` for tests, modelled on recordings of the real ones. It shares no code with
 * the runner, so that the same bug can't appear on both sides. Nodes take turns producing blocks.
 */
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Blobs } from "./blobs.ts";
import { type Block, Chain } from "./chain.ts";
import { type Config, readConfig } from "./config.ts";
import { serveMembership, serveNode } from "./server.ts";
import { genesisFault, hashOf, type Transaction } from "./transaction.ts";

const [program = "", file, ...flags] = process.argv.slice(2);

function end(code: number, output: string): never {
  (code === 0 ? console.log : console.error)(output);
  process.exit(code);
}

if (file === "--version") end(0, `${program} 0.1.0`);
if (file === undefined) end(2, "error: one or more required arguments were not provided");

let config: Config;
try {
  config = readConfig(file, program);
} catch (error) {
  end(1, `Error: ${(error as Error).message}`);
}
if (flags.includes("--check-config")) end(0, "Config file is valid! ✅");

/** After a panic, a real node's process keeps running but does nothing. */
async function panic(why: string): Promise<never> {
  console.log(`A panic occurred: ${why}`);
  for (;;) await sleep(60_000);
}

const { service } = config.cryptarchia;
const genesis = service.starting_state.genesis_tx;
const fault = genesisFault(genesis);
if (fault !== null) await panic(fault);
const kzgFile = config.da_verifier.share_verifier_settings.global_params_path;
if (!existsSync(kzgFile)) await panic("no KZG parameters");
if (process.env["POL_PROOF_DEV_MODE"] === undefined) await panic("Failed to build proof");
if (!existsSync("recovery")) await panic("no folder for recovery files");

const { swarm, initial_peers } = config.network.backend;
const address = config.http.backend_settings.address;
const port = address.split(":")[1];
const hostOf = (multiaddr: string): string => multiaddr.split("/")[2] as string;
const peers = initial_peers.map(hostOf);
const up = new Set<string>();
const chain = new Chain(genesis, config.deployment.cryptarchia.consensus_config.security_param);
const blobs = new Blobs(kzgFile);
const listens = `/ip4/${swarm.host}/udp/${swarm.port}/quic-v1`;
serveNode(address, { chain, blobs, disperses: program === "nomos-executor", peers: { up, listens } });
serveMembership(config.testing_http.backend_settings.address, genesis);

interface Known {
  path: Block[];
  pending: Transaction[];
  blobs: [id: string, data: number[]][];
}

async function learnFrom(peer: string): Promise<void> {
  try {
    const answer = await fetch(`http://${peer}:${port}/stand-in/chain`, { signal: AbortSignal.timeout(1_000) });
    const { path, pending, blobs: held } = (await answer.json()) as Known;
    for (const [id, data] of held) blobs.data.set(id, data);
    up.add(peer);
    for (const block of path.reverse()) if (!chain.blocks.has(block.id)) chain.add(block);
    if (pending.length === 0) return;
    const included = new Set(chain.path().flatMap(({ txs }) => txs.map(hashOf)));
    for (const tx of pending) if (!included.has(hashOf(tx))) chain.mempool.set(hashOf(tx), tx);
  } catch {
    up.delete(peer);
  }
}

const [year = 0, day = 0, hour, minute, second] = config.time.chain_start_time;
/** A node that starts late begins its own chain unless it is configured to download one from its peers. */
/** The number of blocks that the other nodes may have produced while this one was starting. */
const LATE = 5;
const isTold = config.cryptarchia.network.bootstrap.ibd.peers.length > 0;
await Promise.all(peers.map(learnFrom));
if (isTold && chain.tip.height === 0) end(1, "Initial Block Download failed: AllPeersFailed");
if (!isTold && chain.tip.height > LATE) await panic("alone on a chain of its own");
const start = Date.UTC(year, 0, day, hour, minute, second);
const slotMs = 1_000 * config.deployment.time.slot_duration.secs;
const turn = [swarm.host, ...peers].sort().indexOf(swarm.host);
/** As with three real nodes, about one slot in eight stays empty. */
const EMPTY = 8;
for (let last = 0; ; await sleep(slotMs / 8)) {
  await Promise.all(peers.map(learnFrom));
  const slot = Math.floor((Date.now() - start) / slotMs);
  if (slot <= last) continue;
  last = slot;
  if (slot > chain.tip.slot && slot % EMPTY > 0 && slot % (peers.length + 1) === turn) chain.propose(slot);
}
