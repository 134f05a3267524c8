/**
 * Generates the tables of docs/background/judgement.md between its `<!-- table: name -->` marks.
 *
 *   node bench/judgement-tables.ts            rewrites them
 *   node bench/judgement-tables.ts --check    exits with 1 when they are stale
 */
import { readFileSync, writeFileSync } from "node:fs";
import { formatDuration } from "../lib/core/duration.ts";
import { CountDistribution } from "../lib/core/statistics/count-distribution.ts";
import { GRACES } from "../lib/model/evidence/graces.ts";
import { LIVENESS_PROMISE, livenessLimits, shortestWindow } from "../lib/model/evidence/judgement/liveness-limits.ts";
import { longestSafePartition } from "../lib/model/evidence/judgement/partition.ts";
import { fillTables } from "../scripts/generate/marked-tables.ts";

const DOCUMENT = new URL("../docs/background/judgement.md", import.meta.url);
const F = 0.9;

const constant = (p: number, slots: number) => Array.from({ length: slots }, () => p);
const occupancy = (share: number) => 1 - (1 - F) ** share;

function shortestTable(): string {
  const rows = [0.95, 0.9, 0.85, 0.8, 0.7, 0.5, 0.3].map((p) => {
    const slots = shortestWindow(p);
    return [`${p}`, `${slots}`, `${slots * 2} s`];
  });
  return table(["probability that a slot has a block", "slots needed", "time with slots of 2 s"], rows);
}

function slownessTable(): string {
  const rows = [0.5, 0.7, 0.8, 0.9, 0.842 / 0.9].map((speed) => [
    speed === 0.842 / 0.9 ? "one of five nodes makes no blocks" : `${speed * 100} % speed`,
    ...[45, 150, 300, 600, 1_200].map((slots) => {
      const { minimumBlocks } = livenessLimits(constant(F, slots));
      return chance(new CountDistribution(constant(F * speed, slots)).below(minimumBlocks));
    }),
  ]);
  return table(["chain", "45 slots", "150 slots", "300 slots", "600 slots", "1,200 slots"], rows);
}

const SPLITS: readonly { readonly name: string; readonly sides: readonly number[] }[] = [
  { name: "half", sides: [1 / 2, 1 / 2] },
  { name: "1 of 3", sides: [2 / 3, 1 / 3] },
  { name: "1 of 4", sides: [3 / 4, 1 / 4] },
  { name: "1 of 5", sides: [4 / 5, 1 / 5] },
  { name: "2 of 5", sides: [3 / 5, 2 / 5] },
  { name: "1 of 10", sides: [9 / 10, 1 / 10] },
  { name: "3 sides of 2, 2, 1", sides: [2 / 5, 2 / 5, 1 / 5] },
];

function partitionTable(): string {
  const rows = SPLITS.map(({ name, sides }) => [
    name,
    ...[10, 20, 40, 80].map((k) => `${longestSafePartition({ sides: sides.map(occupancy), k })}`),
  ]);
  return table(["nodes cut off", "k = 10", "k = 20", "k = 40", "k = 80"], rows);
}

function graceTable(): string {
  const graces = [
    ["A node fails requests or refuses transactions", GRACES.answers],
    ["An embedded node doesn't receive transactions", GRACES.embeddedGossip],
    ["Nodes lose connections, and log errors about them", GRACES.deadConnection],
    ["A `logos` node doesn't receive transactions", GRACES.realGossip],
    ["A node's blocks get lost", GRACES.unheard],
  ] as const;
  return table(
    ["Effect", "Tolerated after a fault for"],
    graces.map(([effect, { ms }]) => [effect, formatDuration(ms)]),
  );
}

const TABLES: Readonly<Record<string, () => string>> = {
  "shortest-windows": shortestTable,
  slowness: slownessTable,
  "safe-partitions": partitionTable,
  graces: graceTable,
};

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.join(" | ")} |`;
  return [line(head), line(head.map((_, i) => (i === 0 ? "---" : "--:"))), ...rows.map(line)].join("\n");
}

/** Formats a computed probability, which is always below 1 even if rounding has made it 1. */
function chance(value: number): string {
  return percent(Math.min(value, 1 - Number.EPSILON));
}

/** Formats a share with three digits. Shows "100 %" and "0 %" only for exact values. */
function percent(share: number): string {
  if (share === 0 || share === 1) return `${share * 100} %`;
  if (share > 0.9995) return "> 99.9 %";
  if (share < 0.0001) return "< 0.01 %";
  return `${Number((share * 100).toPrecision(3))} %`;
}

const written = readFileSync(DOCUMENT, "utf8");
const current = fillTables("docs/background/judgement.md", written, TABLES);
if (!process.argv.includes("--check")) {
  writeFileSync(DOCUMENT, current);
  console.log(`docs/background/judgement.md: tables for a false alarm of ${LIVENESS_PROMISE.falseAlarm} written`);
} else if (current !== written) {
  console.error("docs/background/judgement.md is stale: run `node bench/judgement-tables.ts` and commit the result");
  process.exitCode = 1;
}
