import { WAYS } from "../../model/peer.ts";
import { callSite } from "../../plan/call-site.ts";
import { PEER_CASES, type PeerCase } from "../../workloads/peer/cases.ts";
import { type ActionOptions, addAction, OF_PLACES, oneOf } from "./operations.ts";
import { WorkloadBuilder } from "./workload-builder.ts";

/** The options of one test case of the test peer, a fake peer that sends invalid blocks. */
export interface PeerCaseOptions extends ActionOptions {
  /** How the block reaches the node. The default is gossip, if the case supports gossip. */
  readonly by?: "gossip" | "download";
}

/** Chooses the test cases of the test peer, a fake peer that sends invalid blocks. */
export class TestPeerBuilder extends WorkloadBuilder {
  /**
   * Adds one test case for the test peer to run. If you call `send`, the peer runs only the cases that you add, in that
   * order.
   * @example .send("false-leader-proof").send("false-signature", { by: "download", node: "validator-1" })
   */
  send(name: PeerCase, options: PeerCaseOptions = {}): this {
    const first = { key: "case", value: name, read: oneOf(PEER_CASES) };
    addAction(this.component, this.optionsPart(callSite(this.send)), first, options, { by: oneOf(WAYS), ...OF_PLACES });
    return this;
  }
}
