import assert from "node:assert/strict";
import test from "node:test";
import { CAPABILITIES } from "../../../lib/model/backend/capability.ts";
import { describePlan } from "../../../lib/plan/describe/text.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import type { ChaosBuilder } from "../../../lib/scenario/builder/chaos.ts";
import { type ScenarioBuilder, scenario } from "../../../lib/scenario/builder/scenario.ts";
import { registry as limited } from "./registry.ts";

const local = { name: "local", capabilities: () => CAPABILITIES, needsNodes: [] };
const sim = { ...local, name: "sim", nodeKinds: ["reference"] };
const registry = {
  ...limited,
  deployers: new Map([local, sim, { ...local, name: "compose" }].map((one) => [one.name, one])),
};

const network = () =>
  scenario("own")
    .topologyWith((t) => t.networkFull().validators(3))
    .enableNodeControl();
const withApp = (options: object = {}) => network().service("app", { program: "app", ...options });
const withFaults = (faults: (chaos: ChaosBuilder) => ChaosBuilder) => withApp().chaosWith(faults);
const planned = (written: ScenarioBuilder, deployer = "local") =>
  resolve(written.build(), { drawnSeed: "1", deployer }, registry);

function assertRefused(written: ScenarioBuilder, message: RegExp, deployer?: string): void {
  assert.throws(
    () => planned(written, deployer),
    (thrown) => {
      assert.ok(thrown instanceof RefusedPlan, String(thrown));
      assert.match(thrown.problems[0]?.message ?? "", message);
      assert.match(thrown.problems[0]?.at ?? "", /services\.test\.ts:\d+/);
      return true;
    },
  );
}

test("adding a service changes nothing else in a plan", () => {
  const { services, ...rest } = planned(withApp()).plan;
  assert.deepEqual(rest, planned(network()).plan);
  assert.deepEqual(services, [{ name: "app", program: "app", ports: [], state: [], after: [], readyWithinMs: 60_000 }]);
});

test("an invalid service declaration is refused with its line", () => {
  const wrong: [object, RegExp][] = [
    [{ program: undefined, image: "redis:7" }, /has no program/],
    [{ program: { of: "validator-9" } }, /no such node/],
    [{ port: 80 }, /has no option "port"/],
    [{ ports: [6379] }, /the run chooses the numbers/],
    [{ ports: ["a", "b", "c", "d"] }, /at most 3/],
    [{ state: ["../logs"] }, /not a path inside/],
    [{ files: { "/app.conf": "" } }, /not a path inside/],
    [{ args: ["--port", undefined] }, /args\[1\]: undefined is not text or a number/],
    [{ ready: { http: "/health" } }, /needs a port/],
    [{ ready: "listening" }, /not a check for readiness/],
    [{ after: ["db"] }, /which is no service or node/],
  ];
  for (const [options, message] of wrong) assertRefused(withApp(options), message);
  assertRefused(withApp().service("app", { program: "app" }), /two services have the name app/);
  assertRefused(network().service("validator-0", { program: "app" }), /needs the name/);
  assertRefused(network().service("My_App", { program: "app" }), /not a name/);
});

test("planning refuses services that could never start", () => {
  const waiting = () => withApp({ after: ["db"] });
  assertRefused(waiting().service("db", { program: "db", after: ["app"] }), /app waits for itself, through db/);
  assertRefused(waiting().service("db", { program: "db", startedBySteps: true }), /db, which starts later/);
  assertRefused(withApp(), /the backend sim starts no programs/, "sim");
});

test("planning refuses faults that don't apply to a service", () => {
  const at = "5s";
  assertRefused(
    withFaults((chaos) => chaos.clockOffset({ at, targets: "app", offset: "1s" })),
    /works only on nodes/,
  );
  assertRefused(
    withFaults((chaos) => chaos.wipe({ at, targets: "app" })),
    /no state to wipe/,
  );
  assertRefused(
    withFaults((chaos) => chaos.kill({ at, targets: ["app", "validator-0"] })),
    /which is no service/,
  );
});

test("on the local backend, a service's link faults may last longer than finality allows between nodes", () => {
  const long = { at: "5s", for: "40s" } as const;
  const links = [["validator-0", "app"]] as const;
  const faults = withFaults((chaos) =>
    chaos
      .partition({ ...long, targets: "app" })
      .delay({ ...long, links, delay: "5s" })
      .kill({ at: "9s", for: "1s", targets: "app" }),
  );
  const text = describePlan(planned(faults), registry);
  assert.match(text, /partition\s+of\s+app\s+\|/);
  assert.doesNotMatch(text, /\(skipped/);
  assertRefused(faults, /the backend compose can't bring a partition between a service and the network/, "compose");
  const mixed = withFaults((chaos) =>
    chaos.loss({ ...long, loss: 1, links: [...links, ["validator-0", "validator-1"]] }),
  );
  assertRefused(mixed, /validator-0, which is no service/);
  const unknown = withFaults((chaos) => chaos.loss({ ...long, loss: 1, links: [["app", "nobody"]] }));
  assertRefused(unknown, /no such node/);
});

test("a service's outage may overlap a node's fault, but not a second fault of the same service", () => {
  const schedule = (targets: string) => {
    const written = withFaults((chaos) =>
      chaos.kill({ at: "5s", for: "9s", targets: "app" }).pause({ at: "6s", targets }),
    );
    return describePlan(planned(written), registry);
  };
  assert.doesNotMatch(schedule("validator-0"), /\(skipped/);
  assert.match(schedule("app"), /\(skipped:\s+app\s+is\s+down/);
});
