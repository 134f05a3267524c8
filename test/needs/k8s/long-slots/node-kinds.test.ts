import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { basename, join } from "node:path";
import test from "node:test";
import type { RootFile } from "../../../../lib/host/docker/images/root-files.ts";
import { writeImageArchive } from "../../../../lib/host/docker/images/write-archive.ts";
import { IN_IMAGES, KZG_FILE } from "../../../../lib/nodes/nomos/places.ts";
import { loadImage } from "../../../cluster/cluster.ts";
import { WITH_RACES } from "../../../support/logos-node.ts";
import { THOROUGH } from "../../../support/marks.ts";
import { latestRun, readReport, scenario, scratch } from "../../../support/program.ts";
import { quickLogosProgram, STAND_IN, standInProgram, standInRecipe } from "../../../support/stand-in-image.ts";
import { undisturbed } from "../../../support/undisturbed.ts";
import { INSIDE, kubectl, NO_DOCKER, ON_K8S, passes, threeNodes, withKubeconfig } from "../cluster-fixture.ts";

async function loaded(folder: string, files: readonly RootFile[]): Promise<string> {
  const name = await writeImageArchive(join(folder, "image.tar"), await standInRecipe(files));
  await loadImage(`archive=${join(folder, "image.tar")}`);
  return name;
}

test("the custom-node-kind scenario passes on Kubernetes", THOROUGH, async (t) => {
  await loadImage("program=/usr/bin/etcd");
  await undisturbed(
    t,
    async (cwd) => void (await passes(t, cwd, [scenario("custom-node-kind"), ...ON_K8S], NO_DOCKER)),
  );
});

test("the k8s backend checks and runs real nodes from an image, and restarts one", async (t) => {
  const image = await loaded(scratch(t), [await quickLogosProgram()]);
  const calls = `.inscriptionsWith((messages) => messages.rate(1)).enableNodeControl().withRunDuration("30s")
    .chaosWith((chaos) => chaos.restart({ at: "5s", targets: "validator-1" }))`;
  await undisturbed(t, async (cwd) => {
    const args = [threeNodes(cwd, calls), ...ON_K8S, "--set", "consensus.f=0.5", ...WITH_RACES];
    const { events, folder } = await passes(t, cwd, args, { ...NO_DOCKER, LOGOS_BLOCKCHAIN_NODE_IMAGE: image });
    assert.equal(readReport(folder).nodeKind, "logos");
    assert.ok(events.some(({ type }) => type === "fault.healed"));
  });
});

test(
  "relays in pods delay the links of real nodes in a star topology, and shift a node's clock",
  THOROUGH,
  async (t) => {
    const image = await loaded(scratch(t), [await quickLogosProgram()]);
    const calls = `.enableNodeControl().withRunDuration("30s")
    .chaosWith((chaos) => chaos.delay({ at: "1s", for: "4s", delay: "300ms" })
      .clockOffset({ at: "6s", for: "5s", offset: "3s", targets: "validator-1" }))`;
    const settings = ["consensus.f=0.5", "consensus.k=30", "topology.layout=star"].flatMap((one) => ["--set", one]);
    await undisturbed(t, async (cwd) => {
      const env = { ...NO_DOCKER, LOGOS_BLOCKCHAIN_NODE_IMAGE: image };
      const { stdout } = await passes(t, cwd, [threeNodes(cwd, calls), ...ON_K8S, ...settings, "--verbose"], env);
      assert.match(stdout, /took effect: relays held \d+ packets? on \d links? for at least \d+ ms/);
      assert.match(stdout, /took effect: validator-1 reports slot/);
    });
  },
);

test("the k8s backend mounts the host's KZG file into the pods of nomos nodes", {
  ...INSIDE,
  ...THOROUGH,
}, async (t) => {
  const cwd = scratch(t);
  const named = (name: string) => standInProgram(name, "nomos/main.ts", `process.argv.splice(2, 0, "${name}");`);
  const circuits = join(STAND_IN, "nomos/circuits");
  const image = await loaded(cwd, [await named("nomos-node"), await named("nomos-executor")]);
  const env = {
    ...NO_DOCKER,
    NOMOS_TESTNET_IMAGE: image,
    NOMOS_CIRCUITS: circuits,
    NOMOS_KZG_MODE: "hostPath",
    NOMOS_KZG_DIR_REL: circuits,
  };
  const up = await withKubeconfig(t, cwd, ["up", threeNodes(cwd), ...ON_K8S, "--node-kind", "nomos"], env);
  try {
    assert.equal(up.code, 0, up.stderr);
    const name = `nomos-run-${basename(latestRun(cwd))}`;
    const size = await kubectl(
      `exec -i -n ${name} -c node ${name}-validator-0-0 -- /usr/bin/node`,
      `console.log(require("node:fs").readFileSync("${IN_IMAGES.kzgFile}").length)`,
    );
    assert.equal(Number(size), statSync(join(circuits, KZG_FILE)).size);
  } finally {
    await withKubeconfig(t, cwd, ["down", "latest"]);
  }
});
