import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { API_PAGE } from "../../../scripts/generate/api-page.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";
import { typeCheck } from "../../support/type-check.ts";
import { blocksOf } from "../../unit/docs/extract.ts";

/** Declares the names that the examples use. */
const PRELUDE = `
import { all, defineConfig, deploy, leaders, majority, minority, nodeKind, one, run, scenario, share, task } from "nomos-run";
import type * as N from "nomos-run";
declare const topology: N.TopologyBuilder, txs: N.TransactionsBuilder, da: N.DataAvailabilityBuilder, chaos: N.ChaosBuilder;
declare const inscriptions: N.InscriptionsBuilder, ops: N.OperationsBuilder, requests: N.OddRequestsBuilder;
declare const cases: N.TestPeerBuilder, bench: N.BenchBuilder, plan: N.WrittenPlan, etcd: N.DefinedNodeKind<object>;
declare const tools: N.Steps, node: N.StepNode, other: N.StepNode, wallet: N.StepWallet, bob: N.StepWallet, hash: string;
declare const tx: N.StepTransaction, payments: N.StepTransactions, indexer: N.StepService, snapshot: N.Snapshot;
declare const peer: N.StepPeer, stream: N.NodeStream<unknown>, watch: Awaited<ReturnType<N.StepNode["watchBlocks"]>>;
declare const ctx: N.WorkloadContext, client: N.NodeClient, block: N.SeenBlock, evidence: N.Evidence;
declare const cluster: N.DeployedCluster, from: N.Wallet, to: N.Wallet, sent: Awaited<ReturnType<N.DeployedCluster["transfer"]>>;
declare const context: N.TaskContext<never, "keys" | "archive">;
const { nodes, service, expect, faults, testPeer, snapshots, step, until, sleep, record, byHand } = tools;
const { cluster: { control }, feed } = ctx;
const { render, connect, lacks } = etcd;
`;

test("the example of each method of the API compiles", MAIN_PATH, async (t) => {
  const examples = blocksOf(API_PAGE);
  assert.ok(examples.length > 250, `only ${examples.length} examples were found`);
  // Each example gets a block of its own, in which nothing can be exported.
  const blocks = examples.map(({ at, text }) => {
    const code = text.replace(/^\./, 'scenario("example").').replace(/^export (?:default )?/, "");
    return `{ ${code.replaceAll("\n", " ")} } // ${at}`;
  });
  const lines = [...PRELUDE.split("\n"), ...blocks];
  const folder = scratch(t);
  writeFileSync(join(folder, "examples.ts"), lines.join("\n"));
  const { stdout, status } = await typeCheck(folder);
  const said = stdout.replaceAll(/^examples\.ts\((\d+),\d+\)/gm, (_, line: string) => lines[Number(line) - 1] ?? "");
  assert.equal(status, 0, said);
});
