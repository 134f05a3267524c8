import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { nodeImages } from "../../../lib/deployers/compose/node-images.ts";
import { runOnce } from "../../../lib/host/docker/containers/run-once.ts";
import { engineAddress } from "../../../lib/host/docker/engine/address.ts";
import { connectEngine } from "../../../lib/host/docker/engine/engine.ts";
import { buildImage } from "../../../lib/host/docker/images/image.ts";
import { rootFilesOf } from "../../../lib/host/docker/images/root-files.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { runProgram } from "../../process/tasks/support/program.ts";
import { EXECUTABLE, scratch } from "../../support/program.ts";

/** A small program that needs libraries. */
const BASH = "/bin/bash";
const docker = (...args: string[]) => execFileSync("docker", args, { encoding: "utf8" });

test("the image builder builds a non-root image that contains only the program and its libraries", async (t) => {
  const engine = await connectEngine(engineAddress({}), systemClock);
  const files = await rootFilesOf({ file: BASH, path: "/usr/bin/bash" }, systemClock);
  const wanted = { name: `nomos-run-test-${process.pid}`, files, command: ["/usr/bin/bash"] };
  const made = await buildImage(engine, wanted);
  t.after(() => docker("image", "rm", "-f", made.name));
  assert.equal(made.skipped, false);
  assert.match(made.name, /:[0-9a-f]{12}$/);
  const version = execFileSync(BASH, ["-c", "echo $BASH_VERSION"], { encoding: "utf8" });
  const script = ": > /tmp/x && echo $UID $PWD $BASH_VERSION";
  assert.equal(docker("run", "--rm", "--network=none", made.name, "-c", script), `65532 /node ${version}`);
  const again = await buildImage(engine, wanted);
  assert.deepEqual(again, { ...made, skipped: true });

  const container = docker("create", made.name).trim();
  t.after(() => docker("rm", container));
  const listed = execFileSync("sh", ["-c", `docker export ${container} | tar t`], { encoding: "utf8" }).split("\n");
  const libraries = execFileSync("ldd", [BASH], { encoding: "utf8" }).match(/\/\S+(?= \(0x)/g) ?? [];
  const own = listed.filter((path) => /^(usr|lib)/.test(path) && !path.endsWith("/"));
  assert.deepEqual(own.toSorted(), ["usr/bin/bash", ...libraries.map((path) => path.slice(1))].toSorted());
});

test("build-image builds the nomos-run image once and then reuses it", async (t) => {
  const tag = `nomos-run-test-${process.pid}:task`;
  t.after(() => docker("image", "rm", "-f", tag));
  const cwd = scratch(t);
  const first = await runProgram(t, ["task", "build-image", `tag=${tag}`], { cwd });
  assert.equal(first.code, 0, first.stderr);
  assert.match(first.stdout + first.stderr, /is ready: sha256:/);
  const second = await runProgram(t, ["task", "build-image", `tag=${tag}`], { cwd });
  assert.match(second.stdout + second.stderr, /already exists: sha256:/);
  assert.equal(
    docker("run", "--rm", "--network=none", tag, "--version"),
    execFileSync(EXECUTABLE, ["--version"], { encoding: "utf8" }),
  );
});

test("an image keeps a bundled library in the same folder as its program", async (t) => {
  const folder = scratch(t);
  const compile = (...args: string[]) => execFileSync("cc", args, { cwd: folder });
  writeFileSync(join(folder, "own.c"), "int own(void) { return 0; }\n");
  writeFileSync(join(folder, "main.c"), "int own(void);\nint main(void) { return own(); }\n");
  compile("-shared", "-fPIC", "-o", "libown.so", "own.c");
  // An engine rejects an image that refers to one folder by several paths.
  for (const place of ["$ORIGIN", "$ORIGIN/."]) {
    compile("-o", "program", "main.c", "-L.", "-lown", `-Wl,-rpath,${place}`);
    const files = await rootFilesOf({ file: join(folder, "program"), path: "/usr/bin/program" }, systemClock);
    const own = files.find(({ path }) => path.endsWith("libown.so"));
    assert.deepEqual(own, { path: "/usr/bin/libown.so", mode: 0o755, content: { file: join(folder, "libown.so") } });
  }
});

test("the image builder adds a node's extra files to its image, including the libraries that extra programs need", async (t) => {
  const engine = await connectEngine(engineAddress(process.env), systemClock);
  const folder = scratch(t);
  // The second program needs a library that the first doesn't.
  copyFileSync("/bin/grep", join(folder, "prover"));
  writeFileSync(join(folder, "key"), "the key\n");
  const extras = { "/opt/circuits": folder, "/opt/single": join(folder, "key") };
  const { image } = await nodeImages(engine, systemClock, "extras")({ path: "/usr/bin/env", extras });
  t.after(() => engine.docker.getImage(image).remove());
  const Cmd = ["/opt/circuits/prover", "key", "/opt/circuits/key", "/opt/single"];
  const settings = { name: `nomos-run-extras-${process.pid}`, Image: image, Cmd, HostConfig: { NetworkMode: "none" } };
  const { said } = await runOnce(engine, settings, { clock: systemClock });
  assert.equal(said.trim(), "/opt/circuits/key:the key\n/opt/single:the key");
});
