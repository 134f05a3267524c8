import assert from "node:assert/strict";
import test from "node:test";
import type { EventData } from "../../../lib/model/events/events.ts";
import { LOGOS_SAMPLES } from "../../../lib/nodes/logos/api/samples.ts";
import { freeNotes } from "../../../lib/workloads/traffic/odd-requests/free-notes.ts";
import { planOf, Recording } from "../../support/recording.ts";

const [OWN, OTHER] = ["validator-0", "validator-1"];
const PAY = "POST /wallet/transactions/transfer-funds";

/** Records eight payments after block 10, which is the first to make a block final. */
function paid(more: Partial<EventData<"request.answered">> = {}): Recording {
  const recording = new Recording(planOf({ validators: 2, executors: 0 })).boot().block(10);
  const payment = { node: OWN, route: PAY, field: "", oddity: "as it is", request: "", said: "", isUpAfter: true };
  for (let i = 0; i < 8; i++)
    recording.at(21_000, "request.answered", { ...payment, sentAt: 21_000, status: 201, ...more });
  return recording;
}

function grown(recording: Recording, blocks: number): Recording {
  for (let height = 11; height <= 10 + blocks; height++) recording.block(height);
  return recording;
}

const free = ({ events }: Recording, node = OWN) => freeNotes(events, LOGOS_SAMPLES, node, 10);

test("payments reserve notes only on their own node, and only until enough blocks are final", () => {
  assert.deepEqual([free(paid()), free(paid(), OTHER)], [0, 8]);
  assert.deepEqual([free(grown(paid(), 10)), free(grown(paid(), 16))], [0, 8]);
  assert.deepEqual([free(paid({ status: 500 })), free(paid({ status: 422 }))], [0, 8]);
});

test("a payment whose change may go to a stranger costs the wallet a note for good", () => {
  const given = grown(paid({ field: "change_public_key", oddity: "unknown" }), 30);
  assert.deepEqual([free(given), free(given, OTHER)], [0, 0]);
});

test("a reservation isn't expected to end after a fault, or if the node's rules for reservations are unknown", () => {
  const fault = { fault: "fault-1", kind: "pause", target: OWN, targets: [OWN] };
  assert.equal(free(grown(paid().at(21_500, "fault.started", fault), 30)), 0);
  assert.equal(freeNotes(grown(paid(), 30).events, LOGOS_SAMPLES, OTHER, undefined), 0);
});
