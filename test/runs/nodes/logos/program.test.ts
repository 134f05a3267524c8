import assert from "node:assert/strict";
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { delimiter, isAbsolute, join, relative } from "node:path";
import process from "node:process";
import { describe, it, type TestContext } from "node:test";
import { parse } from "yaml";
import type { Clock } from "../../../../lib/core/clock.ts";
import { CodedError } from "../../../../lib/core/errors.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { DEFAULT_BLEND } from "../../../../lib/model/node/chain-definition.ts";
import { networkOf, START } from "../../../../lib/nodes/logos/files/files.ts";
import {
  dialectsNear,
  dialectsOf,
  KNOWN_RELEASES,
  RELEASES,
} from "../../../../lib/nodes/logos/generations/releases.ts";
import { V0_4 } from "../../../../lib/nodes/logos/generations/v0.4/dialects.ts";
import { findProgram, type LogosProgram, SAMPLE } from "../../../../lib/nodes/logos/program.ts";
import { describeFiles } from "../../../../lib/nodes/logos/unknown/new-fields.ts";
import { askProgram } from "../../../../lib/nodes/real/ask-program.ts";
import { buildOf, refusalOf } from "../../../../lib/nodes/real/program.ts";
import { scratch } from "../../../support/program.ts";
import { STAND_IN } from "../../../unit/stand-in/support/running.ts";

interface Setting {
  readonly version?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly clock?: Clock;
}

function find(path: string | undefined, { version, env = {}, clock }: Setting = {}): Promise<LogosProgram> {
  return findProgram({ path, version, image: undefined }, env, clock);
}

/** Asserts that the program lookup fails with this error, written as `CODE message | hint`. */
async function refuses(search: Promise<LogosProgram>, text: string): Promise<void> {
  await assert.rejects(search, (error) => {
    assert.ok(error instanceof CodedError, String(error));
    assert.equal(`${error.code} ${error.message} | ${error.hint}`, text);
    return true;
  });
}

/** Writes an executable file named `node`, and returns its path. */
function program(t: TestContext, content: string | Uint8Array, mode = 0o755): string {
  const path = join(scratch(t), "node");
  writeFileSync(path, content);
  chmodSync(path, mode);
  return path;
}

const script = (...lines: string[]) => ["#!/bin/sh", ...lines, ""].join("\n");
/** A wrapper that sets the stand-in's version, because the runner doesn't pass environment variables on. */
const reporting = (version: string) => script(`STAND_IN_VERSION=${version} exec ${STAND_IN} "$@"`);

/** Builds a 64-bit ELF executable for the given CPU. Its dynamic loader doesn't exist. */
function elf(machine: number): Uint8Array {
  const loader = Buffer.from("/no/loader\0");
  const file = Buffer.alloc(64 + 56 + loader.length);
  file.set([0x7f, 0x45, 0x4c, 0x46, 2, 1, 1]);
  file.writeUInt16LE(2, 16);
  file.writeUInt16LE(machine, 18);
  file.writeUInt32LE(1, 20);
  file.writeBigUInt64LE(64n, 32);
  file.writeUInt16LE(64, 52);
  file.writeUInt16LE(56, 54);
  file.writeUInt16LE(1, 56);
  file.writeUInt32LE(3, 64);
  file.writeBigUInt64LE(120n, 72);
  file.writeBigUInt64LE(BigInt(loader.length), 96);
  file.set(loader, 120);
  return file;
}
const [OWN, OTHER] = process.arch === "arm64" ? ["aarch64", "x86_64"] : ["x86_64", "aarch64"];
const MACHINES: Readonly<Record<string, number>> = { x86_64: 62, aarch64: 183 };

const GIVE = "Set the path to logos-blockchain-node with --node-bin or LOGOS_BLOCKCHAIN_NODE_BIN.";
const NEWER = "Use a newer system, such as Debian 13 or Ubuntu 24.04, or build the node on this machine.";
const CONSENSUS = parse(networkOf(SAMPLE.plan, SAMPLE.binding, V0_4).deployment, { logLevel: "silent" }).eras[0]
  .cryptarchia;
const NEWEST = KNOWN_RELEASES.split(" ").at(-1);
const OTHER_BUILDS = "For another build, name its checkout with --node-source, or its files with --node-files.";

describe("findProgram", { concurrency: 2 }, () => {
  it("findProgram finds the node program in the PATH or at the given path", async (t) => {
    const folder = scratch(t);
    const named = join(folder, "logos-blockchain-node");
    writeFileSync(named, reporting("0.3.0"), { mode: 0o755 });
    const found = await find(undefined, { env: { PATH: ["/nowhere", folder].join(delimiter) } });
    assert.deepEqual([found.path, found.version], [named, "0.3.0"]);
    // The path must become absolute, because each node runs in its own folder.
    const given = await find(relative(process.cwd(), program(t, reporting("0.0.0"))));
    assert.deepEqual([isAbsolute(given.path), given.version], [true, "0.0.0"]);
  });

  it("findProgram reports a missing program", async (t) => {
    const folder = scratch(t);
    await refuses(find(undefined), `NR-NODE-MISSING logos-blockchain-node is not in the PATH | ${GIVE}`);
    await refuses(find("my-node"), `NR-NODE-MISSING my-node is not in the PATH | ${GIVE}`);
    await refuses(find(`${folder}/none`), `NR-NODE-MISSING ${folder}/none doesn't exist | ${GIVE}`);
    mkdirSync(join(folder, "unpacked"));
    await refuses(
      find(`${folder}/unpacked`),
      `NR-NODE-MISSING ${folder}/unpacked is a folder, not a program | ${GIVE}`,
    );
  });

  it("findProgram rejects a file that isn't executable", async (t) => {
    const path = program(t, reporting("0.3.0"), 0o644);
    await refuses(find(path), `NR-NODE-MISSING ${path} is not executable | Run chmod +x ${path}.`);
  });

  it("findProgram rejects a program built for another CPU", async (t) => {
    const other = program(t, elf(MACHINES[OTHER] ?? 0));
    await refuses(
      find(other),
      `NR-NODE-PROGRAM ${other} was built for ${OTHER}, but this machine is ${OWN} | Use the release for linux-${OWN}.`,
    );
    const riscv = program(t, elf(243));
    await refuses(
      find(riscv),
      `NR-NODE-PROGRAM ${riscv} was built for another CPU, but this machine is ${OWN} | Use the release for linux-${OWN}.`,
    );
  });

  it("findProgram rejects a program built for another operating system", async (t) => {
    const path = program(t, Buffer.from("cffaedfe0c000001", "hex"));
    await refuses(
      find(path),
      `NR-NODE-PROGRAM ${path} was built for macos, but this machine runs linux | Use the release for linux-${OWN}.`,
    );
  });

  it("findProgram reports a C library that is missing or too old", async (t) => {
    const message = "/lib/x86_64-linux-gnu/libc.so.6: version `GLIBC_2.39' not found (required by ./x)";
    const newer = program(t, script(`echo "./x: ${message.replace("`", "\\`")}" >&2`, "exit 1"));
    await refuses(find(newer), `NR-NODE-PROGRAM ${newer} needs a newer C library that provides GLIBC_2.39 | ${NEWER}`);
    const without = program(t, elf(MACHINES[OWN] ?? 0));
    await refuses(find(without), `NR-NODE-PROGRAM ${without} needs the GNU C library | ${NEWER}`);
  });

  it("findProgram says what is wrong with a script's interpreter", async (t) => {
    for (const [line, message] of [
      ["#!/bin/sh\r", /interpreter .* Windows line ends/],
      ["#!/usr/bin/env sh\r", /interpreter .* Windows line ends/],
      ["#! /no/such/shell -e", /interpreter .*\/no\/such\/shell.* wasn't found/],
      ["#!/usr/bin/env no-such-shell", /interpreter .*no-such-shell.* wasn't found/],
      ["#!/tmp", /interpreter .*\/tmp.* can't be run/],
    ] as const) {
      await assert.rejects(async () => await find(program(t, `${line}\nexit 1\n`)), {
        code: "NR-NODE-PROGRAM",
        message,
      });
    }
  });

  it("findProgram rejects a program that isn't the node", async (t) => {
    const other = program(t, script("echo other 1.2.3"));
    await refuses(
      find(other),
      `NR-NODE-PROGRAM ${other} is not logos-blockchain-node: --version printed "other 1.2.3" | ${GIVE}`,
    );
    const silent = program(t, script("exit 1"));
    await refuses(
      find(silent),
      `NR-NODE-PROGRAM ${silent} is not logos-blockchain-node: --version printed nothing | ${GIVE}`,
    );
  });

  it("findProgram times out if the program doesn't print its version", async (t) => {
    const path = program(t, script("sleep 60"));
    const hasty: Clock = { ...systemClock, sleep: (ms, signal) => systemClock.sleep(ms / 100, signal) };
    await refuses(
      find(path, { clock: hasty }),
      `NR-NODE-PROGRAM ${path} didn't print its version within 20 s | Try running it yourself: ${path} --version.`,
    );
  });

  it("if a node program's configuration check times out, the error reports the timeout and not a rejected configuration", async (t) => {
    const path = program(t, script("sleep 60"));
    const hasty: Clock = { ...systemClock, sleep: (ms, signal) => systemClock.sleep(ms / 1_000, signal) };
    await assert.rejects(refusalOf(askProgram(path, undefined, {}, hasty), START, []), {
      code: "NR-NODE-PROGRAM",
      message: "the node's program didn't check a configuration within 20 s",
    });
  });

  it("a rejected configuration is reported with the node's error, and not with a wrapper's earlier output", async (t) => {
    const refusal = (...lines: string[]) =>
      refusalOf(askProgram(program(t, script(...lines)), undefined, {}), START, []);
    assert.equal(await refusal("echo using a cache >&2", "echo Error: bad key >&2", "exit 1"), "Error: bad key");
    assert.equal(await refusal("echo using a cache >&2", "echo Error: bad key", "exit 1"), "Error: bad key");
    assert.equal(await refusal("echo loading >&2", "kill -KILL $$"), "it was ended by SIGKILL after: loading");
  });

  it("findProgram says so if the program crashes, or lacks a file that it needs", async (t) => {
    const crashing = program(t, script("ulimit -c 0", "kill -ILL $$"));
    await refuses(
      find(crashing),
      `NR-NODE-PROGRAM ${crashing} was ended by SIGILL before it printed its version | It needs instructions that this CPU lacks. Build the node on this machine.`,
    );
    await assert.rejects(find(program(t, script('exec "$HOME/no-such/node" "$@"'))), {
      message: /can't start: .* \/no-such\/node: /,
      hint: /^The program gets no environment variables/,
    });
  });

  it("a node program's version may be on standard error, or follow other lines and colours", async (t) => {
    const wanted = { name: "logos-blockchain-node", givePath: GIVE };
    for (const line of [
      "echo logos-blockchain-node 0.3.6 >&2",
      "echo libfoo 1.2.3 is old; echo logos-blockchain-node 0.3.6; echo logos-blockchain-node 0.1.0 is gone >&2",
      "printf '\\033[1mlogos-blockchain-node\\033[0m 0.3.6\\r\\n'",
    ]) {
      const path = program(t, script(line));
      assert.equal((await buildOf(path, askProgram(path, undefined, {}), wanted)).version, "0.3.6", line);
    }
  });

  it("a leading v and words after the version don't change the release", () => {
    for (const version of ["v0.3.6", "0.3.6 (1a2b3c4 2026-11-02)", "v0.3.6+local"]) {
      assert.deepEqual(dialectsOf(version), dialectsOf("0.3.6"), version);
    }
    assert.deepEqual(dialectsOf("v0.4.4 (1a2b3c4)"), dialectsOf("0.4.4"));
    assert.equal([...dialectsNear("v0.2.9").values()][0], "0.2.4");
  });

  it("findProgram treats an unknown version like the nearest release whose files it accepts", async (t) => {
    const like = (version: string, release: string) =>
      program(
        t,
        script(
          `[ "$1" = --version ] && exec echo logos-blockchain-node ${version}`,
          `export STAND_IN_CHANGE=${version === "0.0.0" ? "from-source" : ""}`,
          reporting(release),
        ),
      );
    assert.equal((await find(program(t, reporting("0.4.4")))).treatedAs, undefined);
    assert.equal((await find(program(t, reporting("0.4.7")))).treatedAs, "0.4.4");
    assert.equal((await find(like("0.4.1", "0.3.6"))).treatedAs, "0.3.7");
    // Even for a known release or a build from source, the reported version is only the first guess.
    assert.equal((await find(like("0.3.6-rc.2", "0.4.4"))).treatedAs, "0.4.0");
    assert.equal((await find(like("0.0.0", "0.4.4"))).treatedAs, "0.4.4");
    assert.equal((await find(like("0.4.1", "0.3.1"), { version: "0.3.1" })).treatedAs, "0.3.1");
    // `treatedAs` must be set here too, because known bugs are excused only up to this release.
    assert.equal((await find(like("0.0.0", "0.4.4"), { version: "0.4.4" })).treatedAs, "0.4.4");
  });

  /** A build of release 0.4.4 that renames `uncle_reference_window_in_block`, adds a field, and carries the text of its own file. */
  const withOtherFields = (window: string, extra = "") =>
    script(
      'refuse() { echo "Error: $1" >&2; exit 1; }',
      'if [ "$1" != --version ]; then',
      "  grep -q uncle_window deployment.yaml || refuse 'missing field `uncle_window`'",
      "  grep -q max_orphans deployment.yaml || refuse 'missing field `max_orphans`'",
      `  grep -q uncle_reference_window_in_block deployment.yaml && refuse 'Unrecognized fields in value: ["eras.0.cryptarchia.uncle_reference_window_in_block"]'`,
      "  sed -i '/max_orphans/d; s/uncle_window/uncle_reference_window_in_block/' deployment.yaml",
      "fi",
      `STAND_IN_VERSION=0.4.4 exec ${STAND_IN} "$@"`,
      "other text: max_orphans: 1!V2",
      "cryptarchia:",
      ...Object.keys(CONSENSUS).flatMap((key) =>
        key === "uncle_reference_window_in_block" ? [] : [`  ${key}: 1`, "  # A comment"],
      ),
      `  uncle_window: ${window}`,
      extra,
      "blend:",
      "  common:",
      "    num_blend_layers: 1",
      "    max_orphans: 7",
      "\u0001binary data",
    );

  it("a build with a new field gets its own value for it, and a renamed field keeps the run's value", async (t) => {
    const found = await find(program(t, withOtherFields("1")));
    assert.equal(found.treatedAs, "0.4.4");
    assert.equal(
      describeFiles("0.4.4", found.newFields),
      "the files of 0.4.4 (with max_orphans: 7, uncle_window for uncle_reference_window_in_block)",
    );
    const eras = [{ epoch: 2, uncleWindow: 3 }];
    const plan = { ...SAMPLE.plan, chain: { eras, settings: { uncleWindow: 5 } } };
    const chain = await found.define(plan, { ...SAMPLE.binding });
    const file = chain.filesOf("validator-0").find(({ path }) => path === "deployment.yaml");
    assert.equal(file?.content, chain.deployment);
    const values = (key: string) =>
      [...chain.deployment.matchAll(new RegExp(`"${key}": (.*)`, "g"))].map(([, one]) => one);
    assert.deepEqual(["uncle_window", "max_orphans", "uncle_reference_window_in_block"].map(values), [
      ["5", "3"],
      ["7", "7"],
      [],
    ]);
    assert.equal(await refusalOf(found.ask, START, chain.filesOf("validator-0")), null);
  });

  it("a build is refused if it's unclear which new field takes the run's value", async (t) => {
    for (const content of [withOtherFields("500"), withOtherFields("1", "  soft_depth: 1")]) {
      await assert.rejects(find(program(t, content)), { code: "NR-NODE-VERSION", message: /uncle_window/ });
    }
  });

  it("a node with a keystore gets its peer id from there alone", async (t) => {
    const userFile = async (version: string) =>
      `${(await find(program(t, reporting(version)))).sample.filesOf("validator-0")[0]?.content}`;
    assert.doesNotMatch(await userFile("0.4.4"), /node_key/);
    assert.match(await userFile("0.3.6"), /node_key/);
  });

  it("findProgram rejects an unknown version that accepts no known files", async (t) => {
    const path = program(
      t,
      script('[ "$1" = --version ] && exec echo logos-blockchain-node 1.0.0', "echo no >&2; exit 1"),
    );
    await refuses(
      find(path),
      `NR-NODE-VERSION ${path} (1.0.0) rejects the files of all known releases, and says of those of ${NEWEST}: no | nomos-run knows the configuration files of ${KNOWN_RELEASES}. ${OTHER_BUILDS}`,
    );
    await refuses(
      find(path, { version: "0.5" }),
      `NR-NODE-VERSION LOGOS_BLOCKCHAIN_NODE_VERSION is 0.5, which is not a release that nomos-run knows | Unset it, so that the nearest release is tried, or use one of ${[...RELEASES.keys()].join(", ")}.`,
    );
  });

  for (const [version, second, metricsForm, setting] of [
    ["0.3.0", "1.000000000", "variant", "declaration_id"],
    ["0.3.6", "1s", "mapping", "declaration"],
  ] as const) {
    it(`release ${version} gets durations and metrics settings in the formats that it accepts, and only a Blend provider gets a declaration setting`, async (t) => {
      const found = await find(program(t, reporting(version)));
      assert.deepEqual([found.dialect.duration(1), found.metricsForm], [second, metricsForm]);
      const plan = { ...SAMPLE.plan, chain: { blend: { ...DEFAULT_BLEND, providers: 1 } } };
      const chain = await found.define(plan, { ...SAMPLE.binding });
      const keysOf = (name: string) =>
        Object.keys(parse(`${chain.filesOf(name)[0]?.content}`, { logLevel: "silent" }).sdp);
      assert.deepEqual([keysOf("validator-0"), keysOf("validator-1")], [["wallet", setting], ["wallet"]]);
      assert.equal(await refusalOf(found.ask, START, chain.filesOf("validator-0")), null);
    });
  }

  it("findProgram detects that 0.2.0 accepts no form of the metrics setting", async (t) => {
    assert.equal((await find(program(t, reporting("0.2.0")))).metricsForm, null);
  });

  it("findProgram fails if the program rejects the sample configuration", async (t) => {
    const path = program(t, reporting("0.3.6"));
    await refuses(
      find(path, { version: "0.2.2" }),
      `NR-NODE-VERSION ${path} (0.3.6) rejects the generated configuration: Error: time unit needed, for example 1sec or 1ms | nomos-run knows the configuration files of ${KNOWN_RELEASES}. ${OTHER_BUILDS}`,
    );
  });
});
