import assert from "node:assert/strict";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { list } from "tar";
import { parse } from "yaml";
import { nomosRun, scenario, scratch } from "../../support/program.ts";

test("export --compose needs no Docker, and writes the files from which Compose builds the image", async (t) => {
  const cwd = scratch(t);
  const env = { DOCKER_HOST: `unix://${join(cwd, "absent.sock")}` };
  const { code, stderr } = await nomosRun(t, ["export", scenario("smoke"), "--compose", "project"], { cwd, env });
  assert.equal(code, 0, stderr);
  assert.equal(statSync(join(cwd, "project")).mode & 0o077, 0, "other users can't enter the export");
  const { services } = parse(readFileSync(join(cwd, "project/docker-compose.yml"), "utf8"));
  const [first, second] = [services["validator-0"], services["validator-1"]];
  assert.deepEqual([second.image, second.build], [first.image, undefined]);
  const context = join(cwd, "project", first.build);
  assert.match(
    readFileSync(join(context, "Dockerfile"), "utf8"),
    /^FROM scratch\nADD root\.tar \/\n[^]*^ENTRYPOINT \["\/usr\/bin\/nomos-run"\]$/m,
  );
  const paths: string[] = [];
  await list({ file: join(context, "root.tar"), onReadEntry: ({ path }) => paths.push(path) });
  assert.ok(
    paths.some((path) => path.endsWith("usr/bin/nomos-run")),
    paths.join(),
  );
});
