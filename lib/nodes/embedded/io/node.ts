import { randomBytes } from "node:crypto";
import { bytesToHex } from "../../../core/bytes.ts";
import { DisposalStack } from "../../../core/disposal-stack.ts";
import { crashText } from "../../../core/errors.ts";
import { randomStream } from "../../../core/random.ts";
import { systemClock as clock, wallNow } from "../../../host/machine/system-clock.ts";
import type { ApiPort } from "../../../model/chain/http/route.ts";
import type { AppliedBlock, Genesis } from "../../../model/chain/types.ts";
import type { Machine } from "../machine/machine.ts";
import type { Message } from "../machine/types.ts";
import { createNodeMachine } from "../misbehaviour/create.ts";
import { atStop } from "../misbehaviour/misbehaviour.ts";
import { BlockStream, type FinalBlock } from "./block-stream.ts";
import { genesisOfConfig, machineConfig, type NodeConfig } from "./config.ts";
import { DaTraffic } from "./da-traffic.ts";
import { Dispatch } from "./http/dispatch.ts";
import { createHandlers } from "./http/handlers.ts";
import { serveHttp } from "./http/server.ts";
import { createLog } from "./log.ts";
import { MachineLoop } from "./machine-loop.ts";
import { writeMessage } from "./message-codec.ts";
import { Store } from "./store.ts";
import { writeFrame } from "./transport/framing.ts";
import { PeerTransport } from "./transport/transport.ts";

/**
 * Runs an embedded node until `terminate` aborts, then shuts it down in well under a second.
 * @param print receives each line of the node's log
 * @throws CodedError NR-NODE-CONFIG, NR-NODE-STORE or NR-NODE-PORT if it can't start, or any error that stops it later
 */
export async function serveNode(
  config: NodeConfig,
  print: (line: string) => void,
  terminate: AbortSignal,
  token?: string,
): Promise<void> {
  await using teardown = new DisposalStack();
  const log = createLog(config.logLevel, wallNow, print);
  const genesis = genesisOfConfig(config);

  const store = Store.open(config.store, { name: config.name, genesis: genesis.id });
  teardown.defer(() => store.close());

  let imposedOffsetMs = config.imposed?.clockOffsetMs ?? 0;
  let latest = Number.NEGATIVE_INFINITY;
  // The state machine's time must never go backwards. If the wall clock is set back or the offset decreases, the time
  // stands still until they catch up.
  const now = () => {
    latest = Math.max(latest, wallNow() + config.clockOffsetMs + imposedOffsetMs);
    return latest;
  };
  const machine = createNodeMachine(machineConfig(config, genesis), store.snapshot(), now());
  const ended = Promise.withResolvers<void>();
  const da = new DaTraffic();
  const finalBlocks = new BlockStream<FinalBlock>();
  const appliedBlocks = new BlockStream<AppliedBlock>();
  const loop = new MachineLoop({
    machine,
    store,
    clock,
    now,
    log,
    send: (to, message) => {
      if (da.sent(to, message)) transport.send(to, encode(message));
    },
    onFinal: (blocks) => finalBlocks.publish(blocks),
    onApplied: (block) => appliedBlocks.publish([block]),
    onCrash: ended.reject,
  });
  teardown.defer(() => loop.stop());

  const encode = rememberLast((message: Message) => writeFrame(writeMessage(message)));
  const transport = await PeerTransport.start({
    clock,
    random: randomStream(genesis.id, config.name, "links"),
    greeting: { name: config.name, genesis: genesis.id, instance: bytesToHex(randomBytes(32)) },
    peers: config.peers,
    links: config.imposed?.links ?? store.links() ?? config.peers.links,
    onConnected: (peer) => loop.handle({ type: "connected", peer }),
    onDisconnected: (peer) => loop.handle({ type: "disconnected", peer }),
    onMessage: (from, message) => {
      if (da.received(from, message)) loop.handle({ type: "message", from, message });
    },
    onLog: (level, text) => log(level, "nomos_node::transport", text),
  });
  teardown.defer(() => transport.close());
  loop.start();

  const answered = new Map<number, number>();
  const handlers = createHandlers({
    config,
    knownKeys: new Set(genesis.tx.tx.ledger.outputs.map((note) => note.pk)),
    machine,
    loop,
    finalBlocks,
    appliedBlocks,
    da,
    answered,
    connections: () => transport.counts(),
    dial: (peer) => transport.addNeighbour(peer),
    roundTrips: (timeoutMs) => transport.roundTrips(timeoutMs),
    links: () => transport.links(),
    setLinks: (links) => {
      store.setLinks(links);
      transport.setLinks(links);
      log("INFO", "nomos_node::transport", `link conditions are now ${JSON.stringify(links)}`);
    },
    clockOffset: () => imposedOffsetMs,
    setClockOffset: (ms) => {
      imposedOffsetMs = ms;
      log("INFO", "nomos_node::time", `the clock is now offset by ${ms} ms`);
      // The next wake-up was scheduled with the old offset, so recompute it.
      loop.handle({ type: "tick" });
    },
  });
  const { role, http } = config;
  const serve = async (api: ApiPort, port: number, name: string) => {
    const close = await serveHttp({
      name,
      http,
      port,
      token,
      dispatch: new Dispatch({ role, port: api, handlers, clock, timeoutMs: http.timeoutMs }),
      clock,
      onAnswered: (status) => answered.set(status, (answered.get(status) ?? 0) + 1),
      onError: (request, error) => log("ERROR", "nomos_node::http", `${request} failed: ${crashText(error)}`),
    });
    teardown.defer(close);
  };
  await serve("testing", http.testingPort, "testing API");
  await serve("api", http.port, "HTTP API");
  log("INFO", "nomos_node", startupLine(config, genesis, machine));

  const does = atStop(config.misbehave);
  if (does !== "hangs") {
    terminate.addEventListener("abort", () => ended.resolve(), { once: true });
    if (terminate.aborted) ended.resolve();
  }
  await ended.promise;
  log("INFO", "nomos_node", "stopping");
  if (does === "crashes") throw new Error("the node crashes at its stop on purpose, as configured");
}

/** Caches the last result. A step often sends one message to many peers, and it only needs to be encoded once. */
function rememberLast<K extends object, V>(make: (key: K) => V): (key: K) => V {
  let last: { readonly key: K; readonly value: V } | null = null;
  return (key) => {
    if (last?.key !== key) last = { key, value: make(key) };
    return last.value;
  };
}

function startupLine(config: NodeConfig, genesis: Genesis, machine: Machine): string {
  const { height, tip } = machine.info();
  const { http, peers } = config;
  return (
    `${config.name} (embedded ${config.role}, genesis ${genesis.id}) at height ${height}, tip ${tip}; ` +
    `API ${http.host}:${http.port}, testing API ${http.host}:${http.testingPort}, peers ${peers.host}:${peers.port}`
  );
}
