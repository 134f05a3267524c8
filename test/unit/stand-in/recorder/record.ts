/**
 * Records what a build of `logos-blockchain-node` answers and logs. It can write the files of builds before 0.3.0.
 *
 *     node test/unit/stand-in/recorder/record.ts PROGRAM > test/unit/stand-in/recorded/releases/NAME.ndjson
 *
 * `--no-log` leaves out the log lines, which need a second chain and a restart.
 */
import { execFileSync } from "node:child_process";
import { setMaxListeners } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs, stripVTControlCharacters } from "node:util";
import { until } from "../support/running.ts";
import { tryOperations } from "./operations.ts";
import { mixUpProofs, payNothing, readChain, sendMalformed, useWallet } from "./routes.ts";
import { deployment, type Exchange, type Setting, Subject } from "./subject.ts";

/** One line of a recording. */
export type Fact =
  | { version: string }
  | { name: string; code: number | null; said: string }
  | ({ name: string; included?: string | null | undefined } & Exchange)
  | { log: string };

const now = () => Math.floor(Date.now() / 1_000);

async function checkWidths(setting: Setting): Promise<Fact[]> {
  const facts: Fact[] = [];
  for (const widths of [
    [8, 8],
    [8, 4],
    [1, 4],
    [1, 3],
  ] as const) {
    const node = await Subject.create(setting, "a", deployment({ seconds: 1_800_000_000, k: 3, phase: 3, widths }));
    const code = await node.run("--check-config").code;
    const said = stripVTControlCharacters(node.log).trim().split("\n")[0] ?? "";
    facts.push({ name: `genesis with numbers of ${widths.join(" and ")} bytes`, code, said });
  }
  return facts;
}

async function askAll(setting: Setting): Promise<{ facts: Fact[]; log: string }> {
  // Everything happens in the first epoch, so that prices stay as they are.
  const chain = deployment({ seconds: now(), k: 3, phase: 100 });
  const node = await Subject.create(setting, "a", chain);
  node.run();
  await node.reach(1);
  const { included, block } = await tryOperations(node);
  await readChain(node, block);
  await sendMalformed(node);
  const peer = await Subject.create(setting, "b", chain);
  peer.run();
  await useWallet(node);
  await peer.reach(0);
  await node.ask("dial", "/network/dial_peer", { addr: `/ip4/127.0.0.1/udp/${peer.ports.peer}/quic-v1` });
  // Wait for more blocks, so that the peer logs errors about their missing parents.
  if (recordsLog) await node.settle();
  await mixUpProofs(peer);
  await payNothing(node);
  const facts = Object.entries({ ...node.exchanges, ...peer.exchanges }).map(([name, one]) => ({
    name,
    ...one,
    included: included[name],
  }));
  return { facts, log: node.log + peer.log };
}

/** Returns the log of a node that starts some epochs late, sees an epoch end, and is restarted. */
async function liveThroughEpochs(setting: Setting): Promise<string> {
  const node = await Subject.create(setting, "a", deployment({ seconds: now() - 40, k: 3, phase: 1 }));
  const { child, code } = node.run();
  // A node without peers tries to broadcast a message for half a minute before it gives up.
  for (const words of ["epoch transition", "failed to broadcast"])
    await until(`the line "${words}"`, async () => node.log.includes(words));
  child.kill("SIGINT");
  await code;
  node.run();
  await until("the second recovery", async () => node.log.split("recovery finished").length > 2);
  return node.log;
}

/** Keeps the first line of each kind, with its colours, but without the folders of this machine. */
function samplesOf(log: string): Fact[] {
  const lines = log
    .split("\n")
    .filter((line) => /ERROR|propos|recover|replay|epoch transition|skipped epochs/.test(line));
  const kinds = Map.groupBy(lines, (line) =>
    stripVTControlCharacters(line)
      .replace(/\[[\d, ]+\]|\w*[1-9]\w*/g, "")
      .slice(0, 160),
  );
  return [...kinds.values()].map(([line = ""]) => ({
    log: line.replace(/(?<=["\s])\/[\w./-]+\/(?=[\w.-]+\/src\/)/g, ""),
  }));
}

const {
  values,
  positionals: [path],
} = parseArgs({ options: { "no-log": { type: "boolean" } }, allowPositionals: true });
if (!path) throw new Error("Usage: record.ts [--no-log] PROGRAM");
const recordsLog = !values["no-log"];
const program = resolve(path);
const version = execFileSync(program, ["--version"], { encoding: "utf8" }).split(/\s+/)[1] ?? "";
// The stand-in's code writes the files and transactions, so a real node that accepts them also validates that code.
process.env["STAND_IN_VERSION"] = version;

const ending = new AbortController();
setMaxListeners(0, ending.signal);
const setting = { program, folder: mkdtempSync(join(tmpdir(), "nomos-run-record-")), signal: ending.signal };
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
process.on("exit", () => {
  ending.abort();
  rmSync(setting.folder, { recursive: true, force: true, maxRetries: 10 });
});

const [widths, asked, log] = await Promise.all([
  checkWidths(setting),
  askAll(setting),
  recordsLog ? liveThroughEpochs(setting) : "",
]);
const facts: Fact[] = [{ version }, ...widths, ...asked.facts, ...(recordsLog ? samplesOf(asked.log + log) : [])];
process.stdout.write(facts.map((fact) => `${JSON.stringify(fact)}\n`).join(""), () => process.exit(0));
