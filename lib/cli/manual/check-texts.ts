import type { ExpectationName } from "../../expectations/built-in.ts";

/** Describes kinds of violation that have one explanation. */
export interface ViolationText {
  /** The rules of the chain that these violations break. */
  readonly rules?: readonly string[];
  readonly kinds: readonly string[];
  readonly meaning: string;
  readonly isWarning?: true;
  /** The fields by which a known bug can match the violation. */
  readonly fields?: string;
}

/** Describes a check. `explain` prints all paragraphs, and the manual has only the first of each list. */
export interface CheckText {
  readonly catches: readonly [string, ...string[]];
  readonly misses: readonly [string, ...string[]];
  readonly violations?: readonly ViolationText[];
}

/** The violations that any check can report. */
export const SHARED_VIOLATIONS: readonly ViolationText[] = [
  {
    kinds: ["known-fault-absent"],
    meaning: "A known bug that the scenario declares didn't occur in this run.",
    isWarning: true,
  },
];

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
    violations: [
      { kinds: ["final-blocks-conflict"], meaning: "Two nodes have different final blocks at the same height." },
      { kinds: ["final-block-reverted"], meaning: "A node replaced a block that it had reported as final." },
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
    violations: [{ kinds: ["silence"], meaning: "A running node didn't answer for longer than `maxSilence`." }],
  },
  propagation: {
    catches: [
      "The check fails if too many of a node's blocks never become part of the chain, or never reach one of the node's neighbours.",
    ],
    misses: [
      "The check ignores blocks that were lost because of a fault, or to a competing block of about the same time.",
      "It also ignores blocks whose leader is unknown. Slow delivery alone fails a run only if you set a threshold.",
    ],
    violations: [
      {
        kinds: ["unheard"],
        meaning: "Too many of a node's blocks didn't become part of the chain.",
        fields:
          "`node`, `downMs` (how long the node was down in its last restart before its blocks got lost), `heardBefore` (how many of the node's blocks reached other nodes by gossip between its restart and its first lost block), `usualError` (the name of a normally harmless error that this node logged more often than any other node), `peersDownMs` (the longest downtime among the node's peers, if all of them have restarted since the node started), `receivedPercent` (the percentage of other nodes' blocks that the node received by gossip between its peers' restart and its first lost block)",
      },
      {
        kinds: ["dead-link"],
        meaning: "A node's blocks don't reach one of its neighbours.",
        fields:
          "`node` (the sender), `peer` (the receiver), `downMs` (how long the node was down in its last restart before its blocks got lost)",
      },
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
    violations: [
      { kinds: ["node behind"], meaning: "A node stayed behind the other nodes without catching up." },
      { kinds: ["chain-stalled", "standstill"], meaning: "The chain stopped growing on all nodes." },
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
    violations: [
      {
        kinds: ["value-created", "value-destroyed", "note-created-twice"],
        meaning: "A transaction creates or destroys money, or creates a note that already exists.",
      },
      { kinds: ["fee-too-low"], meaning: "A transaction in the chain pays less than the minimum fee." },
      { kinds: ["included-twice"], meaning: "The same transaction is in the chain twice." },
      {
        kinds: ["unknown-root", "root-too-old", "note-too-young"],
        meaning:
          "A transfer of private notes spends from a root that its chain lacks, that has expired, or that doesn't contain the note yet.",
      },
      {
        kinds: ["spent-twice", "spent-unknown-note", "spent-locked-note", "spent-foreign-note", "locked-unknown-note"],
        meaning:
          "A transaction uses a note that is already spent, doesn't exist, is locked or belongs to someone else.",
      },
      {
        kinds: ["channel-forked", "channel-of-another"],
        meaning: "A message doesn't follow its channel's previous message, or its signer may not write to the channel.",
      },
      {
        kinds: ["declared-twice", "unknown-declaration", "nonce-reused"],
        meaning:
          "An operation repeats a service provider's declaration, names an unknown declaration, or reuses a nonce.",
      },
      {
        kinds: ["wrong-balance", "spent-note-listed", "unknown-note-listed", "note-missing", "wrong-note-value"],
        meaning: "A node reports a wrong balance or wrong notes for a key.",
      },
      {
        kinds: ["wrong-older-holdings"],
        meaning: "A node reports a key's current balance and notes correctly, but answers wrongly for an older block.",
      },
      {
        kinds: ["balance-fails", "balance-outdated", "balance-inconsistent"],
        meaning: "A node can't report a balance, or its answer is outdated or inconsistent.",
      },
      {
        kinds: ["wrong-status", "included-but-pending"],
        meaning: "A node reports a wrong status for a transaction, or lists an included transaction as pending.",
      },
      {
        kinds: ["wrong-mempool-count", "pending-but-unknown"],
        meaning:
          "A node's list of pending transactions disagrees with the count or the statuses that the node reports.",
      },
      {
        kinds: ["server-error"],
        meaning: "A node keeps answering one of the check's requests with an HTTP status of 500 or more.",
      },
      {
        kinds: ["wrong-channel-tip", "wrong-declaration"],
        meaning:
          "A node reports the wrong message as a channel's newest, or reports a service provider's declaration wrongly.",
      },
      {
        kinds: ["funded-with-unusable-note", "funded-but-left-out"],
        meaning: "A node's wallet funds a transaction in such a way that no block includes it.",
      },
      {
        kinds: ["funded-twice"],
        meaning: "A node's wallet uses the same note for two payments within seven blocks, on any branch.",
      },
      {
        kinds: ["not-compared"],
        meaning: "A node didn't answer the check's requests at the end of the run.",
        isWarning: true,
      },
      {
        kinds: ["unknown-operation"],
        meaning: "A block has an operation that the check's model of the ledger doesn't know.",
        isWarning: true,
      },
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
    violations: [
      {
        rules: ["final-blocks-stay"],
        kinds: ["final-block-fell-back", "final-block-changed-branch"],
        meaning: "A final block must stay final, even when the node restarts.",
      },
      {
        rules: ["final-blocks-are-deep"],
        kinds: ["final-too-early", "final-too-late", "final-block-unknown"],
        meaning:
          "A node's last final block must be k blocks below its tip, where k is the security parameter. The last final block may be deeper while the node bootstraps.",
      },
      {
        rules: ["restarts-keep-blocks", "restored-states-load"],
        kinds: ["height-fell-over-restart"],
        meaning:
          "A restarted node must load all its blocks, and a restored node must load all blocks of its snapshot. A real node may lose the blocks of the last 2 s before it stopped.",
      },
      {
        rules: ["chains-improve"],
        kinds: ["moved-to-worse-chain", "better-branch-ignored"],
        meaning:
          "A node must follow the longest chain that it knows, and choose between equally long chains by the tie-break rule.",
      },
      {
        rules: ["leaders-build-on-their-tips"],
        kinds: ["built-on-old-block"],
        meaning: "A node's new block must be higher than the tip that the node had before that slot.",
      },
      {
        rules: ["slots-rise"],
        kinds: ["slot-did-not-rise"],
        meaning: "A block must have a later slot than its parent.",
      },
      {
        rules: ["tips-are-not-ahead"],
        kinds: ["tip-ahead-of-clock"],
        meaning:
          "A node must not accept a block before its own clock has reached the block's slot. On an overloaded machine, a block may be accepted up to 2.5 s early.",
      },
      {
        rules: ["routes-agree"],
        kinds: ["headers-differ", "final-blocks-differ"],
        meaning:
          "The list of headers that a node returns must match its chain, including the first and the last block. A `logos` node's list of final blocks must match its chain too.",
      },
      {
        rules: ["routes-agree"],
        kinds: ["block-vanished", "block-changed"],
        meaning: "A node must keep returning each block of its chain, with unchanged content and events.",
      },
      {
        rules: ["streams-are-whole"],
        kinds: ["final-stream-gap", "final-stream-repeat", "final-stream-wrong", "final-stream-early"],
        meaning: "A node's stream of final blocks must deliver each final block once, in order and within 3 s.",
      },
      {
        rules: ["streams-are-whole"],
        kinds: [
          "block-stream-gap",
          "block-stream-order",
          "block-stream-repeat",
          "block-stream-wrong",
          "block-stream-ended",
        ],
        meaning:
          "A node's stream of new blocks must stay open, and deliver each block that the node applies: once, after its parent, and with the node's tip and last final block. The stream may skip blocks while the node catches up by 12 blocks or more.",
      },
      {
        rules: ["chain-moves"],
        kinds: ["chain-stood-still"],
        meaning: "While nodes with stake are running, the chain of at least one node must grow.",
      },
      {
        rules: ["prices-follow-use"],
        kinds: ["price-fell-to-zero", "price-off-rule", "prices-differ"],
        meaning:
          "On `logos` nodes, gas prices must follow demand: the price of execution with each block, and the price of storage with each epoch.",
      },
      {
        rules: ["estimates-carry-over", "estimates-follow-blocks"],
        kinds: ["estimate-not-used", "estimate-off-rule"],
        meaning:
          "A `logos` node must estimate the total stake from the number of slots that had a block, and use that estimate for the whole epoch.",
      },
      {
        rules: ["bootstraps-last"],
        kinds: ["online-too-early"],
        meaning: "A new node must not go online before the scenario's `bootstrapPeriod` has passed.",
      },
      {
        rules: ["downloads-come-first"],
        kinds: ["online-without-download"],
        meaning:
          "With `initialDownload`, a node that starts while it is cut off must make no block until it can reach a peer. A cut-off node without final blocks must not go online either.",
      },
      {
        rules: ["leaders-take-what-they-hold"],
        kinds: ["held-transaction-left-out"],
        meaning:
          "A real node that accepted a valid transaction of the `operations` workload must put it into its next block, provided that the block has room and the transaction's inputs exist.",
      },
      {
        rules: ["abandoned-transactions-return"],
        kinds: ["abandoned-transaction-lost"],
        meaning:
          "After a real node switches branches, its next block must include the transactions that only the old branch had. Transactions may be missing if the block is full, or if the node logged their removal.",
      },
      {
        rules: ["members-match-ledger"],
        kinds: ["blend-role-off-ledger"],
        meaning:
          "A node must work as a core node of the Blend mix network in exactly those epochs in which its ledger lists it as a member. The rule skips the epoch in which a node goes online with an outdated chain.",
      },
      {
        rules: ["providers-stay-active"],
        kinds: ["provider-inactive", "providers-never-active"],
        meaning: "Each Blend provider must get its proofs of activity into the chain.",
      },
      {
        rules: ["cores-have-peers"],
        kinds: ["blend-without-peers"],
        meaning:
          "A core node of Blend must have a Blend peer at some time in each epoch, unless there was a fault in that epoch or the previous one.",
      },
      {
        rules: ["requests-take-effect"],
        kinds: ["provider-request-lost"],
        meaning:
          "When a node accepts a request to withdraw as a provider, the withdrawal must be in its ledger within ten blocks, unless a fault or a burst of traffic delays it.",
      },
      {
        kinds: ["server-error", "final-stream-broke"],
        meaning:
          "A node answered a valid request about the chain or Blend with a 5xx status, or closed its stream of final blocks.",
        isWarning: true,
      },
      {
        kinds: ["connection-lost"],
        meaning:
          "nomos-run had to reconnect two nodes although no fault had separated them. The metric `dials` counts how often nomos-run asked a node to connect to a peer.",
        isWarning: true,
      },
      {
        kinds: ["unknown-value"],
        meaning: "An answer has a value that nomos-run doesn't know, so the checks that need it weren't judged.",
        isWarning: true,
      },
      { kinds: ["wallet-behind"], meaning: "nomos-run had to ask a node twice to get a balance.", isWarning: true },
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
    violations: [
      { kinds: ["stopped-leading"], meaning: "A node with stake followed the chain, but made no blocks." },
      { kinds: ["leads-too-rarely"], meaning: "A node made far fewer blocks than its stake should win." },
      {
        kinds: ["led-while-bootstrapping"],
        meaning: "A node made a block while it reported that it was still bootstrapping.",
      },
      {
        kinds: ["kept-bootstrapping"],
        meaning: "A node followed the chain, but never finished bootstrapping.",
        isWarning: true,
      },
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
    violations: [
      { kinds: ["panic"], meaning: "A node logged a panic.", fields: "`node`, `location`, `message`, `fault`" },
      {
        kinds: ["log-error"],
        meaning: "Nodes logged an error that healthy nodes don't log.",
        fields:
          "`module`, `message`, `template` (the message with `#` for numbers and ids), `count`, `nodes`, `node` (if only one node logged the error), `fault`, `endsService`, `lacksOwnTx` (true if the error is about a missing transaction that the node's own newest blocks contain)",
      },
      {
        kinds: ["frequent-error"],
        meaning:
          "One node logged a normally harmless error at least 20 times, and ten times as often as the other nodes.",
        isWarning: true,
      },
      {
        kinds: ["log-unread"],
        meaning: "A node's log couldn't be read. The check is then inconclusive, unless another log fails it.",
      },
      {
        kinds: ["more-log-errors"],
        meaning: "The logs have more kinds of error than the result can list.",
        isWarning: true,
      },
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
    violations: [
      { kinds: ["no-stop"], meaning: "The node didn't stop, and had to be killed.", fields: "`node`, `atEnd`" },
      {
        kinds: ["slow-stop"],
        meaning: "The node took longer to stop than the option `within` allows.",
        fields: "`node`, `atEnd`, `ms`",
      },
      {
        kinds: ["crash-at-stop"],
        meaning:
          "The node died of a different signal, or exited with a code other than 0. A `logos` node may also exit with code 1.",
        fields: "`node`, `atEnd`, `code`, `signal`",
      },
      {
        kinds: ["panic-at-stop"],
        meaning: "The node logged a panic while it was stopping.",
        fields: "`node`, `atEnd`, `location`, `message`",
      },
    ],
  },
  steps: {
    catches: ["The check fails if one of the scenario's steps fails, and names the first failed step."],
    misses: ["The check covers only what your steps assert."],
    violations: [
      { kinds: ["step-failed"], meaning: "A step threw an error or timed out." },
      { kinds: ["empty-group"], meaning: "A group of steps ended without running any step.", isWarning: true },
    ],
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
    violations: [
      {
        kinds: ["not-recovered"],
        meaning: "A fault took effect, but the affected nodes didn't recover after it ended.",
      },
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
    violations: [
      {
        kinds: ["transactions-not-included", "transactions-refused", "transactions-slow"],
        meaning: "More transactions were lost, refused or slow than the options allow.",
      },
      {
        kinds: ["transactions-dropped"],
        meaning: "A node left too many of the transactions that it had accepted out of its own blocks.",
      },
      {
        kinds: ["transaction-forgotten"],
        meaning: "A running node no longer knew a transaction that it had accepted.",
      },
      {
        kinds: ["unexplained-resend"],
        meaning: "A transaction had to be sent again, because nodes left it out of blocks that had room for it.",
      },
      {
        kinds: ["transaction-lost-in-reorganisation"],
        meaning: "After switching branches, a node no longer knew a transaction from the abandoned branch.",
      },
      {
        kinds: ["transactions-not-passed-on"],
        meaning:
          "A node didn't send its transactions to its neighbours. In a run without traffic, the `ledger` check gives a warning of this name.",
      },
      {
        kinds: ["mute-after-restart"],
        meaning:
          "After a restart, a node didn't send its transactions to its neighbours. In a run without traffic, the `ledger` check gives a warning of this name.",
      },
      { kinds: ["transactions-not-received"], meaning: "A node didn't get the transactions that its neighbours had." },
      {
        kinds: ["invalid-transaction-accepted"],
        meaning: "A node accepted a deliberately invalid transaction, or a block included one.",
      },
    ],
  },
  "transaction-throughput": {
    catches: ["The check fails if the chain includes fewer transactions per block or per second than you require."],
    misses: [
      "Transactions that are still pending when the traffic stops aren't counted.",
      "When you choose `atLeast`, expect about two blocks' worth of transactions to be missing from the total. The result is inconclusive if the traffic generator sent too few transactions to reach the required rate.",
    ],
    violations: [
      { kinds: ["rate-too-low"], meaning: "The chain included transactions at a lower rate than `atLeast`." },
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
    violations: [
      {
        kinds: ["inscriptions-not-included", "blobs-not-included"],
        meaning: "The chain has too few of the blobs, or too few of the inscriptions that open their channels.",
      },
      { kinds: ["blobs-not-read"], meaning: "Blobs couldn't be read back at the end of the run." },
      { kinds: ["blobs-not-returned"], meaning: "Blobs couldn't be read back while traffic was running." },
      {
        kinds: ["bad-shares"],
        meaning: "Too many shares of blobs were corrupt, or were missing although no fault explains the loss.",
      },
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
    violations: [
      {
        kinds: ["valid-refused", "resend-refused"],
        meaning:
          "A node with room in its mempool refused a valid transaction, either at first or when the transaction was sent again.",
      },
      {
        kinds: ["valid-left-out"],
        meaning: "Nodes accepted a valid transaction five times, but the transaction never reached the chain.",
      },
      {
        kinds: ["unexplained-resend"],
        meaning: "A valid transaction had to be sent again, because three blocks with room for it left it out.",
      },
      {
        kinds: ["handed-over"],
        meaning:
          "A valid transaction reached the chain only after it was sent to a different node. The check only warns if normal behaviour of the protocol may explain the delay.",
      },
      { kinds: ["wrong-included"], meaning: "A block on any branch contains an invalid transaction." },
      { kinds: ["wrong-accepted"], meaning: "A node accepted a transaction that can never be valid." },
      { kinds: ["both-rivals-included"], meaning: "The chain contains two transactions that spend the same note." },
      {
        kinds: ["funded-twice"],
        meaning: "A node's wallet used the same note for two payments that were pending at the same time.",
      },
      {
        kinds: ["unlocked-note-unusable"],
        meaning:
          "A node's wallet paid with another note, but kept refusing to pay with one whose lock had ended. A block then spent that note.",
      },
      {
        kinds: ["mempool-lost"],
        meaning: "After a restart, a node's mempool lacked a pending transaction that it had held before.",
      },
      {
        kinds: ["reward-lost"],
        meaning: "A node said that it had no reward, although it had made blocks in an earlier epoch and claimed none.",
      },
      {
        kinds: ["claim-left-out"],
        meaning: "A node made three claims of a reward, but not even its own blocks included one.",
      },
      { kinds: ["status-5xx"], meaning: "A real node answered a transaction with a 5xx status." },
      { kinds: ["never-done"], meaning: "One kind of operation never succeeded on one of the nodes.", isWarning: true },
      {
        kinds: ["unknown-form", "untested"],
        meaning:
          "A type of operation couldn't be tested, for example because the node expects it in a different format.",
        isWarning: true,
      },
      {
        kinds: ["unsupported"],
        meaning: "Your build of the node doesn't support a kind of operation, so the run didn't send that kind.",
        isWarning: true,
      },
      {
        kinds: ["unsent-actions"],
        meaning: "Some of the actions that the scenario lists didn't start or didn't finish.",
        isWarning: true,
      },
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
    violations: [
      { kinds: ["exit-on-request"], meaning: "A node exited instead of answering a request." },
      {
        kinds: ["no-answer", "connection-dropped"],
        meaning:
          "A node didn't answer a request within 20 s or dropped the connection, although it answered other requests.",
      },
      {
        kinds: ["silent-after-request"],
        meaning: "After an unusual request, a running node no longer answered normal requests either.",
      },
      { kinds: ["status-5xx"], meaning: "A node answered a request with a 5xx status." },
      { kinds: ["malformed-accepted"], meaning: "A node answered a malformed request with a success status." },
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
    violations: [
      { kinds: ["invalid-block-taken"], meaning: "A node stored an invalid block, on any branch." },
      { kinds: ["true-block-refused"], meaning: "A node didn't accept a valid block from the test peer within 12 s." },
      {
        kinds: ["rule-skipped"],
        meaning:
          "A node's log shows that it overlooked the flaw under test, and refused the block only because of the block's proof.",
      },
      { kinds: ["limit-ignored"], meaning: "A node read a message that is too long, or served an invalid request." },
      {
        kinds: ["download-wrong"],
        meaning:
          "A node refused a valid request for blocks of its chain, or its answer omitted, repeated or misordered blocks.",
      },
      {
        kinds: ["foreign-block"],
        meaning:
          "A node has a block whose header shows that none of the run's nodes made it. With `logos` nodes, only the first two epochs are checked.",
      },
      {
        kinds: ["memory-grew"],
        meaning: "A node's resident memory grew by more than 256 MiB while the test peer ran its cases.",
      },
      { kinds: ["untested-case"], meaning: "One of the test peer's cases couldn't be tested.", isWarning: true },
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
    violations: [
      { kinds: ["too-few-blocks"], meaning: "The chain has fewer blocks than bad luck can explain." },
      { kinds: ["gap-too-long"], meaning: "The chain went without a block for longer than bad luck can explain." },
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
    violations: [
      { kinds: ["not-converged"], meaning: "The nodes didn't share one chain soon enough after a fault." },
      { kinds: ["node-fell-behind"], meaning: "A node fell behind the others, although no fault affected it." },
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
    violations: [
      {
        kinds: ["block-not-passed-on"],
        meaning: "A node had a new block, but 1.4 s later one of its neighbours still had a worse chain.",
      },
      {
        kinds: ["chain-not-fetched"],
        meaning:
          "A node still had a worse chain than its neighbour 1.4 s after a start or after the end of a partition.",
      },
      {
        kinds: ["transaction-not-passed-on"],
        meaning:
          "A node accepted a transaction, but a neighbour still didn't know the transaction at the end of the slot.",
      },
      {
        kinds: ["transaction-not-sent-again"],
        meaning:
          "A node didn't send a pending transaction to a newly connected neighbour. This rule is skipped after a `byte-burst` operation, which may fill the neighbour's mempool.",
      },
      { kinds: ["turn-missed"], meaning: "An online node won the lottery for a slot, but the slot got no block." },
      { kinds: ["led-while-bootstrapping"], meaning: "A node made a block before it was online." },
      { kinds: ["peers-miscounted"], meaning: "A node reported more or fewer peers than it could reach." },
      {
        kinds: ["rival-not-dropped"],
        meaning:
          "At the end of the run, a node's mempool still held a transaction although a conflicting transaction was final.",
      },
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
    violations: [{ kinds: ["unfair-share"], meaning: "A node made more or fewer blocks than its stake explains." }],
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
    violations: [
      {
        kinds: ["memory-keeps-growing", "disk-keeps-growing"],
        meaning: "A node's memory or disk use kept growing by more than the limit per block.",
      },
      {
        kinds: ["files-keep-growing", "threads-keep-growing"],
        meaning:
          "A node kept gaining more than one open file or thread for every 20 blocks, and gained more than 32 in total.",
      },
      {
        kinds: ["memory-grows-faster", "disk-grows-faster"],
        meaning: "A node's memory or disk use grew faster and faster.",
      },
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
