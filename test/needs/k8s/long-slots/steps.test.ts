import assert from "node:assert/strict";
import test from "node:test";
import { scenario } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";
import { ON_K8S, passes } from "../cluster-fixture.ts";

test("scenario steps start and connect nodes in pods, and send payments through them", (t) =>
  undisturbed(t, async (cwd) => {
    const { events } = await passes(t, cwd, [scenario("steps/late-joiner"), ...ON_K8S]);
    assert.equal(events.filter((event) => event.type === "step.ended" && event.outcome === "passed").length, 7);
  }));
