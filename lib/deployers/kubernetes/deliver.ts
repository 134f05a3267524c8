import { PROGRAM_PATH } from "../../host/docker/images/node-image.ts";
import { boundNode } from "../../model/backend/binding.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import type { LinkCondition } from "../../model/conditions.ts";
import type { BoundNodes, PreparedProgram, RenderedNode } from "../../model/node/node-program.ts";
import type { DrivenNode } from "../managed/cluster.ts";
import { logFolder, makeFolder, nodeFolder, writeNodeFiles } from "../managed/node-files.ts";
import { bootOf, isLarge, launchOf } from "./boot.ts";
import type { KubeObject } from "./client/resources.ts";
import { withoutSecrets } from "./helm-release.ts";
import type { Machines } from "./machines.ts";
import { podPrograms } from "./node-images.ts";
import { type PodShape, podRole, secretOf, serviceOf, statefulSetOf } from "./objects.ts";
import { PodDriver } from "./pods/pod-driver.ts";
import type { PodLog } from "./pods/pod-log.ts";
import type { PodRelays } from "./pods/pod-relays.ts";
import { SupervisedPod } from "./pods/supervised-pod.ts";
import type { Launch } from "./supervisor/protocol.ts";
import type { Tenancy } from "./tenancy.ts";

/** Maximum number of requests in flight. */
const CONCURRENCY = 16;

/** Maps items with limited concurrency. Starts no more work after a failure. */
export async function mapConcurrently<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  // If one worker throws, its for-of loop closes this generator and so stops the others. An array iterator wouldn't.
  const waiting = (function* () {
    yield* items.entries();
  })();
  const worker = async () => {
    for (const [i, item] of waiting) results[i] = await work(item);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, worker));
  return results;
}

/** A node whose Kubernetes objects have been created. */
export interface PodNode extends DrivenNode {
  readonly pod: SupervisedPod;
  /** The node's objects, with secrets redacted. */
  readonly objects: readonly KubeObject[];
}

interface Delivery {
  readonly tenancy: Tenancy;
  readonly nodes: BoundNodes;
  /** All programs that the nodes may run, at their first start or after an upgrade. */
  readonly programs: readonly PreparedProgram[];
  readonly machines: Machines;
  readonly relays: PodRelays | undefined;
  openLog(node: string): PodLog;
  cutPeers(node: string, links: readonly LinkCondition[]): readonly string[];
}

/**
 * Writes each node's files into the run folder, and creates its Secret and StatefulSet. Keeps no files in memory: with
 * 1,000 nodes they take 300 MB.
 */
export async function deliverPods(
  context: DeployContext,
  { tenancy, nodes, programs, machines, relays, openLog, cutPeers }: Delivery,
): Promise<PodNode[]> {
  const { plan, nodeKind, folder, clock } = context;
  const { binding } = nodes;
  const { release, token } = tenancy;
  const find = podPrograms(release.settings, clock);
  const found = await Promise.all(programs.map(({ executable }) => find(executable)));
  const images = [...new Map(found.map(({ image }) => [image.name, image])).values()];
  // Always give the program's full path: a supervisor that was copied into its pod runs under a dynamic loader, so it
  // can't start its own executable.
  const programOf = async ({ program }: RenderedNode) => {
    const { image, path } = await find(program);
    return { image, path: path ?? PROGRAM_PATH };
  };
  await makeFolder(logFolder(folder));
  return await mapConcurrently(plan.topology.nodes, async (node) => {
    const { name, joinsLate } = node;
    const rendered = nodes.render(node);
    const program = await programOf(rendered);
    await writeNodeFiles(nodeFolder(folder, name), rendered.files);
    const boot = bootOf({ plan, binding, node }, rendered, program);
    // A pod doesn't start its node by itself if the runner must first upload saved state or large files. The runner
    // then sends all files with each start.
    const autostart = joinsLate || context.states || isLarge(boot.launch) ? "never" : "once";
    const mayChange = rendered.build !== undefined && images.length > 1;
    const shape: PodShape = {
      name,
      role: podRole(node),
      image: program.image,
      autostart,
      ...(mayChange && { images }),
    };
    const hasPod = !joinsLate || release.settings.outages === "process";
    const withRelay = (launch: Launch) => relays?.addTo(launch, node, binding) ?? launch;
    const objects = [
      secretOf(release, shape, {
        token,
        boot: { ...boot, launch: autostart === "never" ? { ...boot.launch, files: [] } : withRelay(boot.launch) },
      }),
      statefulSetOf(release, shape, hasPod ? 1 : 0),
    ];
    const pod = new SupervisedPod(tenancy, shape, openLog(name).write);
    relays?.pods.set(name, pod);
    await pod.create(objects, hasPod);
    const driver = new PodDriver({
      tenancy,
      pod,
      binding,
      state: rendered.state,
      async launch(conditions, settings, by) {
        const isLater = by === "fault" || context.states !== undefined;
        const next = nodes.render(node, conditions, settings);
        const nextProgram = await programOf(next);
        return { image: nextProgram.image, launch: () => withRelay(launchOf(next, nextProgram, isLater)) };
      },
      checkClock: async () => nodeKind.chain && (await machines.checkClock(pod, plan.consensus.slotMs)),
      cutPeers: (links) => cutPeers(name, links),
    });
    return {
      planned: node,
      bound: boundNode(binding, name),
      driver,
      rendered: { later: { files: [], restMs: rendered.later?.restMs ?? 0 } },
      pod,
      objects: [serviceOf(release, node, nodeKind.name), ...objects.map(withoutSecrets)],
    };
  });
}
