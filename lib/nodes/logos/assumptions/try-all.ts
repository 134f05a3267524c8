import { CodedError, errorText } from "../../../core/errors.ts";
import { COSTLY_PROOF_MS } from "../../../model/evidence/folds/proving.ts";
import { Caller } from "../../client/caller.ts";
import { createLogosClient, createLogosServices } from "../api/client.ts";
import { readerOf } from "../chain-ledger.ts";
import { keptBy, overlaid } from "../files/overlaid.ts";
import { EXIT_NEWS_MS, keepsRunning, Restarts } from "./alive.ts";
import { type Difference, differenceIn, type Exchange, recording } from "./answers.ts";
import {
  type Assumption,
  asksForProof,
  type Bench,
  type BenchNode,
  type BenchProcess,
  FOLLOWER,
  keeperFor,
  keysOf,
  type Site,
} from "./bench.ts";
import { genesis, info, OF_CHAIN, blocks as readsBlocks, slots, starts } from "./chain.ts";
import { files, OF_FILES, strictCheck } from "./files.ts";
import { OF_OPERATIONS } from "./operations.ts";
import { testPeer } from "./peer.ts";
import { OF_PROCESS } from "./process.ts";
import { OF_SERVICES } from "./services.ts";
import { changedProof, noteIds, OF_TRANSACTIONS } from "./transactions.ts";

/** Each assumption is listed after those that it needs. The tests' stand-in node must meet them all too. */
const ASSUMPTIONS = [
  ...OF_FILES,
  ...OF_CHAIN,
  strictCheck,
  testPeer,
  ...OF_TRANSACTIONS,
  ...OF_SERVICES,
  ...OF_OPERATIONS,
  keepsRunning,
  ...OF_PROCESS,
];

/**
 * The assumptions about a build without which no run can work. If a build breaks any other assumption, that may be the
 * very bug that a search should find, so the search still runs.
 */
export const ESSENTIAL: readonly string[] = [info, readsBlocks, genesis, slots, noteIds].map(({ name }) => name);

const UNANSWERED = ["NR-NODE-UNREACHABLE", "NR-NODE-TIMEOUT", "NR-CORE-DEADLINE", "NR-PEER-LINK"];

export type Tried = Pick<Assumption, "name" | "usedBy"> &
  (
    | { readonly outcome: "holds" }
    | { readonly outcome: "differs"; readonly how: string }
    /** The assumption wasn't checked, because the build breaks the assumption that `because` names. */
    | { readonly outcome: "untried"; readonly because: string }
  );

export interface Trial {
  readonly assumptions: readonly Tried[];
  /** The last answer to each request, or the first unexpected one. Only one is kept, as polling repeats requests. */
  readonly exchanges: readonly Exchange[];
}

/** Returns the result of `doctor`'s checks for a program that refuses the configuration files of all known releases. */
export function refusedTrial(how: string): Trial {
  const { name, usedBy } = files;
  return { assumptions: [{ name, usedBy, outcome: "differs", how }], exchanges: [] };
}

export type Flaw = Extract<Tried, { outcome: "differs" }>;

/** Checks that the nodes make a block, accept a payment and refuse a tampered proof. Returns the first failure. */
export async function flawOfProofs(site: Site): Promise<Flaw | undefined> {
  const withNeeds = (one: Assumption): Assumption[] => [one, ...one.needs.flatMap(withNeeds)];
  const { assumptions } = await tryAll(site, () => undefined, withNeeds(changedProof));
  return assumptions.find((one) => one.outcome === "differs");
}

/**
 * Tries all assumptions, concurrently where possible. An answer in an unknown format counts against its route,
 * whichever check received it, so that each difference is reported once. Rejects only if the signal aborts.
 */
export async function tryAll(
  site: Site,
  onTried: (total: number, tried: Tried) => void,
  wanted: readonly Assumption[] = ASSUMPTIONS,
): Promise<Trial> {
  const assumptions = ASSUMPTIONS.filter((one) => wanted.includes(one) && (one.appliesTo?.(site) ?? true));
  const absent = new Set(ASSUMPTIONS.filter((one) => !assumptions.includes(one)).map(({ name }) => name));
  const exchanges = new Map<string, Exchange>();
  const ofRoutes = new Map<string, string>();
  const results = new Map<string, Promise<Tried>>();
  const blocks: Bench["blocks"] = new Map();
  let lastProofAt = site.clock.now();
  const keeper = keeperFor(site);
  for (const { bound, transport } of [site.leader, site.follower]) keptBy(keeper, bound.name, transport);
  const restarts = new Restarts(site);

  const tryOne = async (assumption: Assumption): Promise<Tried> => {
    const { name, usedBy, needs, disturbs } = assumption;
    if (disturbs) await Promise.all([...results.values()]);
    for (const need of needs) {
      const before = await results.get(need.name);
      if (need === keepsRunning && before?.outcome === "differs" && restarts.areAllUp) continue;
      if (before?.outcome === "differs") return { name, usedBy, outcome: "untried", because: before.name };
      if (before?.outcome === "untried") return { ...before, name, usedBy };
    }
    let met: Difference | undefined;
    const note = (exchange: Exchange) => {
      const key = `${exchange.method} ${exchange.path} ${exchange.body}`;
      if (asksForProof(exchange)) lastProofAt = site.clock.now();
      const found = differenceIn(exchange);
      // Don't report a route that this release is known to lack.
      if (found && absent.has(found.route)) return;
      const earlier = exchanges.get(key);
      if (!earlier || !ofRoutes.size || !differenceIn(earlier)) exchanges.set(key, exchange);
      if (found && !ofRoutes.has(found.route)) ofRoutes.set(found.route, found.how);
      met = found ?? met;
    };
    const asked = (node: BenchProcess): BenchNode => {
      const interruptible = overlaid(node.transport, {
        request: (sent) => node.transport.request({ ...sent, signal: sent.signal ?? site.signal }),
      });
      const [who, transport] = [
        node.bound.name,
        overlaid(recording(interruptible, note), { keeper: node === site.solo ? undefined : keeper }),
      ];
      const services = createLogosServices(who, transport, site.signal);
      const [client, caller] = [createLogosClient(who, transport), new Caller(who, transport)];
      return { ...node, client, caller, services, reader: readerOf(caller, client, null) };
    };
    const nodes = { leader: asked(site.leader), follower: asked(site.follower), solo: asked(site.solo) };
    const bench = {
      ...site,
      ...nodes,
      blocks,
      exits: restarts.exits,
      lastProofAt: () => lastProofAt,
      hasLostNode: () => false,
    };
    const untried = (because: string): Tried => ({ name, usedBy, outcome: "untried", because });
    /**
     * Checks the assumption once. Returns null if a node exited during the check, so that the result can't be trusted.
     */
    const attempt = async (): Promise<Tried | null> => {
      const hasLostNode = disturbs || assumption === starts || needs.length === 0 ? () => false : restarts.watch();
      try {
        await assumption.try({ ...bench, hasLostNode });
        return { name, usedBy, outcome: "holds" };
      } catch (thrown) {
        site.signal.throwIfAborted();
        if (met && met.route !== name) return untried(met.route);
        if (thrown instanceof CodedError && UNANSWERED.includes(thrown.code)) {
          await site.clock.sleep(EXIT_NEWS_MS, site.signal);
          if (hasLostNode()) return null;
        }
        return { name, usedBy, outcome: "differs", how: errorText(thrown) };
      }
    };
    const again = async (): Promise<Tried> => {
      if (!restarts.areAllUp) return untried(keepsRunning.name);
      const result = await attempt();
      // If the repeated check fails, report the assumption as untested, not as broken. The first attempt may have
      // changed the chain.
      if (result) return result.outcome === "holds" ? result : untried(keepsRunning.name);
      await restarts.startEnded(bench);
      return { name, usedBy, outcome: "differs", how: `a node ended in both attempts: ${restarts.exits.at(-1)}` };
    };
    if (assumption === keepsRunning) await restarts.startEnded(bench);
    // After a node has exited, run the checks one at a time, so that none starts during a restart.
    const first = restarts.exits.length > 0 && !disturbs ? restarts.inTurn(bench, attempt) : attempt();
    return (await first) ?? (await restarts.inTurn(bench, again));
  };

  for (const assumption of assumptions) {
    results.set(
      assumption.name,
      tryOne(assumption).then((tried) => {
        onTried(assumptions.length, tried);
        return tried;
      }),
    );
  }
  const tried = new Map((await Promise.all(results.values())).map((one) => [one.name, one]));
  for (const [name, how] of ofRoutes) {
    tried.set(name, { name, usedBy: tried.get(name)?.usedBy ?? "steps", outcome: "differs", how });
  }
  return { assumptions: [...tried.values()], exchanges: [...exchanges.values()] };
}

/** The number of proofs to time. The fastest counts, because loading the keys and other processes only add delay. */
const PROOFS = 4;
const WITHIN_MS = 20_000;
const RETRY_MS = 100;

/**
 * Returns the time of a wallet's proof in ms; undefined if the node makes none. It uses a node that makes no blocks.
 */
export async function timeOfProof(site: Site): Promise<number | undefined> {
  const { follower, clock, signal } = site;
  const { wallet } = createLogosClient(FOLLOWER, keptBy(keeperFor(site), FOLLOWER, follower.transport));
  const key = keysOf(site, FOLLOWER).fees.public;
  const times: number[] = [];
  await follower.start();
  const limited = AbortSignal.any([signal, AbortSignal.timeout(WITHIN_MS)]);
  while (times.length < PROOFS && Math.min(...times) >= COSTLY_PROOF_MS && !follower.exit()) {
    const from = clock.now();
    try {
      await wallet?.prove?.(key, { signal: limited });
      times.push(Math.round(clock.now() - from));
    } catch (thrown) {
      signal.throwIfAborted();
      // Give up on other errors. The run itself reports a node that doesn't start or refuses the request.
      if (!(thrown instanceof CodedError) || thrown.code !== "NR-NODE-UNREACHABLE") break;
      await clock.sleep(RETRY_MS, signal);
    }
  }
  return times.length > 0 ? Math.min(...times) : undefined;
}
