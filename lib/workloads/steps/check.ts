import { type Duration, formatDuration } from "../../core/duration.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { orAbort, withDeadline } from "../../core/wait.ts";
import { counted } from "../../model/evidence/text.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { isPlainObject, readDuration, readWhole } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import { timeForBlocks } from "./deadline.ts";
import { argument, countsAsFailure, StepFailure, wrongUse } from "./failure.ts";
import { Outlook } from "./outlook.ts";
import type { Sight } from "./sight.ts";
import type { StepTools } from "./tools.ts";

/** Options that every wait has. */
export interface WaitOptions {
  /**
   * The time limit of the wait, which `--profile fast` doesn't shorten. The default is long enough for a healthy
   * network to make the necessary blocks.
   */
  readonly within?: Duration;
  /** Once the condition holds, it must keep holding for this time, or for this many more blocks. */
  readonly staysFor?: Duration | { readonly blocks: number };
}

/** Something that a step waits for. */
export interface Condition {
  /** The subject of the title. With `verb`, it forms a title such as `expect validator-1 to reach height 5`. */
  readonly subject: string;
  readonly verb: string;
  /** The user's own description of the check, if there is one. */
  readonly label?: string;
  /** The nodes that it watches; none if it concerns the whole network. */
  readonly nodes: readonly string[];
  /** The number of new blocks that the condition may need. The default deadline is derived from this number. */
  readonly blocks: number;
  /** Further time for the default deadline, in ms. */
  readonly extraMs?: number;
  /** The user's options. Keys other than those of {@link WaitOptions} must be in `ownOptions`. */
  readonly options: WaitOptions | undefined;
  readonly ownOptions?: readonly string[];
  /** All observations must hold, or with `not`, none may. If a node doesn't answer, the next poll tries again. */
  look(): readonly Sight[] | Promise<readonly Sight[]>;
}

/** Waits for a condition as a step. `expect(...).not` uses a version that waits for the opposite. */
export type Check = (condition: Condition) => Promise<void>;

/** The text of a failure describes at most this many observations. */
const MOST_SEEN = 4;
/** A poll that is under way at the deadline gets this long to end, in ms. */
const LAST_LOOK_MS = 5_000;

/** @param isWanted false for `not` */
export function checker(tools: StepTools, isWanted: boolean): Check {
  return (condition) => {
    const { subject, verb, label, nodes } = condition;
    const { within, stay } = readOptions(condition);
    const withinMs = within ?? timeForBlocks(tools, nodes, condition.blocks) + (condition.extraMs ?? 0);
    const expected = `${subject} ${isWanted ? "to" : "not to"} ${verb}`;
    const staying = stay && `stay so for ${"ms" in stay ? formatDuration(stay.ms) : counted(stay.blocks, "block")}`;
    const title = `expect ${expected}${staying ? `, and to ${staying}` : ""}`;
    return tools.step({ title, label, nodes, withinMs }, async () => {
      const watch = new Watch(tools, condition, isWanted);
      await watch.until(withinMs, `${expected} within ${formatDuration(withinMs)}`);
      if (stay) await watch.during(stay, `${expected}, and to ${staying}`);
    });
  };
}

type Stay = { readonly ms: number } | { readonly blocks: number };

function readOptions({ options = {}, ownOptions = [] }: Condition): { within?: number; stay?: Stay } {
  checkKeys("a wait", options, [...ownOptions, "within", "staysFor"]);
  const { within, staysFor } = options;
  const stay = (given: NonNullable<typeof staysFor>): Stay =>
    typeof given === "object"
      ? { blocks: argument(readWhole("staysFor blocks", given?.blocks, 1)) }
      : { ms: argument(readDuration("staysFor", given)) };
  return {
    ...(within !== undefined && { within: argument(readDuration("within", within)) }),
    ...(staysFor !== undefined && { stay: stay(staysFor) }),
  };
}

/** Refuses unknown options, because scenario files also run without a type check. */
export function checkKeys(call: string, options: unknown, known: readonly string[]): void {
  const list = `Options: ${known.join(", ")}.`;
  if (!isPlainObject(options)) throw wrongUse(`${call} needs an options object, not ${shown(options)}`, list);
  const unknown = Object.keys(options as object).find((key) => !known.includes(key));
  if (unknown === undefined) return;
  throw wrongUse(`${call} has no option ${shown(unknown)}`, `${didYouMean(unknown, known)}${list}`);
}

/** Polls one condition. */
class Watch {
  readonly #tools: StepTools;
  readonly #condition: Condition;
  readonly #isWanted: boolean;

  constructor(tools: StepTools, condition: Condition, isWanted: boolean) {
    this.#tools = tools;
    this.#condition = condition;
    this.#isWanted = isWanted;
  }

  async until(withinMs: number, expected: string): Promise<void> {
    const { clock, signal } = this.#tools.ctx;
    const deadline = clock.now() + withinMs;
    const outlook = new Outlook(this.#tools, deadline);
    for (;;) {
      const wrong = await this.#wrong(deadline);
      if (wrong.length === 0) return outlook.end();
      const crashes = this.#crashes();
      if (crashes.length > 0) throw this.#failure(expected, crashes);
      const ends =
        deadline + wrong.reduce((least, { graceMs = 0 }) => Math.min(least, graceMs), Number.POSITIVE_INFINITY);
      const left = ends - clock.now();
      if (left <= 0 || wrong.some(({ isFinal }) => isFinal)) throw this.#failure(expected, wrong);
      await this.#checkHope(outlook, expected, wrong);
      await clock.sleep(Math.min(this.#tools.lookMs, Math.max(0, ends - clock.now())), signal);
    }
  }

  /**
   * Checks that the condition keeps holding for the time or the number of blocks in `staysFor`. A node may fail to
   * answer in between, but the last poll must give a definite result.
   */
  async during(stay: Stay, expected: string): Promise<void> {
    const { clock, signal } = this.#tools.ctx;
    const { nodes } = this.#condition;
    const from = clock.now();
    const target = this.#height() + ("blocks" in stay ? stay.blocks : 0);
    const ends = from + ("ms" in stay ? stay.ms : 0);
    const deadline = ends + timeForBlocks(this.#tools, nodes, "blocks" in stay ? stay.blocks : 0);
    const outlook = new Outlook(this.#tools, deadline);
    for (;;) {
      await clock.sleep(this.#tools.lookMs, signal);
      const lacking = target - this.#height();
      const isOver = clock.now() >= ends && (lacking <= 0 || "ms" in stay);
      const wrong = await this.#wrong(deadline);
      const after = `after ${formatDuration(100 * Math.round((clock.now() - from) / 100))}, `;
      const changed = wrong.filter(({ holds }) => holds !== null);
      if (changed.length > 0) throw this.#failure(expected, changed, after);
      if (isOver && wrong.length === 0) return;
      if (wrong.length === 0) outlook.end();
      else await this.#checkHope(outlook, expected, wrong, after);
      if (clock.now() < deadline) continue;
      const stalled = { holds: null, seen: `the chain still lacked ${counted(lacking, "block")}` };
      throw this.#failure(expected, wrong.length > 0 ? wrong : [stalled], after);
    }
  }

  /** @throws StepFailure if the wait can no longer come true */
  async #checkHope(outlook: Outlook, expected: string, wrong: readonly Sight[], when = ""): Promise<void> {
    const { cluster } = this.#tools.ctx;
    const isDown = (name: string) => cluster.node(name).state === "stopped";
    const needOf = ({ holds, needs, nodes }: Sight) => (holds === null && nodes?.some(isDown) ? "step" : needs);
    const why = await outlook.whyHopeless(seenIn(wrong), wrong.map(needOf));
    if (why === null) return;
    const stuck = wrong.filter((sight) => needOf(sight) !== undefined);
    const { failure } = this.#failure(expected, stuck, when);
    throw new StepFailure({ ...failure, seen: `${failure.seen}; ${why}` });
  }

  /** Returns the crashes that make waiting pointless: of a watched node, or of all nodes that were running. */
  #crashes(): readonly Sight[] {
    const { ctx, dead, leftDown } = this.#tools;
    const isAnyUp = dead.size > 0 && ctx.cluster.running().length > 0;
    return [...dead].flatMap((name) => {
      const node = ctx.cluster.node(name);
      const matters = !leftDown.has(name) && (!isAnyUp || this.#condition.nodes.includes(name));
      if (node.state === "running" || !matters) return [];
      return [{ holds: null, seen: `${name} has ended: ${node.why}`, nodes: [name] }];
    });
  }

  /** Returns the greatest height of the watched nodes. */
  #height(): number {
    const { feed } = this.#tools.ctx;
    const watched = feed.views().filter(({ node }) => this.#condition.nodes.includes(node));
    return watched.length === 0 ? feed.head().height : Math.max(...watched.map(({ height }) => height));
  }

  /** Returns the observations that don't match what the step expects. */
  async #wrong(deadline: number): Promise<readonly Sight[]> {
    const { clock, signal } = this.#tools.ctx;
    try {
      const look = this.#condition.look();
      const timeoutMs = Math.max(0, deadline - clock.now()) + LAST_LOOK_MS;
      const limit = { clock, what: "the last look", timeoutMs, signal };
      const sights = look instanceof Promise ? await withDeadline(limit, (inner) => orAbort(look, inner)) : look;
      return sights.filter(({ holds }) => holds !== this.#isWanted);
    } catch (thrown) {
      signal.throwIfAborted();
      if (!(thrown instanceof CodedError) || !countsAsFailure(thrown)) throw thrown;
      const nodes = thrown instanceof StepFailure ? thrown.failure.nodes : [];
      return [{ holds: null, seen: errorText(thrown), ...(nodes.length > 0 && { nodes }) }];
    }
  }

  #failure(expected: string, wrong: readonly Sight[], when = ""): StepFailure {
    const nodes = [...new Set(wrong.flatMap((sight) => sight.nodes ?? this.#condition.nodes))];
    return new StepFailure({ nodes, expected, seen: when + seenIn(wrong) });
  }
}

function seenIn(wrong: readonly Sight[]): string {
  const more = wrong.length > MOST_SEEN ? [`and ${wrong.length - MOST_SEEN} more`] : [];
  return [...wrong.slice(0, MOST_SEEN).map((sight) => sight.seen), ...more].join("; ");
}
