import assert from "node:assert/strict";
import { chmodSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import type { Diagnosis } from "../../../lib/tasks/doctor/doctor.ts";
import { runProgram } from "../../process/tasks/support/program.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";
import { takesLessThan } from "../../support/takes-less-than.ts";

/** Creates a PATH with only these programs, which are shell scripts. */
function prepare(t: TestContext, tools: Readonly<Record<string, string>> = {}) {
  const cwd = scratch(t);
  const bin = join(cwd, "bin");
  mkdirSync(bin);
  for (const name of ["sh", "sleep"]) symlinkSync(`/bin/${name}`, join(bin, name));
  for (const [name, script] of Object.entries(tools)) {
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(bin, name), 0o755);
  }
  const run = async (args: readonly string[], env: Readonly<Record<string, string>> = {}) => {
    const started = performance.now();
    const ended = await runProgram(t, ["doctor", ...args], { cwd, env: { PATH: bin, ...env } });
    return { ...ended, ms: performance.now() - started };
  };
  const diagnose = async (backend: string, env: Readonly<Record<string, string>> = {}) => {
    const { code, stdout, ms } = await run(backend === "all" ? ["--json"] : [backend, "--json"], env);
    const { canRun, diagnoses } = JSON.parse(stdout) as { canRun: boolean; diagnoses: Diagnosis[] };
    const finding = (what: string) =>
      diagnoses.find(({ of }) => of === backend)?.findings.find((each) => each.what === what);
    return { code, canRun, finding, ms, diagnoses };
  };
  return { cwd, run, diagnose };
}

test("doctor reports that the local backend works even with no tools installed", MAIN_PATH, async (t) => {
  const { run, cwd } = prepare(t);
  const { code, stdout, stderr } = await run([], { DOCKER_HOST: `unix://${cwd}/none.sock`, KUBECONFIG: `${cwd}/none` });
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^local {2}can run$/m);
  assert.match(
    stdout,
    /^ {2}x Docker Engine +no Docker Engine answers at unix:\S+none\.sock .*the socket doesn't exist\n +to fix: sudo apt-get install docker\.io$/m,
  );
  assert.match(stdout, /^ {2}x kubeconfig +\S+none not found\n +to fix: export KUBECONFIG=FILE$/m);
  assert.match(stdout, /^ {2}- circuits +.* doesn't exist\n +to fix: nomos-run task setup-circuits$/m);
  assert.match(stdout, /^ {2}- cargo +not on the PATH/m);
  assert.ok(stdout.split("\n").length < 60, "one screen");
});

test("doctor checks only the backend that it is asked about", async (t) => {
  const { diagnose, cwd } = prepare(t);
  const { diagnoses } = await diagnose("local", { DOCKER_HOST: `unix://${cwd}/none.sock`, KUBECONFIG: `${cwd}/none` });
  assert.deepEqual(
    diagnoses.map(({ of }) => of),
    ["local"],
  );
});

test("doctor reports the actual open-file limit", async (t) => {
  const { diagnose } = prepare(t);
  const { finding } = await diagnose("local");
  const limit = /^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1];
  assert.equal(finding("open files")?.detail, `up to ${limit}`);
  assert.equal(finding("loopback")?.found, true);
});

test("doctor times out on engines and tools that hang, and kills their processes", async (t) => {
  const { cwd, diagnose } = prepare(t, {
    docker: "trap '' TERM INT; sleep 97 & sleep 97",
    cargo: "sleep 97",
  });
  const silent = createServer(() => undefined);
  await new Promise<void>((resolve) => silent.listen(join(cwd, "docker.sock"), resolve));
  t.after(() => silent.close());
  await takesLessThan(8_000, async () => {
    const { code, canRun, finding, ms } = await diagnose("compose", { DOCKER_HOST: `unix://${cwd}/docker.sock` });
    assert.deepEqual([code, canRun], [3, false]);
    assert.match(finding("Docker Engine")?.detail ?? "", /docker\.sock took longer than 3s/);
    assert.equal(finding("Docker Engine")?.mend, "sudo systemctl restart docker");
    assert.match(finding("docker command")?.detail ?? "", /--version timed out/);
    return ms;
  });
  const all = await diagnose("all", { DOCKER_HOST: `unix://${cwd}/none.sock`, KUBECONFIG: `${cwd}/none` });
  assert.match(JSON.stringify(all.diagnoses), /cargo --version timed out/);
  const left = readdirSync("/proc").filter((pid) => {
    try {
      return /^\d+$/.test(pid) && readFileSync(`/proc/${pid}/environ`, "latin1").includes(`PATH=${cwd}/bin`);
    } catch {
      // The process has exited or belongs to another user.
      return false;
    }
  });
  assert.deepEqual(left, []);
});

test("doctor shows the Docker Engine's version and what is wrong with the kubeconfig", async (t) => {
  const { cwd, diagnose } = prepare(t, {
    docker: "echo Docker version 27.3.1, build abc",
  });
  const answers = { Version: "27.3.1", ApiVersion: "1.40", Arch: "amd64" };
  const engine = createHttpServer((_, response) => response.end(JSON.stringify(answers)));
  await new Promise<void>((resolve) => engine.listen(join(cwd, "docker.sock"), resolve));
  t.after(() => engine.close());
  writeFileSync(join(cwd, "config"), "");
  const env = { DOCKER_HOST: `unix://${cwd}/docker.sock`, KUBECONFIG: join(cwd, "config") };
  const old = await diagnose("compose", env);
  assert.match(
    old.finding("Docker Engine")?.detail ?? "",
    /27\.3\.1 at .* supports API 1\.40; nomos-run needs a version from 1\.41 to 1\.47/,
  );
  answers.ApiVersion = "1.47";
  const now = await diagnose("compose", env);
  assert.deepEqual([now.finding("Docker Engine")?.found, now.finding("docker command")?.found], [true, true]);
  const cluster = (await diagnose("all", env)).diagnoses.find(({ of }) => of === "kubernetes")?.findings ?? [];
  const seen = cluster.map(({ what, found, detail }) => [what, found, detail]);
  assert.deepEqual(seen, [
    ["kubeconfig", true, join(cwd, "config")],
    ["cluster", false, "the kubeconfig has no current context"],
  ]);
});

test("doctor shows a cluster's version, and whether the user has enough rights", async (t) => {
  const { cwd, diagnose } = prepare(t);
  const rule = { apiGroups: ["*"], resources: ["*"], verbs: ["*"] };
  const api = createHttpServer(({ url }, response) => {
    const rights = { status: { incomplete: false, resourceRules: [rule] } };
    response.end(JSON.stringify(url === "/version" ? { gitVersion: "v1.31.0" } : rights));
  });
  await new Promise<void>((resolve) => api.listen(0, "127.0.0.1", resolve));
  t.after(() => api.close());
  const server = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  const config = {
    clusters: [{ name: "lab", cluster: { server, "insecure-skip-tls-verify": true } }],
    users: [{ name: "tester", user: {} }],
    contexts: [{ name: "lab", context: { cluster: "lab", user: "tester" } }],
    "current-context": "lab",
  };
  writeFileSync(join(cwd, "config"), JSON.stringify(config));
  const env = { KUBECONFIG: join(cwd, "config"), DOCKER_HOST: `unix://${cwd}/none.sock` };
  // The fake API server runs no pods, which works because doctor starts a pod only if it is asked specifically about
  // Kubernetes.
  const admin = (await diagnose("all", env)).diagnoses.find(({ of }) => of === "kubernetes");
  assert.deepEqual(
    admin?.findings.slice(1).map(({ detail }) => detail),
    [
      `v1.31.0, context lab, at ${server}`,
      "enough for a new namespace for each run",
      "not tried; nomos-run doctor k8s starts one",
    ],
  );
  assert.equal(admin?.canRun, true);

  rule.verbs = ["list"];
  const reader = await diagnose("kubernetes", env);
  assert.equal(reader.canRun, false);
  assert.match(reader.finding("rights")?.detail ?? "", /lacks rights in the cluster: namespaces \(create, delete\)/);
});

test("doctor refuses an unknown backend", async (t) => {
  const { run } = prepare(t);
  const { code, stderr } = await run(["composer"]);
  assert.equal(code, 64);
  assert.match(stderr, /^error NR-CLI-ARGUMENT: there is no backend "composer"[^\n]*\n {2}Did you mean compose\?/);
});

test("nomos-run runs doctor and clean as tasks", async (t) => {
  const { cwd } = prepare(t);
  const env = { PATH: join(cwd, "bin"), DOCKER_HOST: `unix://${cwd}/none.sock` };
  const fine = await runProgram(t, ["task", "doctor"], { cwd, env });
  assert.equal(fine.code, 0, fine.stderr);
  const lacking = await runProgram(t, ["task", "doctor", "backend=compose"], { cwd, env });
  assert.match(
    lacking.stderr,
    /^error NR-TASK-FAILED: compose can't run here: Docker Engine: no Docker Engine answers at \S+none\.sock/,
  );
  const dry = await runProgram(t, ["task", "clean", "--dry-run"], { cwd, env });
  assert.match(dry.stdout, /^clean would run: .*\n {2}remove processes, containers and networks of leftovers\n/);
});
