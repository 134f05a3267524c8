import { realpathSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { argumentError, optionError } from "../../core/refusals.ts";
import { type CallRequest, callControl, controlUrlOf } from "../../host/control-client.ts";
import { attempt } from "../../host/files/attempt.ts";
import { folderOfRun, listRuns } from "../../host/processes/runs.ts";
import { type CallName, CONTROL_CALLS, type NetworkStatus } from "../../model/control-calls.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import { printable, printableJson } from "../../report/printable.ts";
import { tableText } from "../../report/screen.ts";
import { FAULT_KINDS, type FaultName, faultMethod } from "../../workloads/faults/kinds.ts";
import type { Arguments } from "../arguments.ts";
import { type CommandDetail, JSON_OPTION } from "../command.ts";
import type { CliContext } from "../context.ts";

interface Verb {
  /** Its arguments. One that ends in `...` takes all that are left. */
  readonly takes: readonly string[];
  readonly flags?: readonly string[];
  request?(words: readonly string[], args: Arguments): CallRequest;
}

const HASH = /^[0-9a-f]{64}$/;
const ON_NODE: Verb = { takes: ["NODE"], request: ([name]) => ({ name }) };
const numberOr = (word = "") => (/^\d+$/.test(word) ? Number(word) : word);
const nodesIn = (args: Arguments) => (args.has("on") ? args.values("on") : undefined);

const VERBS: Readonly<Partial<Record<CallName | "url", Verb>>> = {
  status: { takes: [] },
  url: { takes: [] },
  stop: ON_NODE,
  kill: ON_NODE,
  start: ON_NODE,
  restart: ON_NODE,
  pause: ON_NODE,
  resume: ON_NODE,
  partition: { takes: ["NODE..."], request: (targets) => ({ body: { targets } }) },
  delay: {
    takes: ["DELAY", "NODE..."],
    flags: ["jitter"],
    request: ([delay, ...targets], args) => ({ body: { targets, delay, jitter: args.value("jitter") } }),
  },
  cut: { takes: ["NODE..."], request: (nodes) => ({ body: { nodes } }) },
  slow: {
    takes: ["DELAY", "NODE..."],
    flags: ["jitter"],
    request: ([delay, ...nodes], args) => ({ body: { nodes, delay, jitter: args.value("jitter") } }),
  },
  heal: { takes: [] },
  pay: {
    takes: ["FROM", "TO", "AMOUNT"],
    flags: ["via", "replaces", "reversible"],
    request: ([from, to, amount], args) => ({
      body: {
        from,
        to,
        amount: numberOr(amount),
        via: args.value("via"),
        replaces: args.value("replaces"),
        reversible: args.has("reversible") || undefined,
      },
    }),
  },
  reorg: {
    takes: ["TRANSACTION"],
    flags: ["to"],
    request: ([transaction], args) => ({ body: { transaction, to: args.value("to") } }),
  },
  mine: {
    takes: ["[BLOCKS]"],
    flags: ["on"],
    request: ([blocks = "1"], args) => ({ body: { blocks: numberOr(blocks), on: nodesIn(args) } }),
  },
  wait: {
    takes: ["HEIGHT|TRANSACTION"],
    flags: ["final", "on", "within", "real-time"],
    request: ([what = ""], args) => ({
      body: {
        ...(/^\d{1,15}$/.test(what) ? { height: Number(what) } : { transaction: what }),
        final: args.has("final"),
        on: nodesIn(args),
        within: args.value("within"),
        realTime: args.has("real-time") || undefined,
      },
    }),
  },
  skip: {
    takes: ["DURATION|epoch|TRANSACTION"],
    flags: ["on"],
    request: ([what = ""], args) => ({
      body: {
        ...(what === "epoch" ? { epoch: "next" } : HASH.test(what) ? { transaction: what } : { duration: what }),
        on: nodesIn(args),
      },
    }),
  },
};

/** The client of the control API. */
export const ctlCommand: CommandDetail = {
  options: [
    {
      flags: "--run <run>",
      summary:
        "The run whose network to control; by default the network in NOMOS_CONTROL, or the only network that is up",
    },
    { flags: "--jitter <time>", summary: "With delay: add a random extra delay of up to this time" },
    {
      flags: "--via <node>",
      summary: "With pay: the node to send the payment through; by default the first running node",
    },
    { flags: "--replaces <transaction>", summary: "With pay: spend the same notes as this earlier payment" },
    { flags: "--reversible", summary: "With pay: cut the node off first, so that reorg can take the payment back" },
    { flags: "--to <wallet>", summary: "With reorg: who gets the money instead; by default the sender" },
    { flags: "--final", summary: "With wait: the height or transaction must be final" },
    {
      flags: "--on <node>",
      summary: "With wait, mine and skip: a node to wait for; by default all running nodes",
      repeatable: true,
    },
    {
      flags: "--within <time>",
      summary: "With wait: the timeout; by default long enough that a healthy network almost never misses it",
    },
    { flags: "--real-time", summary: "With wait: skip no time, even on a fast clock" },
    JSON_OPTION,
  ],
  fromProject: () => [],
  examples: [
    ["ctl status", "show the nodes and their heights"],
    ["ctl stop validator-1", "stop a node or service; also kill, start, restart, pause and resume"],
    ["ctl partition validator-1", "cut nodes off from the others"],
    ["ctl delay 200ms validator-1", "delay their links"],
    ["ctl heal", "end all partitions and delays"],
    ["ctl pay alice bob 10", "pay, and print the transaction's hash"],
    ["ctl mine 3", "make the next blocks; at once with up --clock fast"],
    ["ctl reorg $payment", "take back a payment that was made with --reversible"],
    ["ctl wait 20 --final", "wait for a height, or for a transaction by its hash"],
    ["ctl skip 1h", "skip time, with up --clock fast; also to the next epoch, or until a transaction is final"],
    ["ctl url", "print the URL of the control API"],
  ],
  async run(args, context) {
    const [written = "", ...words] = args.positionals;
    // Accept `sleep` as an alias of `skip`, because that is its name in steps.
    const word = written === "sleep" ? "skip" : written;
    const request = readVerb(word, words, args);
    const url = urlOf(args.value("run"), context);
    const { output } = context;
    if (word === "url") return output.write(args.has("json") ? `${JSON.stringify({ url })}\n` : `${url}\n`);
    const answer = await callControl(url, word as CallName, request);
    if (args.has("json")) output.write(`${printableJson(answer, 2)}\n`);
    else if ("transaction" in answer) output.write(`${printable(answer.transaction)}\n`);
    else if (word === "status" && "run" in answer) output.write(statusText(answer));
  },
};

function readVerb(word: string, words: readonly string[], args: Arguments): CallRequest {
  const verb = Object.hasOwn(VERBS, word) ? VERBS[word as CallName] : undefined;
  if (!verb) throw argumentError(`ctl has no call ${JSON.stringify(word)}`, hintFor(word));
  const { takes, flags = [] } = verb;
  const usage = `Usage: nomos-run ctl ${[word, ...takes].join(" ")}`;
  const missing = takes[words.length];
  if (missing !== undefined && !missing.startsWith("[")) throw argumentError(`${missing} is missing`, usage);
  if (words.length > takes.length && !takes.at(-1)?.endsWith("...")) {
    throw argumentError(`ctl ${word} doesn't take ${JSON.stringify(words[takes.length])}`, usage);
  }
  const all = Object.values(VERBS).flatMap((other) => other.flags ?? []);
  const foreign = all.find((flag) => args.has(flag) && !flags.includes(flag));
  if (foreign !== undefined) throw optionError(`ctl ${word} has no option --${foreign}`, usage);
  return verb.request?.(words, args) ?? {};
}

function hintFor(word: string): string {
  const fault = (Object.keys(FAULT_KINDS) as FaultName[]).find((kind) => kind === word || faultMethod(kind) === word);
  if (fault)
    return "Only a scenario injects this fault. Run one against the network with nomos-run attach FILE --run RUN.";
  const former = Object.entries(CONTROL_CALLS).flatMap(([name, call]) => ("isFormer" in call ? name : []));
  return nearestOrAll(
    word,
    Object.keys(VERBS).filter((name) => !former.includes(name)),
  );
}

function urlOf(written: string | undefined, { env, folder: here }: CliContext): string {
  const given = env["NOMOS_CONTROL"];
  if (written === undefined && given) {
    if (/^http:\/\/(127\.0\.0\.1|localhost):\d+\/\w+$/.test(given)) return given;
    throw noNetwork(
      "NOMOS_CONTROL is not the URL of a control API",
      "Unset it, or set it to what nomos-run ctl url prints.",
    );
  }
  const up = listRuns().flatMap((run) => {
    const folder = run.runner && folderOfRun(run);
    const url = folder && controlUrlOf(folder);
    return folder && url ? [{ runId: run.runId, folder, url, isHere: folder.startsWith(join(here, "/")) }] : [];
  });
  const near = up.some(({ isHere }) => isHere) ? up.filter(({ isHere }) => isHere) : up;
  const meant =
    written === undefined
      ? near
      : written === "latest"
        ? near.slice(-1)
        : up.filter(({ runId }) => runId.startsWith(idIn(written, here)));
  const [first, second] = meant;
  if (first && !second) return first.url;
  // Networks of other projects are listed by their folder, so that the user can tell them apart.
  const choices = (first ? meant : up).map(({ runId, folder, isHere }) => (isHere ? runId : folder));
  const choose = `Choose one with --run: ${choices.join(", ")}.`;
  if (first) throw noNetwork(`${meant.length} networks are up`, choose);
  if (up.length > 0) throw noNetwork(`no network of run ${JSON.stringify(written)} takes calls`, choose);
  throw noNetwork("no network takes calls", "Start one with nomos-run up FILE. Those that --keep left up take none.");
}

/** Returns the run id, or id prefix, in an argument. A path may lead through a link, such as `.nomos-run/latest`. */
function idIn(written: string, here: string): string {
  const real = written.includes("/") ? attempt(() => realpathSync(resolve(here, written))) : null;
  return basename(real ?? written);
}

function noNetwork(message: string, hint: string): CodedError {
  return new CodedError("NR-CONTROL-NETWORK", message, { hint });
}

function statusText({ run, time, slot, nodes, links }: NetworkStatus): string {
  const rows = nodes.map(({ name, state, height, finalHeight, api }) =>
    [name, state, height ?? "-", finalHeight ?? "-", api].map(String),
  );
  const table = tableText([["NODE", "STATE", "HEIGHT", "FINAL", "API"], ...rows]);
  return `run ${run}, slot ${slot}, ${time}\n${table}${links.map((text) => `in force: ${printable(text)}\n`).join("")}`;
}
