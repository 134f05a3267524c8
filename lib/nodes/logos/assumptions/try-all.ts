import { errorText } from "../../../core/errors.ts";
import { Caller } from "../../client/caller.ts";
import { createLogosClient, createLogosServices } from "../client.ts";
import { overlaid } from "../overlaid.ts";
import { keepsRunning, lostItsNode } from "./alive.ts";
import { type Difference, differenceIn, type Exchange, recording } from "./answers.ts";
import type { Assumption, Bench, BenchNode, BenchProcess, Site } from "./bench.ts";
import { OF_CHAIN } from "./chain.ts";
import { files, OF_FILES, strictCheck } from "./files.ts";
import { OF_PROCESS } from "./process.ts";
import { OF_SERVICES } from "./services.ts";
import { OF_TRANSACTIONS } from "./transactions.ts";

/** Each stands after those that it needs. The stand-in of the tests must meet them all too. */
const ASSUMPTIONS = [
  ...OF_FILES,
  ...OF_CHAIN,
  strictCheck,
  ...OF_TRANSACTIONS,
  ...OF_SERVICES,
  keepsRunning,
  ...OF_PROCESS,
];

export type Tried = Pick<Assumption, "name" | "usedBy"> &
  (
    | { readonly outcome: "holds" }
    | { readonly outcome: "differs"; readonly how: string }
    /** `because` names the assumption that differs. */
    | { readonly outcome: "untried"; readonly because: string }
  );

export interface Trial {
  readonly assumptions: readonly Tried[];
  /** The last answer to each request, or the first that differs. Waits repeat theirs many times. */
  readonly exchanges: readonly Exchange[];
}

/** Returns the trial of a program that refuses the files of all releases. */
export function refusedTrial(how: string): Trial {
  const { name, usedBy } = files;
  return { assumptions: [{ name, usedBy, outcome: "differs", how }], exchanges: [] };
}

/**
 * Tries all assumptions, side by side where they allow that. An answer of an unknown form counts against its route,
 * whichever assumption got it, so that one difference shows only once. Rejects only if the signal aborts.
 */
export async function tryAll(site: Site, onTried: (total: number) => void): Promise<Trial> {
  const assumptions = ASSUMPTIONS.filter(({ appliesTo }) => appliesTo?.(site) ?? true);
  const exchanges = new Map<string, Exchange>();
  const ofRoutes = new Map<string, string>();
  const results = new Map<string, Promise<Tried>>();
  const blocks: Bench["blocks"] = new Map();

  const tryOne = async (assumption: Assumption): Promise<Tried> => {
    const { name, usedBy, needs, disturbs } = assumption;
    if (disturbs) await Promise.all([...results.values()]);
    for (const need of needs) {
      const before = await results.get(need.name);
      if (before?.outcome === "differs") return { name, usedBy, outcome: "untried", because: before.name };
      if (before?.outcome === "untried") return { ...before, name, usedBy };
    }
    let met: Difference | undefined;
    const note = (exchange: Exchange) => {
      const key = `${exchange.method} ${exchange.path} ${exchange.body}`;
      const found = differenceIn(exchange);
      const earlier = exchanges.get(key);
      if (!earlier || !ofRoutes.size || !differenceIn(earlier)) exchanges.set(key, exchange);
      if (found && !ofRoutes.has(found.route)) ofRoutes.set(found.route, found.how);
      met = found ?? met;
    };
    const asked = (node: BenchProcess): BenchNode => {
      const interruptible = overlaid(node.transport, {
        request: (sent) => node.transport.request({ ...sent, signal: sent.signal ?? site.signal }),
      });
      const [who, transport] = [node.bound.name, recording(interruptible, note)];
      const services = createLogosServices(who, transport, site.signal);
      return { ...node, client: createLogosClient(who, transport), caller: new Caller(who, transport), services };
    };
    const nodes = { leader: asked(site.leader), follower: asked(site.follower), solo: asked(site.solo) };
    try {
      await assumption.try({ ...site, ...nodes, blocks });
      return { name, usedBy, outcome: "holds" };
    } catch (thrown) {
      site.signal.throwIfAborted();
      if (met && met.route !== name) return { name, usedBy, outcome: "untried", because: met.route };
      if (await lostItsNode(site, assumption, thrown))
        return { name, usedBy, outcome: "untried", because: keepsRunning.name };
      return { name, usedBy, outcome: "differs", how: errorText(thrown) };
    }
  };

  for (const assumption of assumptions) {
    results.set(
      assumption.name,
      tryOne(assumption).finally(() => onTried(assumptions.length)),
    );
  }
  const tried = new Map((await Promise.all(results.values())).map((one) => [one.name, one]));
  for (const [name, how] of ofRoutes) {
    tried.set(name, { name, usedBy: tried.get(name)?.usedBy ?? "steps", outcome: "differs", how });
  }
  return { assumptions: [...tried.values()], exchanges: [...exchanges.values()] };
}
