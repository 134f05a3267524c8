import type { UsualError } from "../../model/node/node-program.ts";

/** The ways in which a stream ends when its peer stops, is cut off or cancels the request. */
const BROKEN =
  "(?:sending stopped by peer|connection lost|timed out|oneshot canceled|Failed to negotiate transport protocol|Connection is closed|channel closed|deadline has elapsed|no addresses for peer|I/O error: unexpected end of file)";

/**
 * The errors that healthy nodes log when blocks race, or when peers come and go. Each pattern names the cause too, so
 * that the same message with another cause stands out.
 */
export const LOGOS_USUAL_ERRORS: readonly UsualError[] = [
  { name: "missing parent", pattern: /^(?:Failed to process|Error processing) block: ParentMissing\b/ },
  // A leader that is catching up may build a block on its old tip, and meanwhile finalise a block above that tip.
  { name: "missing parent", pattern: /^Failed to apply our own proposed block \S+ \w+\(Cryptarchia\(ParentMissing\b/ },
  // A later block has arrived while the leader was still making its proof. The check `liveness` notices lost blocks.
  { name: "overtaken proposal", pattern: /^Giving up on the proposal for \S+ the tip has moved past it/ },
  { name: "repeated block", pattern: /^(?:Failed to process|Error processing) block: AlreadyApplied\b/ },
  {
    name: "repeated block",
    pattern:
      /^Failed to enqueue block for orphan processing e=orphan block is already (?:in the queue|being downloaded)/,
  },
  {
    name: "unavailable block",
    pattern:
      /^Failed to create a block stream: requested target block is unavailable|^Error while starting download: .*Block not found/,
  },
  {
    name: "broken stream",
    pattern: new RegExp(
      `^(?:Sending response failed|Failed to send blocks to peer|failed to send a (?:tip|block download) request|failed to fetch tip|Failed to open stream to|Error while starting download|Error while fetching blocks|Error while processing (?:incoming|tip|block download) request)\\b.*${BROKEN}`,
    ),
  },
  { name: "broken stream", pattern: /^Failed to receive message(?: from inbound stream|\. Error) .*ConnectionLost/ },
  { name: "repeated message", pattern: /^Failed to (?:forward|publish) message to blend network: DuplicateMessage$/ },
  // Blend's edge service ends with this error on purpose when the node becomes a core node. The check `chain-rules`
  // verifies that the core service takes over.
  {
    name: "change to core node",
    pattern:
      /^Error when handling new (?:public|secret) epoch: LocalIsCoreNode,|^Edge blend service is being terminated with error: LocalIsCoreNode$|^Error while waiting for Service's task to be completed: Local node is a core node$/,
  },
  // A node logs this error when it gives up its initial download. It then exits, which fails the run unless the plan
  // has `downloadGivesUp`.
  {
    name: "abandoned download",
    pattern: /^no configured peer returned a tip this round$|\bInitial Block Download failed: AllPeersFailed\b/,
  },
  // These errors come from a request to a node that is still downloading the chain. A node serves its peers only once
  // it is online.
  {
    name: "early request",
    pattern:
      /^failed to send chainsync event: SendError\(Provide|^Sending response failed: .*Failed to receive (?:tip|blocks stream) from channel|^Error while starting download: .*Node is not in online mode/,
  },
  // The node's framework aborts its services at every stop, and then reports that as an error.
  {
    name: "stop",
    pattern:
      /^Error while awaiting ServiceRunner's JoinHandle: task \d+ was cancelled|^Error sending Shutdown finished signal/,
  },
  { name: "failed dial", pattern: /^Failed to connect to peer\b/ },
  { name: "address not added", pattern: /^Failed to add address \S+ to peer\b/ },
  {
    name: "no peers",
    pattern:
      /^failed to broadcast message to topic: \S+ (?:NoPeersSubscribedToTopic|InsufficientPeers)|^Failed to publish .*: NoPeers$|^Error while starting download: no candidate peers available/,
  },
  // Status 500 isn't a sign of a bug here, because the node also uses it for ordinary refusals. The log line names
  // neither the route nor the reason.
  { name: "status 500", pattern: /^response failed classification=Status code: 500\b/ },
  // Newer builds answer with status 503 while a service starts or stops. Other checks judge the answer itself.
  { name: "status 503", pattern: /^response failed classification=Status code: 503\b/ },
  // The runner has cancelled its request, as the node was busy or downloading. Other checks judge the missing answer.
  {
    name: "late answer",
    pattern:
      /^[Cc]ould not send (?:consensus info|header verification result|ledger state|block events|block stream|SDP \w+) through channel/,
  },
];

/** The errors in which a node rejects its own work, or finds its own state broken. Nothing outside the node can cause them. */
export const LOGOS_GRAVE_ERRORS: readonly RegExp[] = [
  /^Failed to create valid block during proposal\b/,
  /^Failed to send blocks to peer\b.*\bMessage too large\b/,
  // Only some reasons are grave: a block's parent may be pruned while the block is made, and a disk may be full.
  /^Failed to apply our own proposed block\b.*while applying block: (Ledger\((?!ParentNotFound)|InvalidBlock\()/,
  /^Failed to apply our own proposed block \S+ \w+\(Cryptarchia\((?:Invalid|DeferredProofVerification)/,
  /^Failed to prune ledger state for block\b/,
  /^Fork tip\b/,
];

/** The node's framework logs this when a service returns an error. Nothing starts that service again. */
export const LOGOS_SERVICE_ENDED = /^Error while waiting for Service's task to be completed\b/;
