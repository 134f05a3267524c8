import { CodedError, errorText, must } from "../../core/errors.ts";
import type { Random } from "../../core/random.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { EventData } from "../../model/events/events.ts";
import type { PeerLink, Way } from "../../model/peer.ts";
import type { RunContext } from "../../model/run-context.ts";
import { linkFaultsOf } from "../faults/run/links.ts";
import { Bridge, hasBlock, PeerEnd, sourcesFor, untested } from "./bridge.ts";
import { CASE_KINDS, type PeerCase } from "./cases.ts";
import type { Bench } from "./trials.ts";

export type Tried = EventData<"peer.tried">;

/** After a link is cut, wait this long for the blocks that were already in transit to arrive. */
const CUT_MS = 500;

/** Returns true for the errors that leave a case untested. Other checks judge a node that doesn't answer. */
export function isUntested(thrown: unknown): thrown is CodedError {
  return thrown instanceof CodedError && /^NR-(?:PEER|NODE)-/.test(thrown.code);
}

export function joinPeer({ cluster, signal }: RunContext, node: string): Promise<PeerLink> {
  return must(cluster.joinPeer, "the backend's test peer")(node, signal);
}

/**
 * The test peer's session with one node under test. A second node, which supplies valid blocks, is cut off from the
 * network from the first case until `end` is called.
 */
export class Session {
  readonly #ctx: RunContext;
  readonly #node: string;
  readonly #random: Random;
  readonly #links: PeerLink[] = [];
  readonly #proofs = new Map<Way, Promise<void>>();
  readonly #forged: HeaderId[] = [];
  #bench: Promise<Bench> | undefined;
  #isCut = false;
  #bytesBefore: number | undefined;

  constructor(ctx: RunContext, node: string, random: Random) {
    this.#ctx = ctx;
    this.#node = node;
    this.#random = random;
  }

  /** Runs one case, and records its outcome. @param n the number of its action */
  async run(name: PeerCase, by: Way, n?: number): Promise<Tried> {
    const { clock, events, signal } = this.#ctx;
    const common = { ...(n !== undefined && { n }), node: this.#node, case: name, by, since: clock.now() };
    let tried: Tried;
    try {
      this.#bench ??= this.#open();
      const bench = await this.#bench;
      if (!this.#proofs.has(by)) this.#proofs.set(by, this.#prove(bench, by, false));
      await this.#proofs.get(by);
      await bench.bridge.level();
      tried = { ...common, ...(await CASE_KINDS[name].run(bench, by)) };
    } catch (thrown) {
      signal.throwIfAborted();
      if (!isUntested(thrown)) throw thrown;
      tried = { ...common, outcome: "untested", said: errorText(thrown) };
    }
    if (tried.block !== undefined && !tried.isCopy) this.#forged.push(tried.block);
    events.emit("peer.tried", tried);
    return tried;
  }

  /** Checks that the node still accepts valid blocks, measures its memory, and looks for the invalid blocks again. */
  async conclude(): Promise<void> {
    const { events, signal } = this.#ctx;
    if (!this.#bench || this.#proofs.size === 0) return;
    const bench = await this.#bench;
    let doubt: string | undefined;
    const note = (thrown: unknown) => {
      signal.throwIfAborted();
      if (!isUntested(thrown)) throw thrown;
      doubt ??= errorText(thrown);
    };
    await this.#measure().catch(note);
    for (const [by, proof] of this.#proofs) await proof.then(() => this.#prove(bench, by, true)).catch(note);
    // Ask the nodes for the invalid blocks once more. A node may have accepted one only after its case had ended, and
    // the run's regular polls can miss a block on a side branch.
    const taken: { node: string; block: HeaderId }[] = [];
    const look = async (node: string) => {
      for (const block of this.#forged) if (await hasBlock(this.#ctx, node, block)) taken.push({ node, block });
    };
    for (const node of await this.#awake()) await look(node).catch(note);
    events.emit("peer.left", { node: this.#node, taken, ...(doubt !== undefined && { doubt }) });
    await bench.bridge.level(0).catch(note);
  }

  /** Heals the cut, and closes the links. */
  async end(): Promise<void> {
    const { cluster } = this.#ctx;
    // The cut must also end if the run's signal has aborted.
    if (this.#isCut) await linkFaultsOf(cluster).lift({ cluster, signal: new AbortController().signal }, this);
    // The teardown may have ended the peer's process already.
    await Promise.allSettled(this.#links.map((link) => link.close()));
  }

  async #open(): Promise<Bench> {
    const ctx = this.#ctx;
    const { clock, cluster, events, nodeKind, plan, signal } = ctx;
    const random = this.#random;
    const awake = await this.#awake();
    const from = sourcesFor(plan, this.#node).find(({ name }) => awake.includes(name))?.name;
    if (from === undefined) throw untested("no other node with a stake of its own is running");
    const endAt = async (name: string) => {
      const link = await joinPeer(ctx, name);
      this.#links.push(link);
      return new PeerEnd(ctx, name, link, random);
    };
    const [target, source] = [await endAt(this.#node), await endAt(from)];
    events.emit("peer.joined", { node: this.#node, source: from });
    this.#bytesBefore = await this.#residentBytes();
    const cut = { delayMs: 0, jitterMs: 0, loss: 1 };
    const others = plan.topology.nodes.filter(({ name }) => name !== from);
    this.#isCut = true;
    await linkFaultsOf(cluster).impose(
      ctx,
      this,
      others.flatMap(({ name }) => [
        { from, to: name, ...cut },
        { from: name, to: from, ...cut },
      ]),
    );
    await clock.sleep(CUT_MS, signal);
    const rules = must(nodeKind.peer?.(plan), "the rules of the test peer");
    return {
      ctx,
      rules,
      target,
      random,
      unexplained: 0,
      bridge: new Bridge(ctx, target, source),
      join: () => joinPeer(ctx, this.#node),
    };
  }

  /** Returns the nodes that run and aren't paused. */
  async #awake(): Promise<string[]> {
    const { cluster } = this.#ctx;
    const names = cluster.running().map(({ planned }) => planned.name);
    const looks = await Promise.all(names.map((name) => cluster.observe(name)));
    return names.filter((_, i) => !looks[i]?.paused);
  }

  /** Checks that the node accepts a valid block that is delivered the same way. Otherwise a refusal proves nothing. */
  async #prove({ bridge, rules, target }: Bench, by: Way, isLast: boolean): Promise<void> {
    const { clock, events } = this.#ctx;
    const block = must((await bridge.withheld(1, (next) => rules.offerOf(next)[by] !== undefined))[0], "a true block");
    const since = clock.now();
    const isTaken = await target.takes(by, block);
    events.emit("peer.proved", { node: this.#node, by, block: block.id, isTaken, isLast, since });
    if (!isTaken) throw untested(`${this.#node} didn't take a true block by ${by}, so a refusal would prove nothing`);
  }

  async #measure(): Promise<void> {
    const bytes = await this.#residentBytes();
    if (bytes === undefined || this.#bytesBefore === undefined) return;
    this.#ctx.events.emit("peer.measured", { node: this.#node, grownBytes: bytes - this.#bytesBefore });
  }

  async #residentBytes(): Promise<number | undefined> {
    return (await this.#ctx.cluster.usage?.(this.#node))?.residentBytes;
  }
}
