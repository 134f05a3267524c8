import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { changedLines } from "../../../../lib/host/line-counts/changed-lines.ts";
import { readLcov } from "../../../../lib/host/line-counts/lcov.ts";
import { changedCodeText, joinChangedCode } from "../../../../lib/search/compare/changed-code.ts";
import { MAIN_PATH } from "../../../support/marks.ts";
import { scratch } from "../../../support/program.ts";

test(
  "the changed lines that no run covered are the same whether the old code is a checkout or a git tag, and the counts of shards add up",
  MAIN_PATH,
  async (t) => {
    const [mine, old] = [scratch(t), scratch(t)];
    const path = (name: string) => join(mine, "src", name);
    const write = (name: string, lines: string) => writeFileSync(path(name), `${lines.split("").join("\n")}\n`);
    const git = (...args: string[]) =>
      execFileSync("git", ["-c", "user.name=t", "-c", "user.email=t@example.org", ...args], { cwd: mine });
    mkdirSync(join(mine, "src"));
    write("same.rs", "ab");
    write("edited.rs", "abcdefg");
    cpSync(mine, old, { recursive: true });
    for (const command of ["init -q", "add .", "commit -qm first", "tag 0.1.0"]) git(...command.split(" "));
    write("edited.rs", "aWXYZcdfg");
    write("new.rs", "a");

    // Line 4 has no code. The execution count of line 5 has wrapped around below zero, which can happen when a node is
    // killed.
    const edited = "DA:1,0\nDA:2,7\nDA:3,0\nDA:5,18446744073709551615\nDA:6,0\nDA:7,0\nDA:8,0";
    const records = { "same.rs": "DA:1,0", "edited.rs": edited, "new.rs": "DA:1,0" };
    const text = Object.entries(records).map(([name, counts]) => `SF:${path(name)}\n${counts}\nend_of_record\n`);
    const [lcov, place] = [readLcov(text.join(""), ""), { env: process.env }];
    const changed = await changedLines(lcov, { checkout: old }, place);
    const places = ["edited.rs:3-5 (2 lines)", "new.rs:1 (1 line)"];
    assert.deepEqual(changedCodeText(changed), { summary: "3 of 4 lines never ran", places });
    assert.deepEqual(await changedLines(lcov, { revision: "0.1.0" }, place), changed);

    const ofShard = readLcov(text.join("").replace("DA:3,0", "DA:3,1"), "");
    const joined = joinChangedCode([changed, undefined, await changedLines(ofShard, { checkout: old }, place)]);
    assert.deepEqual(changedCodeText(joined ?? null).places, ["edited.rs:5 (1 line)", "new.rs:1 (1 line)"]);

    assert.equal(await changedLines(lcov, { revision: "0.0.0" }, place), null);
    assert.equal(await changedLines(lcov, { checkout: scratch(t) }, place), null);
  },
);
