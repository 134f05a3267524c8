/** Upgrades the stand-in to a compatible build and to two incompatible ones, on processes, containers and pods. */

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { getOrMake } from "../../lib/core/get-or-make.ts";
import { engineAddress } from "../../lib/host/docker/engine/address.ts";
import { connectEngine } from "../../lib/host/docker/engine/engine.ts";
import { buildImage } from "../../lib/host/docker/images/image.ts";
import { writeImageArchive } from "../../lib/host/docker/images/write-archive.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import { CLUSTER_ENV, loadImage, withCluster } from "../cluster/cluster.ts";
import { NO_DOCKER } from "../needs/k8s/cluster-fixture.ts";
import { WITH_RACES } from "../support/logos-node.ts";
import { assertNamed, BUILDS, type Build, writeBuild } from "../support/planted-builds.ts";
import { latestRun, nomosRun, readEvents, scratch } from "../support/program.ts";
import { standInProgram, standInRecipe } from "../support/stand-in-image.ts";
import { undisturbed } from "../support/undisturbed.ts";

const scenarioWith = (rollback: boolean) => `import { scenario } from "nomos-run";
export default scenario("planted").program("old").program("new")
  .topologyWith((t) => t.networkFull().validators(3).activeSlotCoeff(0.5).securityParam(20))
  .enableNodeControl()
  .chaosWith((chaos) => chaos.upgrade({ at: "5s", to: "new", targets: "validator-1", pause: "60s", rollback: ${rollback} }))
  .withRunDuration("140s")
  .build();`;

async function recipeOf(build: Build) {
  const first = `Object.assign(process.env, ${JSON.stringify(BUILDS[build])});`;
  return await standInRecipe([await standInProgram("logos-blockchain-node", "main.ts", first)]);
}

/** @param provide makes the file or the image of a build, and returns its name */
async function upgradesOn(t: TestContext, deployer: string, provide: (build: Build) => Promise<string>, env = {}) {
  const flag = deployer === "local" ? "--node-bin" : "--node-image";
  const provided = new Map<Build, Promise<string>>();
  const named = async (name: string, build: Build) => [flag, `${name}=${await getOrMake(provided, build, provide)}`];
  for (const build of ["refuses-state", "refuses-blocks", "compatible"] as const) {
    await t.test(build, (own) =>
      undisturbed(own, async (cwd) => {
        writeFileSync(join(cwd, "planted.scenario.ts"), scenarioWith(build === "compatible"));
        const programs = [...(await named("old", "old")), ...(await named("new", build))];
        const args = ["planted.scenario.ts", "--deployer", deployer, ...programs, ...WITH_RACES];
        const { code, stdout, stderr } = await nomosRun(own, args, { cwd, env });
        console.log(stdout + stderr);
        if (build !== "compatible") return assertNamed(cwd, build, stderr);
        assert.equal(code, 0);
        const effects = readEvents(latestRun(cwd)).filter((event) => event.type === "fault.effective");
        assert.match(effects.map(({ seen }) => seen).join("\n"), /^validator-1 runs new \(.*\nvalidator-1 runs old \(/);
      }),
    );
  }
}

test("local", (t) => upgradesOn(t, "local", async (build) => writeBuild(scratch(t), build)));

test("compose", async (t) => {
  const engine = await connectEngine(engineAddress(process.env), systemClock);
  await upgradesOn(t, "compose", async (build) => (await buildImage(engine, await recipeOf(build))).name);
});

test("k8s", async (t) => {
  const archive = join(scratch(t), "image.tar");
  const load = async (build: Build) => {
    const name = await writeImageArchive(archive, await recipeOf(build));
    await loadImage(`archive=${archive}`);
    return name;
  };
  await withCluster(() => upgradesOn(t, "k8s", load, { ...CLUSTER_ENV, ...NO_DOCKER }));
});
