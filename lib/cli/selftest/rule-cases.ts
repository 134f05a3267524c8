import { chainRules } from "../../expectations/chain-rules.ts";
import type { ScenarioBuilder } from "../../scenario/builder/scenario.ts";
import type { SelftestCase } from "./case.ts";

const ALL = [0, 1, 2, 3, 4];

const says = (...names: readonly RegExp[]) => ({ expectation: chainRules.kind, names });
const restarted = (it: ScenarioBuilder) =>
  it.enableNodeControl().chaosWith((chaos) => chaos.restart({ at: "36s", targets: "validator-2" }));

/** Nodes that follow the chain and agree on it, but break one rule of consensus or of the API. */
export const RULE_CASES: readonly SelftestCase[] = [
  {
    name: "forget-recent-blocks",
    what: "a restarted node loads only its final blocks, and gets the rest from its peers at once",
    caught: says(/validator-2 lost blocks over a restart/),
    misbehaviour: { kind: "forget-recent-blocks" },
    nodes: [2],
    extend: restarted,
  },
  {
    name: "forget-final-block",
    what: "a restarted node takes back its final blocks for three slots",
    caught: says(/validator-2 took back final blocks over a restart/),
    misbehaviour: { kind: "forget-final-block" },
    nodes: [2],
    extend: restarted,
  },
  {
    name: "finalise-early",
    what: "one node finalises each block one block too soon",
    caught: says(/validator-2 had its last final block 9 blocks below its tip/),
    misbehaviour: { kind: "misplace-final-block", by: -1 },
    nodes: [2],
  },
  {
    name: "finalise-late",
    what: "one node finalises each block one block too late",
    caught: says(/validator-2 had its last final block 11 blocks below its tip/),
    misbehaviour: { kind: "misplace-final-block", by: 1 },
    nodes: [2],
  },
  {
    name: "build-on-old-block",
    what: "one leader builds on the parent of its tip in every fifth slot",
    caught: says(/validator-2 made block \w+ of slot \d+ at height \d+, although its tip was already/),
    misbehaviour: { kind: "build-on-old-block" },
    nodes: [2],
    drive: "120s",
  },
  {
    name: "step-back",
    what: "one node goes back by two blocks in every tenth slot",
    caught: says(/validator-2 moved to a shorter chain/),
    misbehaviour: { kind: "step-back" },
    nodes: [2],
  },
  {
    name: "keep-first-branch",
    what: "one node keeps the branch that it saw first, although the smaller id wins a tie",
    caught: says(/validator-2 knew the better branch/),
    misbehaviour: { kind: "keep-first-branch" },
    nodes: [2],
    drive: "300s",
  },
  {
    name: "run-ahead",
    what: "every node begins each slot one slot too soon",
    caught: says(/validator-\d had block \w+ as its tip .* before its clock reached/),
    misbehaviour: { kind: "run-ahead" },
    nodes: ALL,
  },
  {
    name: "misdate-block",
    what: "every node shows one block with an earlier slot than its parent",
    caught: says(/accepted block \w+ of slot 0 at height \d+, although its parent has slot/),
    misbehaviour: { kind: "misdate-block", fromSlot: 20 },
    nodes: ALL,
  },
  {
    name: "cut-headers",
    what: "one node leaves the oldest id out of its lists of headers",
    caught: says(/validator-2 listed nothing in place \d+ among the headers/),
    misbehaviour: { kind: "cut-headers" },
    nodes: [2],
  },
  {
    name: "lose-old-blocks",
    what: "one node no longer serves its old final blocks",
    caught: says(/validator-2 didn't have block \w+, which its own chain has/),
    misbehaviour: { kind: "lose-old-blocks" },
    nodes: [2],
    drive: "120s",
  },
  {
    name: "change-old-blocks",
    what: "one node serves its old final blocks with another slot",
    caught: says(/validator-2 served block \w+ with slot \d+, but it was first seen with slot/),
    misbehaviour: { kind: "change-old-blocks" },
    nodes: [2],
    drive: "120s",
  },
  {
    name: "skip-final-blocks",
    what: "one node leaves a third of its final blocks out of its stream",
    caught: says(/validator-2 left the blocks? at .* out of its stream of final blocks/),
    misbehaviour: { kind: "skip-final-blocks", percent: 33 },
    nodes: [2],
  },
  {
    name: "repeat-final-blocks",
    what: "one node streams a third of its final blocks twice",
    caught: says(/validator-2 streamed the final block at height (\d+) after that at height \1/),
    misbehaviour: { kind: "repeat-final-blocks", percent: 33 },
    nodes: [2],
  },
  {
    name: "doze",
    what: "every node does nothing for 25 slots, and then goes on",
    caught: says(/no node's chain grew for/),
    misbehaviour: { kind: "doze", fromSlot: 20, slots: 25 },
    nodes: ALL,
    drive: "120s",
  },
];
