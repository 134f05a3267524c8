import { errorText } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { EventData, EventOf } from "../../model/events/events.ts";
import { faultsAt } from "../../model/evidence/folds/faults.ts";
import { addToGroup, type Complaint, complaintIn, type LineGroup, stemOf } from "../../model/evidence/log-groups.ts";
import { fingerprint } from "../../model/evidence/text.ts";
import { asTextLine } from "../../model/logs/log-json.ts";
import { isCutNote } from "../../model/logs/log-limit.ts";
import {
  type LoggedPanic,
  panicIn,
  plainLine,
  repeatedPanics,
  shortened,
  timeOfLine,
  withFollowing,
} from "../../model/logs/log-text.ts";
import { panicsOf } from "../../model/node/node-stop.ts";
import type { RunContext } from "../../model/run-context.ts";
import type { Violation } from "../../model/verdict.ts";
import { cleanStop, judgedStops } from "../clean-stop.ts";
import { KnownFaults, knownFaultsFor } from "../judging/known-faults.ts";
import { countOf, errorViolation, type FaultsAt, type Group, panicViolation } from "./findings.ts";
import { missedTransactions, ownTransactions } from "./lacked-transactions.ts";
import { becameCore, foldCalmTimes, foldMoments, ranOn } from "./moments.ts";

/** A node may take this long, in ms, to finish processing the test peer's last message. */
const LINGERS_MS = 15_000;

/** Returns a predicate for the errors that nodes log when they refuse the test peer's messages during its visits. */
function provokedErrors({ nodeKind, plan, recorded = [] }: RunContext): (message: string, t: number) => boolean {
  const joins = recorded.filter((event) => event.type === "peer.joined" && event.source !== undefined);
  const pattern = joins.length > 0 ? nodeKind.peer?.(plan).provoked : undefined;
  if (!pattern) return () => false;
  const heals = recorded.filter((event) => event.type === "links.set" && event.conditions.length === 0);
  const visits = joins.map(({ t, seq }) => ({ from: t, to: heals.find((heal) => heal.seq > seq)?.t ?? Infinity }));
  return (message, t) => pattern.test(message) && visits.some(({ from, to }) => from <= t && t <= to + LINGERS_MS);
}

/**
 * The maximum numbers of recorded error groups per run, and of different panics per node. The limits apply separately
 * to new findings and to those of known bugs.
 */
const MOST_GROUPS = 100;
const MOST_WORDINGS = 500;
const OFTEN = 10;
const MOST_PANICS = { all: 100, ofOnePlace: 5 };
/** A quick filter for lines that may be errors. Most lines aren't, and this test is much cheaper than parsing them. */
const MAY_MATTER = /ERROR|FATAL|panic|^\{/;
/** The words in which systems and databases report a write to a full disk. */
export const FAILED_WRITE =
  /no space left|disk is full|file too large|disk quota|\bE(?:NOSPC|FBIG|DQUOT)\b|os error 2[78]\b|\bIO error: /i;
/** One thread may panic this long before another logs the failed write, in ms. */
const LOGGED_WITHIN_MS = 2_000;

type Panicked = EventData<"log.panicked">;
type Wording = NonNullable<EventData<"log.read">["wordings"]>[number];
type Allowed = NonNullable<EventData<"node.ended">["panics"]>[number];

interface LoggedError {
  readonly line: string;
  readonly first: Complaint;
  readonly node: string;
  readonly t: number;
}

/** Reads the log of every node, and records its panics and the groups of its errors. */
export function readErrors(ctx: RunContext): void {
  const { cluster, events, plan } = ctx;
  if (!cluster.log) return;
  const errors = new Errors(ctx);
  const unread: { node: string; why: string }[] = [];
  for (const { name } of plan.topology.nodes) {
    try {
      errors.read(name, cluster.log(name));
    } catch (thrown) {
      unread.push({ node: name, why: errorText(thrown) });
    }
  }
  for (const panic of errors.panics()) events.emit("log.panicked", panic);
  events.emit("log.read", { ...errors.summary(), ...(unread.length > 0 && { unread }) });
}

/**
 * Groups the errors in the logs of several nodes. A group keeps only its first line, so all its lines must match the
 * same known bugs.
 */
class Errors {
  readonly #ctx: RunContext;
  readonly #active: FaultsAt;
  readonly #known: KnownFaults;
  /**
   * One matcher for each known bug. It tests single lines, so it omits the conditions that apply to a whole group of
   * lines.
   */
  readonly #ofLines: readonly KnownFaults[];
  readonly #usualGroups = new Map<string, LineGroup>();
  /** In both maps, the outer key lists the known bugs that the lines match. */
  readonly #otherGroups = new Map<string, Map<string, LineGroup>>();
  readonly #panics = new Map<string, Map<string, Panicked>>();
  readonly #cut: string[] = [];
  readonly #wordings = new Map<string, Wording>();
  /** The number of lines of each wording since each start of a node. */
  readonly #repeats = new Map<string, number>();
  #momentOf: ReturnType<typeof foldMoments> | undefined;
  readonly #starts: readonly EventOf<"node.started">[];
  /** The log lines in which a node reports a missing transaction that its own chain contains. */
  readonly #ofOwnTx = new WeakSet<Complaint>();
  /** The log lines that report the end of a service while its node kept running. */
  readonly #ofEndedService = new WeakSet<Complaint>();
  /** The usual errors that no fault explains. */
  readonly #calmGroups = new Map<string, LineGroup>();
  #isCalm: ((t: number) => boolean) | undefined;
  /** The times at which each node logged a failed write. */
  readonly #failedWrites = new Map<string, number[]>();
  #missedTx: ReturnType<typeof missedTransactions> | undefined;
  #hasTx: ReturnType<typeof ownTransactions> | undefined;
  #isProvoked: ReturnType<typeof provokedErrors> | undefined;
  #logs = 0;
  #lines = 0;
  #errors = 0;

  constructor(ctx: RunContext) {
    const { plan, nodeKind, recorded: events = [] } = ctx;
    const knownFaults = knownFaultsFor({ plan, events, knownFaults: nodeKind.knownFaults }, "log-errors");
    this.#ctx = ctx;
    this.#active = faultsAt(events);
    this.#starts = events.filter((event) => event.type === "node.started");
    this.#known = new KnownFaults({ plan, events, knownFaults });
    this.#ofLines = knownFaults.map(
      ({ where: { count: _count, nodes: _nodes, ...where }, ...fault }) =>
        new KnownFaults({ plan, events, knownFaults: [{ ...fault, where }] }),
    );
  }

  read(node: string, log: Iterable<string>): void {
    const ends: LoggedError[] = [];
    try {
      for (const error of this.#errorsIn(node, log)) {
        if (this.#mayBePlannedEnd(error)) ends.push(error);
        else this.#noteError(error);
      }
    } finally {
      // Only the edge service ends on purpose. If the log gives two different reasons for a service's end, another
      // service has ended too.
      const reasons = ends
        .filter(({ t }) => ranOn(this.#ctx.recorded ?? [], node, t))
        .map(({ first }) => first.template);
      const isPlanned = new Set(reasons).size <= 1;
      for (const end of ends) this.#noteError(end, isPlanned);
    }
  }

  /** Yields the errors of a node's log, and notes its panics on the way. */
  *#errorsIn(node: string, log: Iterable<string>): Generator<LoggedError> {
    const { cluster, plan, recorded = [], wallAtStart } = this.#ctx;
    const allowed = recorded.flatMap((one) => (one.type === "node.ended" && one.node === node && one.panics) || []);
    // The check `clean-stop` reports these panics.
    const judged = plan.expectations.some(({ kind, custom }) => kind === cleanStop.kind && !custom)
      ? judgedStops(recorded)
      : [];
    const ofStops = judged.filter((stop) => stop.node === node).flatMap(panicsOf);
    const isRepeat = repeatedPanics();
    let isFirst = true;
    let dated = "";
    for (const [written, following] of withFollowing(log)) {
      this.#lines++;
      if (isFirst) this.#logs++;
      if (isFirst && isCutNote(written)) this.#cut.push(node);
      isFirst = false;
      if (/^\d{4}-/.test(written)) dated = written;
      if (!MAY_MATTER.test(written)) continue;
      const line = asTextLine(plainLine(written));
      const time = timeOfLine(line);
      if (time !== null) dated = line;
      const t = Math.round((time ?? timeOfLine(dated) ?? wallAtStart) - wallAtStart);
      // The logs of nodes that this run didn't start go back further than the run.
      if (t < 0 && !cluster.starts) continue;
      const panic = panicIn(line, following);
      if (FAILED_WRITE.test(line + (panic?.message ?? ""))) getOrMake(this.#failedWrites, node, () => []).push(t);
      const first = panic ? undefined : complaintIn(line);
      if (first?.isError) yield { line, first, node, t };
      const logged = panic && { ...panic, ...(time !== null && { time }) };
      if (logged && !isRepeat(logged) && !takeFrom(allowed, logged) && !takeFrom(ofStops, panic))
        this.#notePanic({ node, ...panic, ...(time !== null && { at: t }), count: 1 });
    }
  }

  panics(): readonly Panicked[] {
    const all = [...this.#panics.values()].flatMap((panics) => [...panics.values()]);
    return all.map((panic) => (this.#lacksFailedWrite(panic) ? { ...panic, withoutFailedWrite: true } : panic));
  }

  #lacksFailedWrite({ node, at }: Panicked): boolean {
    if (at === undefined) return false;
    const disks = (this.#ctx.recorded ?? []).filter((event) => event.type === "node.disk");
    const disk = disks.findLast((one) => one.node === node && one.t <= at);
    if (disk?.condition !== "full") return false;
    return !this.#failedWrites.get(node)?.some((t) => t >= disk.t - 1 && t <= at + LOGGED_WITHIN_MS);
  }

  summary(): EventData<"log.read"> {
    const others = [...this.#otherGroups.values()]
      .flatMap((groups) => [...groups.values()].map((group) => this.#recorded(group)))
      .sort((a, b) => Number(!a.isGrave) - Number(!b.isGrave) || countOf(a) - countOf(b) || a.at - b.at);
    const byFault = Map.groupBy(others, (group) => this.#known.take(errorViolation(group, this.#active))?.fault);
    const groups = [
      ...[...byFault.values()].flatMap((alike) => alike.slice(0, MOST_GROUPS)),
      ...[...this.#usualGroups].map(([usual, group]) => ({
        ...this.#recorded(group),
        usual,
        ...this.#calmCounts(usual),
      })),
    ];
    const wordings = this.#wordings.size > 0 && { wordings: [...this.#wordings.values()] };
    return { logs: this.#logs, lines: this.#lines, errors: this.#errors, groups, ...wordings, cut: this.#cut };
  }

  #noteError(error: LoggedError, isPlannedEnd = false): void {
    const { line, first, node, t } = error;
    this.#errors++;
    const { nodeKind, plan, recorded: events = [] } = this.#ctx;
    const said = nodeKind.protocol?.readLine?.(line);
    const lacked = said?.type === "lacks" ? this.#whyLacked(said.txPrefix, node, t) : undefined;
    const listed = nodeKind.usualErrors?.find(({ pattern }) => pattern.test(first.message));
    const isUnplannedEnd = !isPlannedEnd && nodeKind.serviceEnded?.test(first.message) === true;
    this.#noteWording(error, listed !== undefined || said?.type === "lacks", isUnplannedEnd);
    const usual = lacked === "missed" ? { name: "missed transaction" } : (listed ?? this.#provoked(first, t));
    if (usual) {
      this.#isCalm ??= foldCalmTimes({ events, plan });
      if (this.#isCalm(t)) addToGroup(this.#calmGroups, first, { node, t }, usual.name);
      return addToGroup(this.#usualGroups, first, { node, t }, usual.name);
    }
    const endsService = isUnplannedEnd && ranOn(events, node, t);
    if (endsService) this.#ofEndedService.add(first);
    const lacksOwnTx = lacked === "own";
    if (lacksOwnTx) this.#ofOwnTx.add(first);
    const alone = () => this.#recorded({ first, firstAt: t, pieces: [], counts: new Map([[node, 1]]) });
    const fits = this.#fits(() => errorViolation(alone(), this.#active));
    const groups = getOrMake(this.#otherGroups, fits, () => new Map<string, LineGroup>());
    addToGroup(groups, first, { node, t }, `${endsService} ${lacksOwnTx} ${first.module} ${first.template}`);
  }

  #noteWording({ first, node, t }: LoggedError, isKnown: boolean, isUnplannedEnd: boolean): void {
    const { module, template, message } = first;
    const own = this.#starts.filter((start) => start.node === node);
    const life = own.findLast((start) => start.t <= t) ?? own[0];
    const program = life?.program?.name;
    if (!life || program === undefined || this.#wordings.size >= MOST_WORDINGS) return;
    const stem = stemOf(shortened(template));
    const isGrave = this.#isGrave(message) || isUnplannedEnd;
    const key = `${program} ${module} ${stem} ${isKnown}`;
    const repeats = (this.#repeats.get(`${life.seq} ${key}`) ?? 0) + 1;
    this.#repeats.set(`${life.seq} ${key}`, repeats);
    this.#momentOf ??= foldMoments(this.#ctx.recorded ?? []);
    const moments = new Set(this.#wordings.get(key)?.moments).add(this.#momentOf(node, life.start, t));
    if (repeats >= OFTEN) moments.add("often");
    const marks = { ...(isGrave && { isGrave }), ...(isKnown && { isKnown }) };
    this.#wordings.set(key, { program, module, stem, ...marks, moments: [...moments] });
  }

  #mayBePlannedEnd({ first, node, t }: LoggedError): boolean {
    const { nodeKind, recorded = [] } = this.#ctx;
    return nodeKind.serviceEnded?.test(first.message) === true && becameCore(recorded, node, t);
  }

  #isGrave(message: string): boolean {
    const { graveErrors = [] } = this.#ctx.nodeKind;
    return graveErrors.some((pattern) => pattern.test(message));
  }

  /** Names an error with which a node refuses what the test peer has sent. */
  #provoked({ message }: Complaint, t: number): { readonly name: string } | undefined {
    this.#isProvoked ??= provokedErrors(this.#ctx);
    return this.#isProvoked(message, t) ? { name: "refused test peer" } : undefined;
  }

  #calmCounts(usual: string): Pick<Group, "calmCounts"> {
    const calm = this.#calmGroups.get(usual);
    return calm ? { calmCounts: Object.fromEntries(calm.counts) } : {};
  }

  /** Tells why a node lacks a transaction. Undefined if nothing explains it. */
  #whyLacked(txPrefix: string, node: string, t: number): "own" | "missed" | undefined {
    const { plan, recorded: events = [] } = this.#ctx;
    this.#hasTx ??= ownTransactions(events, plan.consensus.slotMs);
    if (this.#hasTx(node, txPrefix, t)) return "own";
    this.#missedTx ??= missedTransactions({ events, plan });
    return this.#missedTx(node, txPrefix) ? "missed" : undefined;
  }

  #recorded({ first, firstAt, lastAt, counts }: LineGroup): Group {
    const { module, message, template } = first;
    return {
      module,
      template: shortened(template),
      message: shortened(message),
      at: firstAt,
      ...(lastAt !== undefined && { lastAt }),
      counts: Object.fromEntries(counts),
      ...(this.#isGrave(message) && { isGrave: true }),
      ...(this.#ofEndedService.has(first) && { isGrave: true, endsService: true }),
      ...(this.#ofOwnTx.has(first) && { lacksOwnTx: true }),
    };
  }

  #notePanic(panic: Panicked): void {
    const fits = this.#fits(() => panicViolation(panic, this.#active));
    const panics = getOrMake(this.#panics, `${panic.node} ${fits}`, () => new Map<string, Panicked>());
    // Add the message's last words to the key: a fingerprint has only its start, but a chain of errors ends with the
    // root cause.
    const end = panic.message.endsWith("...") ? "" : fingerprint(panic.message.split(" ").slice(-3).join(" "));
    const key = `${panic.location} ${fingerprint(panic.message)} ${end}`;
    const ofPlace = [...panics.values()].filter(({ location }) => location === panic.location);
    const isTooMany = !panics.has(key) && (panics.size >= MOST_PANICS.all || ofPlace.length >= MOST_PANICS.ofOnePlace);
    const noted = isTooMany ? ofPlace.at(-1) : getOrMake(panics, key, (): Panicked => ({ ...panic, count: 0 }));
    if (!noted) return;
    if (isTooMany) noted.hasOtherMessages = true;
    noted.count++;
    if (panic.at !== undefined) noted.lastAt = panic.at;
  }

  /** Returns a key for the known bugs that a single line fits. */
  #fits(findingOf: () => Violation): string {
    return this.#ofLines.map((fault) => fault.take(findingOf()) !== undefined).join();
  }
}

/** Removes one panic that equals this one from a list. Returns false if the list has none. */
function takeFrom(panics: Allowed[], { location, message, time }: LoggedPanic): boolean {
  const index = panics.findIndex((one) => one.location === location && one.message === message && one.time === time);
  return index >= 0 && panics.splice(index, 1).length > 0;
}
