import type { ExpectationName } from "../../expectations/built-in.ts";

/** Describes a check. `explain` prints all paragraphs, and the manual has only the first of each list. */
export interface CheckText {
  readonly catches: readonly [string, ...string[]];
  readonly misses: readonly [string, ...string[]];
}

export const CHECK_TEXTS: Readonly<Record<ExpectationName, CheckText>> = {
  agreement: {
    catches: [
      "The check fails if two nodes have different final blocks at the same height, or if a node replaces a final block.",
      "In the output, LIB means a node's last irreversible (final) block. The metric `naturalConflict` is the probability that a healthy network disagrees by chance.",
    ],
    misses: [
      "The check ignores forks among blocks that aren't final yet.",
      "The result is inconclusive if fewer than two nodes had final blocks, or if a running node no longer answered at the end. It is also inconclusive if your own steps, workloads or control calls kept nodes apart until both sides were final.",
    ],
  },
  "no-contradiction": {
    catches: [
      "The check fails if a node signs two blocks for the same slot. The check also fails if a node reports a height, slot or final block that its own blocks contradict, or a tip whose blocks it doesn't have.",
    ],
    misses: [
      "Double signing is found only among blocks whose leader is known.",
      "A node may sign twice for a slot if faults changed its clock and wiped its disk in between. The result is inconclusive if no node reported its chain.",
    ],
  },
  "no-unexpected-exit": {
    catches: ["The check fails if a node crashes or hangs although the scenario didn't stop or pause it."],
    misses: [
      "A hang that is shorter than `maxSilence` passes.",
      "A node that still answers requests but has stopped working also passes this check, and is caught by `keep-up` instead.",
      "On nodes that you attached to without `--run`, a restart of less than 10 s goes unnoticed.",
    ],
  },
  propagation: {
    catches: [
      "The check fails if too many of a node's blocks never become part of the chain, or never reach one of the node's neighbours.",
    ],
    misses: [
      "The check ignores blocks that were lost because of a fault, or to a competing block of about the same time.",
      "It also ignores blocks whose leader is unknown. Slow delivery alone fails a run only if you set a threshold.",
    ],
  },
  "keep-up": {
    catches: [
      "The check fails if a running node falls behind the other nodes and doesn't catch up, or if the chain stops growing on all nodes.",
      "Custom nodes without a blockchain fail if they aren't all ready again after the faults.",
    ],
    misses: [
      "A node that is behind passes as long as it is catching up.",
      "Nodes that a fault affects aren't compared until the time `afterFault` has passed. The result is inconclusive if the run gave up waiting for a node to recover, but can't prove that the node is behind.",
      "On a network that you attached to, the check doesn't fail if the whole chain stands still, because the block rate is unknown.",
    ],
  },
  ledger: {
    catches: [
      "The check finds wrong balances, double spends and other accounting errors. It replays each node's chain in an independent model of the ledger, and compares the result with the node's answers.",
      "A failure names the node, the reported and the correct value, and the first block at which the values differ.",
    ],
    misses: [
      "The check asks nodes about a sample of keys and transactions, so use `conservation` if you need every wallet checked.",
      "A wrong answer may pass if the node corrects it within two slots, or if new blocks keep arriving while the node is asked.",
      "If a block has an operation that the model doesn't know, the check warns and ignores whatever that operation may have changed.",
      "A `logos` node may list an included transaction as pending if the transaction reached the node after its block did.",
      "On `logos` nodes, the minimum fee covers only transfers, inscriptions and deposits. With `--node-source`, fees aren't checked.",
      "On `nomos` nodes, only the creation and spending of notes is checked, because their API reveals too little.",
      "The check is skipped on a network that you attached to, and if no node was running when the check tried to ask.",
    ],
  },
  "chain-rules": {
    catches: [
      "The check fails if a node breaks a rule of consensus, or if the node's API contradicts its own chain.",
      "The check reports the first time that each node breaks each of its rules.",
    ],
    misses: [
      "The check reads only a sample of old blocks again, so it can miss a single damaged block.",
      "The check ignores answers that disagree while a new block arrives, and errors within 5 s of a node's exit.",
      "A node doesn't have to keep its earlier blocks after a wipe, a restore from a snapshot or a change to another build.",
      "`nomos` nodes store no chain, so they may restart at the genesis.",
      "Rules that depend on the chain's settings are skipped if nomos-run can't be sure of those settings. The settings are uncertain on a network that you attached to, with `--node-files` or `--node-source`, and if a node's patch or arguments may change them.",
      "Three rules that depend on time are skipped if the machine's clock jumps during the run.",
      "The rules for prices and stake follow the node's source code of August 2026. The price of storage isn't checked after an operation of unknown size.",
    ],
  },
  leadership: {
    catches: [
      "The check fails if a node with stake follows the chain but stops making blocks, or makes far fewer blocks than its stake should win.",
      "If the node logs an error that no other node logs, the failure quotes that error.",
    ],
    misses: [
      "The check needs time: with five equal nodes, the others must win about 35 slots before an idle node fails.",
      "A node may miss 10 % of the slots that it should win, or 40 % on a chain with epochs, and any slot in which it is still computing a proof. A node may stop making blocks once a step has used its `stakeWallet`. The check is skipped if the stakes are unknown, as with `attach` or `--node-files`.",
    ],
  },
  "log-errors": {
    catches: [
      "The check fails if a node's log, in text or JSON, contains a panic, even if the process survives.",
      "A `logos` node also fails if it rejects its own block, finds its tree of blocks broken, or keeps running after one of its services has ended. Other unusual `ERROR` lines give a warning. The report groups similar errors, and lists the rarest first.",
    ],
    misses: [
      "Errors that healthy nodes log too, for example when a peer leaves, are only counted.",
      "The check tolerates a panic that follows a failed write to a full disk, or that leads to an exit which the scenario allows. A service may end when the disk is full, or in the last 5 s before its node exits. The check is skipped if the logs are empty, or if nomos-run didn't start the network and so has no logs. The result is inconclusive if the log of a node can't be read.",
    ],
  },
  "clean-stop": {
    catches: [
      "The check fails if a node hangs, crashes or panics when it is asked to stop.",
      "It examines every stop that a fault or a step requests, and also stops every node at the end of the run. A `logos` node gets SIGINT and is killed after 30 s, and other nodes get SIGTERM and are killed after 5 s.",
    ],
    misses: [
      "The check ignores a stop that comes before the node has answered its first request. It leaves a panic from before the request to `log-errors`.",
      "Nodes aren't stopped at the end if you may want to keep them running, or if stopping would delete their pods. In a large network, the check stops 32 nodes at a time for at most 10 s, so it may not reach every node. Nodes that you attached to, and `nomos` nodes in containers, aren't checked.",
    ],
  },
  steps: {
    catches: ["The check fails if one of the scenario's steps fails, and names the first failed step."],
    misses: ["The check covers only what your steps assert."],
  },
  compatibility: {
    catches: [
      "The check finds builds of the node, called *programs*, that can't work together. It fails if a node doesn't come back after an upgrade or rollback, if the node loses final blocks in the change, or if one build doesn't accept the blocks of another.",
      "It also fails if one build gets most of the other build's blocks with transactions late, as it does when it can't read their proposals and has to download them.",
    ],
    misses: [
      "The check ignores blocks that a node missed because of a fault or a recent start.",
      "If the builds have already exchanged a block, it leaves the misses after a restart of up to 10 s to the checks `propagation` and `agreement`.",
      "That doesn't excuse a node that misses blocks after its own upgrade or rollback.",
      "It notices late blocks only before the first fault, and only if two nodes run the build that made them.",
      "Unless `minAccepted` is 0, the result is inconclusive if only one build ran, or if two builds ran side by side too briefly.",
    ],
  },
  coverage: {
    catches: [
      "The check keeps a run from passing if the run tested less than you intended. It makes the run inconclusive if too many planned faults were skipped, if an upgrade stayed unfinished, or if the whole network was down for too long.",
      "The network counts as down while no node answers, or while every node is cut off from all others.",
    ],
    misses: [
      "The check says nothing about the nodes' correctness, so its outcome is never `failed`.",
      "An outage doesn't count while a planned fault stops all nodes or separates them.",
    ],
  },
  "fault-recovery": {
    catches: ["The check fails if a node doesn't recover from an injected fault within the time limit."],
    misses: [
      "The time limit for recovery is generous, so use `convergence` to require a quick recovery.",
      "The result is inconclusive if a fault had no observable effect, or if a planned kind of fault never happened.",
    ],
  },
  "transaction-inclusion": {
    catches: [
      "The check fails if nodes refuse valid transactions, lose them, or include them later than your limits allow.",
      "It also fails if a block contains a deliberately invalid transaction. A node must refuse a transaction that has a wrong signature, uses one note twice, or spends a note that a final block has already spent.",
    ],
    misses: [
      "While more than 200 transactions are pending, the check doesn't require nodes to pass transactions on.",
      "With `findLimit`, any number of transactions may be refused or stay unsent, because `findLimit` overloads the network on purpose. The result is inconclusive if no transaction was sent or accepted, or if no node answered when it was sent an invalid transaction.",
    ],
  },
  "transaction-throughput": {
    catches: ["The check fails if the chain includes fewer transactions per block or per second than you require."],
    misses: [
      "Transactions that are still pending when the traffic stops aren't counted.",
      "When you choose `atLeast`, expect about two blocks' worth of transactions to be missing from the total. The result is inconclusive if the traffic generator sent too few transactions to reach the required rate.",
    ],
  },
  "transaction-limit": {
    catches: [
      "The check fails if the highest sustainable transaction rate, as `findLimit` measures it, is below `atLeast`.",
      "Without `atLeast`, the check passes once the rate is known as precisely as you requested. In the result, `low` is the highest rate that the network sustained, and `high` is the lowest rate that overloaded it.",
    ],
    misses: [
      "The check knows nothing about rates outside the range that `findLimit` tries.",
      "The result is inconclusive if the measurements are too imprecise or contradict each other.",
    ],
  },
  "data-availability": {
    catches: [
      "The check fails if blobs don't reach the chain or can't be read back, or if nodes lose or corrupt their shares of a blob.",
      "At the end of the run, the check reads back every blob in the chain. It also reads one random blob after each block, even during faults, and counts these reads as `sampled`, `sampledWhole` and `sampledOutOfReach`.",
    ],
    misses: [
      "A node may lack its share if a fault affected that node or the executor when the blob was sent, or up to 10 s earlier.",
      "A share may also be missing if the node's disk was wiped later, or if the blob was sent in the first 3 s. The result is inconclusive if no blob was sent, if the run ended before the blobs were read, or if more than 1 % of the blobs were sent late or not at all.",
    ],
  },
  operations: {
    catches: [
      "The check fails if nodes mishandle the valid, invalid and conflicting transactions that the `operations` workload sends.",
    ],
    misses: [
      "The effect of the transactions on balances and notes is checked by `ledger` instead.",
      "The result is inconclusive if the chain made too few blocks to offer a missing transaction five times, or if a type of operation couldn't be tested.",
    ],
  },
  "odd-requests": {
    catches: [
      "The check fails if a node mishandles the malformed or extreme HTTP requests that the `odd-requests` workload sends.",
      "A failure names the route, the field and the unusual value, and quotes the start of the request.",
    ],
    misses: [
      "If an answer is larger than 64 MiB, only its HTTP status is checked.",
      "The embedded node may answer with status 500 when it is asked for a balance at an unknown block.",
    ],
  },
  "test-peer": {
    catches: [
      "The check fails if a node accepts the invalid blocks or messages that the test peer offers, or if the node stops accepting valid blocks.",
      "A violation names the test case, the way of delivery and the block in its fields `case`, `by` and `block`.",
    ],
    misses: [
      "Blocks that no node made are detected only in some runs.",
      "The result is inconclusive if one of the test peer's cases couldn't be tested, or if the run ended before all cases were tried.",
    ],
  },
  liveness: {
    catches: [
      "The check fails if the chain grows more slowly than bad luck can explain.",
      "On real nodes, the metrics `proposals` and `expectedProposals` tell you how many blocks the nodes proposed, and how many their stake should have won.",
    ],
    misses: [
      "A chain that is only slightly slow is caught only in a long run. With the default chain, a run of fewer than 38 slots is too short to pass, and is inconclusive.",
    ],
  },
  convergence: {
    catches: [
      "The check fails if the nodes don't share one chain soon after a fault ends.",
      "The shared chain must be at least as long as the network's chain was when the fault ended. Nodes that no fault affects must stay close to the other nodes throughout the run.",
    ],
    misses: [
      "If a second fault begins before the nodes have converged, only the recovery from the second fault is timed.",
      'With the tie-break rule `"first-seen"`, the time that nodes spend on equally long branches doesn\'t count. The result is inconclusive if the scenario has faults or sets `within`, but no fault took effect and ended. It also is if the run ended before the time limit.',
    ],
  },
  promptness: {
    catches: [
      "The check fails if a simulated node misses a single slot, or delays a single block or transaction.",
      "Other checks must allow for a busy machine, but in a simulation nothing is late by chance. `explore` adds `promptness` to simulated searches without a scenario file.",
    ],
    misses: [
      "The check works only with `--backend sim`.",
      "It ignores delays while any node is paused or has a wrong clock, and while any link is slow, lossy or cut in one direction. In a scenario with blobs, delays of blocks are ignored, because nodes first have to sample the blobs. `promptness` is skipped if a more lenient check, such as `keep-up`, has already failed.",
    ],
  },
  "fair-share": {
    catches: [
      "The check fails if a node made more or fewer of the chain's blocks than its stake explains.",
      "Choose slots that are long enough for your machine, because a block that takes longer than a slot to arrive tends to lose against other blocks.",
    ],
    misses: [
      "The check needs a long run: about 80 slots for five equal embedded nodes, and about 340 slots for four `logos` nodes.",
      "`nomos-run plan` warns if your run is too short. The limits are wider for real nodes, because their tie-break rule lets a healthy node win or lose all ties. The result is inconclusive if it depends on blocks whose leader is unknown.",
    ],
  },
  conservation: {
    catches: [
      "The check reads every wallet's balance, and fails if a balance doesn't match the transfers in the chain.",
      "It also fails if a transaction spends a note twice, or creates or destroys money other than by fees, deposits and rewards. Ten slots after the end of the run, no valid transaction may be left in a mempool.",
    ],
    misses: [
      "The mempool of a `logos` node is checked only if the node made a block while the check waited.",
      "On `nomos` nodes, only the transfers are checked. The result is inconclusive if no balance could be read, or if the chain has an operation that nomos-run doesn't know.",
    ],
  },
  divergence: {
    catches: [
      "Use this check to show that a long partition splits the network permanently. `divergence` replaces `agreement`, and passes only if two nodes disagree about a final block.",
      "It also lets the scenario have partitions that would otherwise be refused as too long.",
    ],
    misses: [
      "If the nodes never disagree, the result is inconclusive rather than failed, because one side of the partition may have made too few blocks by chance.",
    ],
  },
  resources: {
    catches: ["The check fails if any node uses more CPU time or memory than you allow."],
    misses: [
      "The check reads each process's usage from `/proc` once a second. The result is therefore inconclusive in simulations, and on systems other than Linux. Docker doesn't report a container's peak, so a limit on memory can't pass with the `compose` backend.",
      "If a fault ends a process, the check doesn't see the last second of that process.",
    ],
  },
  growth: {
    catches: [
      "The check finds leaks in long runs. It fails if a node's memory, disk use, open files or threads keep growing as the chain gets longer. Keep the traffic steady, because rising traffic looks like a leak.",
    ],
    misses: [
      "The check ignores the first fifth of each process's blocks, as a warm-up. Only the `local` backend measures disk use, and the `compose` backend counts neither files nor threads. nomos-run refuses the check in a simulation, and in a run that is too short for `minBlocks` blocks.",
    ],
  },
  thresholds: {
    catches: [
      "The check fails if a metric breaks a limit that you set.",
      "The report draws each sampled metric with its limits, and `why` tells you during which faults the limit was broken.",
    ],
    misses: [
      "The result is inconclusive if the run doesn't know the metric exactly enough to tell whether the limit held.",
      "The result is inconclusive if a metric has no samples.",
    ],
  },
  promql: {
    catches: [
      "The check sends a query to your Prometheus server once a second, and fails if a series breaks your limit.",
      "For a range query such as `lag[1m]`, the worst sample counts. A syntax error or a refused login stops the command before any node starts.",
    ],
    misses: [
      "The result is inconclusive if, for at least half of the run, the query matched no series or only samples from before the run.",
      "The result is also inconclusive if the values cover less time than `for`, or if only an incomplete answer broke the limit.",
    ],
  },
  bench: {
    catches: [
      "The check measures how quickly the nodes' HTTP endpoints answer, and fails if they are slower than you allow.",
      "It measures in two phases: while the traffic runs, and again when the network is idle. The report shows the distribution of the response times.",
    ],
    misses: [
      "The check sends one request at a time, so it doesn't test concurrent requests.",
      "The measured times include the time that nomos-run needs to read each answer. Requests are sent in batches, and a failed request loses the times of its batch. The result is inconclusive if these times could have broken the limit, or if fewer than 100 samples remain. In a simulation, a node that runs answers every request in 2 ms.",
    ],
  },
  logs: {
    catches: [
      "The check fails if a node's log contains a line that you forbid, or lacks a line that you require.",
      "A failure quotes the first five forbidden lines of each node.",
    ],
    misses: [
      "Logs are searched line by line after the nodes have stopped, so a pattern can't span several lines.",
      "Escape sequences and line endings are removed before the search. The result is inconclusive if a log couldn't be read.",
    ],
  },
  sometimes: {
    catches: [
      "The check keeps a run from passing if the situation that you want to test never occurred. A run that never reaches the required state is inconclusive, and not failed.",
    ],
    misses: [
      "The check doesn't know why a state was reached.",
      "For example, healthy networks fork too, so a fork doesn't prove that your partition had an effect.",
    ],
  },
};
