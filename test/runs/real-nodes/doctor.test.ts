import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { PLAN } from "../../../lib/nodes/logos/assumptions/bench.ts";
import { walletKeys } from "../../../lib/nodes/logos/transactions/wallets.ts";
import { doctor, replay } from "../../support/doctor.ts";
import { REAL_NODE } from "../../support/logos-node.ts";
import { MAIN_PATH, THOROUGH } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

describe("doctor --node-bin", { concurrency: 3 }, () => {
  it(
    "doctor finds no differences in a node whose wallet is occasionally slow, and saves no secret in its recording",
    MAIN_PATH,
    async (t) => {
      const env = { STAND_IN_VERSION: "0.4.4", STAND_IN_CHANGE: "late-wallet" };
      const { code, differing, saved } = await doctor(t, env, REAL_NODE);
      assert.deepEqual([code, differing, replay(saved)], [0, [], []]);
      assert.equal(JSON.parse(saved).clock, STEADY_CLOCK.at(-1) ?? "real");
      assert.partialDeepStrictEqual(JSON.parse(saved).knownBugs, {
        "final-block-served-twice": "present",
        "refusals-are-500": "present",
        "too-large-is-500": "present",
        "zero-transfer": "present",
        "dial-nobody": "present",
        "request-during-stop": "absent",
      });
      for (const { secret } of walletKeys(PLAN)) assert.ok(!saved.includes(secret));
    },
  );

  it("doctor names a renamed API field, and finds it again in the saved recording", async (t) => {
    const { code, differing, saved } = await doctor(t, { STAND_IN_CHANGE: "field /cryptarchia/info height" });
    const [route, how] = ["GET /cryptarchia/info", "the field cryptarchia_info.height is missing"];
    assert.deepEqual([code, differing], [3, [{ name: route, usedBy: "every run", outcome: "differs", how }]]);
    assert.deepEqual(replay(saved), [{ route, how }]);
  });

  it("doctor reports a changed transaction hash as the only difference", THOROUGH, async (t) => {
    const { differing } = await doctor(t, { STAND_IN_CHANGE: "transaction-id" });
    assert.deepEqual(
      differing.map(({ name }) => name),
      ["a transfer and its id"],
    );
  });

  it(
    "if the test peer doesn't know a build's block header format, doctor reports that as the only difference",
    THOROUGH,
    async (t) => {
      const { differing } = await doctor(t, { STAND_IN_VERSION: "0.3.6", STAND_IN_CHANGE: "header-order" });
      assert.deepEqual(
        differing.map(({ name, how }) => `${name}: ${how}`),
        ["the test peer's protocols: its blocks have a format that the test peer doesn't know"],
      );
    },
  );

  it("doctor reports an operation that crashes a node, and continues with the other checks", async (t) => {
    const { differing, saved } = await doctor(t, { STAND_IN_CHANGE: "exits-on-opcode 20" });
    assert.deepEqual(
      differing.map(({ name }) => name),
      ["a transfer inside a channel", "no node ends by itself"],
      JSON.stringify(differing),
    );
    assert.partialDeepStrictEqual(JSON.parse(saved).assumptions, [
      { name: "a start after SIGKILL keeps the chain", outcome: "holds" },
    ]);
  });

  it("doctor reports a build that accepts any proof", THOROUGH, async (t) => {
    const { differing } = await doctor(t, { STAND_IN_CHANGE: "accepts-any-proof" });
    assert.deepEqual(
      differing.map(({ name }) => name),
      ["a changed proof is refused"],
    );
  });

  it("doctor quotes the panic of a node that crashes on startup, and not the log lines after it", async (t) => {
    const path = join(scratch(t), "node");
    const script = [
      'case "$*" in --version) exec echo logos-blockchain-node 0.3.6 ;; *--check-config) exit ;; esac',
      `echo "thread 'main' panicked at src/db.rs:7:9:"; echo no database; echo stack backtrace:; echo "  0: main"`,
      "exit 101",
    ];
    writeFileSync(path, `#!/bin/sh\n${script.join("\n")}\n`, { mode: 0o755 });
    const { differing } = await doctor(t, {}, path);
    assert.deepEqual(
      differing.map(({ how }) => how),
      ["it ended with code 101: it panicked at src/db.rs:7:9: no database"],
    );
  });

  it("doctor still writes its report file if the node program rejects every configuration format", async (t) => {
    const path = join(scratch(t), "node");
    const script = '[ "$1" = --version ] && exec echo logos-blockchain-node 1.0.0\necho unknown key >&2; exit 1';
    writeFileSync(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const { code, differing } = await doctor(t, {}, path);
    assert.deepEqual([code, differing.map(({ name }) => name)], [3, ["the files of a known release"]]);
    assert.match(differing[0]?.how ?? "", /\(1\.0\.0\) rejects .*unknown key/);
  });
});
