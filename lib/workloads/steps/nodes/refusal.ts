import type { NodeEnd } from "../../../model/backend/cluster.ts";
import { shown } from "../../../plan/shown.ts";
import { type Check, checkKeys } from "../check.ts";
import { wrongUse } from "../failure.ts";
import type { Sight } from "../sight.ts";
import type { StepTools } from "../tools.ts";
import { Launch } from "./launch.ts";
import { SETTINGS, settingsWith, startsOf } from "./start-options.ts";
import type { StartOptions } from "./step-node.ts";
import { nodesText } from "./views.ts";

/** Waits for a start to fail. */
export interface StartWaits {
  /**
   * Starts each node, and waits until it exits with an error. The exit doesn't count as a crash, and later starts don't
   * reuse the options. The step fails as soon as a node goes online.
   * @example await expect(node).toRefuseToStart({ args: ["--no-such-flag"] });
   */
  toRefuseToStart(options?: RefusedStartOptions): Promise<void>;
}

/** The options of `toRefuseToStart`. */
export interface RefusedStartOptions extends StartOptions {
  /** A text or pattern that the node must log before it exits. */
  readonly saying?: string | RegExp;
}

/** A node may try its peers several times before it gives up. */
const GIVE_UP_MS = 40_000;

export function startWaits(tools: StepTools, nodes: readonly string[], check: Check): StartWaits {
  return {
    toRefuseToStart(options = {}) {
      const ownOptions = [...SETTINGS, "saying"];
      checkKeys("toRefuseToStart", options, [...ownOptions, "within"]);
      const { saying } = options;
      if (saying !== undefined && !(saying instanceof RegExp) && typeof saying !== "string") {
        throw wrongUse(`saying needs a text or a pattern, not ${shown(saying)}`, "Write saying: /unknown field/.");
      }
      const attempts = nodes.map((name) => attempt(tools, name, options));
      const verb = `refuse to start${saying === undefined ? "" : `, saying ${textOf(saying)}`}`;
      const look = () => Promise.all(attempts.map((one) => one()));
      return check({
        subject: nodesText(nodes),
        verb,
        nodes,
        blocks: 0,
        extraMs: GIVE_UP_MS,
        options,
        ownOptions,
        look,
      });
    },
  };
}

/** Returns a function that polls one node's start. Its first call starts the node. */
function attempt(tools: StepTools, name: string, options: RefusedStartOptions): () => Promise<Sight> {
  const { cluster } = tools.ctx;
  const starts = startsOf(tools, "toRefuseToStart");
  if (cluster.node(name).state === "running") {
    throw wrongUse(`toRefuseToStart needs a stopped node, but ${name} is running`, "Stop it first.");
  }
  const earlier = starts.settingsOf(name);
  const launch = new Launch(tools, name, settingsWith(tools, "toRefuseToStart", name, options));
  let begun: Promise<void> | undefined;
  let undo: readonly (() => void)[] = [];
  let end: NodeEnd | undefined;
  let outcome: Sight | undefined;

  const begin = async () => {
    const noteEnd = (one: NodeEnd) => {
      if (one.node === name) end = one;
    };
    undo = [starts.allowExit(name), cluster.onEnd(noteEnd)];
    await launch.begin();
  };
  const conclude = (sight: Omit<Sight, "nodes">) => {
    for (const one of undo) one();
    outcome = { ...sight, nodes: [name], isFinal: true };
    return outcome;
  };
  return async () => {
    begun ??= begin();
    await begun;
    if (outcome) return outcome;
    if (end) {
      starts.choose(name, earlier);
      tools.leftDown.add(name);
      return conclude(await judgeExit(launch, end, options.saying));
    }
    if (!(await launch.isAtWork())) return { holds: null, seen: `${name} is still running`, nodes: [name] };
    launch.join();
    return conclude({ holds: false, seen: `${name} has started, and is at work` });
  };
}

async function judgeExit(launch: Launch, { node, why, code, expected }: NodeEnd, saying: string | RegExp = "") {
  const matches = (line: string) => (saying instanceof RegExp ? line.search(saying) !== -1 : line.includes(saying));
  const isSaid = saying === "" || (await launch.hasLogged(matches));
  const lack = isSaid ? "" : `; no line of its log has ${textOf(saying)}`;
  return { holds: expected && code !== 0 && isSaid, seen: `${node} has ended: ${why}${lack}${await launch.logEnd()}` };
}

function textOf(saying: string | RegExp): string {
  return saying instanceof RegExp ? String(saying) : shown(saying);
}
