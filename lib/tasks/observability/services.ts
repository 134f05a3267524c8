import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import * as v from "valibot";
import { CodedError, errorText } from "../../core/errors.ts";
import { runOnce } from "../../host/docker/containers/run-once.ts";
import { removeService, type Service, startService } from "../../host/docker/containers/service.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import { publishedHost } from "../../host/docker/engine/ssh.ts";
import { neededImage } from "../../host/docker/images/image.ts";
import { loadImage } from "../../host/docker/images/image-archive.ts";
import { type Binding, BindingSchema } from "../../model/backend/binding.ts";
import type { TaskContext } from "../../model/task.ts";
import { nodeKindHas } from "../../model/traits.ts";
import { isArchive } from "../option-checks.ts";
import { grafana, prometheus } from "./configuration.ts";
import { GRAFANA, type ObservabilityOption, PROMETHEUS } from "./names.ts";
import { isLoopback, reachOf } from "./reach.ts";

type Context = TaskContext<ObservabilityOption>;

/** Removes the Prometheus and Grafana containers and their data. */
export async function endObservability(engine: Engine, { note }: Context): Promise<void> {
  for (const name of [GRAFANA, PROMETHEUS]) {
    note(`${name} ${(await removeService(engine, name)) ? "was removed" : "was not running"}`);
  }
}

/** Starts Prometheus, and Grafana unless it is turned off. @throws CodedError NR-TASK-INPUT, NR-DOCKER-* */
export async function beginObservability(engine: Engine, context: Context): Promise<void> {
  const { clock, signal, options, folder, note, progress } = context;
  const host = await publishedHost(engine.address);
  const hostIp = options.listen as string;
  if (isLoopback(hostIp) && !isLoopback(host)) {
    const message = `the servers would listen only on the loopback address of ${host}, which this machine can't reach`;
    throw new CodedError("NR-TASK-INPUT", message, {
      hint: "Run the task on that machine, and forward the ports with ssh -L. Or add listen=0.0.0.0, which opens both servers to everyone who can reach that machine.",
    });
  }
  const port = Number(options["prometheus-port"]);
  const grafanaPort = Number(options["grafana-port"]);
  const run = options.run === undefined ? null : await scrapedRun(resolve(folder, options.run), context);
  const named = (options.targets ?? "").split(",").filter((address) => address !== "");
  const ports = options.grafana === "none" ? [port] : [port, grafanaPort];
  const { place, listen, targets, ...ends } = await reachOf(engine, { run, named, ports, hostIp });
  const images = {
    prometheus: await imageOf(engine, options.prometheus as string, context),
    grafana: options.grafana === "none" ? null : await imageOf(engine, options.grafana as string, context),
  };
  const start = async (service: Service) => {
    progress(`starting ${service.name}`);
    await startService(engine, { ...service, ...ends }, { clock, signal });
  };

  const url = `http://${host}:${port}`;
  const scraper = prometheus(targets, {
    intervalMs: Number(options["interval-ms"]),
    listen: `${listen}:${port}`,
    version: await versionOf(engine, images.prometheus, context),
  });
  await start({ ...scraper, name: PROMETHEUS, image: images.prometheus, env: {}, place, readyUrl: `${url}/-/ready` });
  if (ends.runId !== undefined)
    note(`Prometheus is in the network of run ${ends.runId} and will be removed with that run`);
  note(`Prometheus scrapes ${targets.length === 0 ? "nothing yet" : targets.map(({ node }) => node).join(", ")}`);
  note(`NOMOS_METRICS_QUERY_URL=${url}`);
  note(`NOMOS_METRICS_OTLP_INGEST_URL=${url}/api/v1/otlp/v1/metrics`);
  if (images.grafana === null) return;

  const viewer = grafana({ prometheusUrl: `http://127.0.0.1:${port}`, host: listen, port: grafanaPort });
  const grafanaUrl = `http://${host}:${grafanaPort}`;
  const readyUrl = `${grafanaUrl}/api/health`;
  const beside = place.kind === "own" ? ({ kind: "beside", service: PROMETHEUS } as const) : place;
  await start({ ...viewer, name: GRAFANA, image: images.grafana, args: [], folders: [], place: beside, readyUrl });
  note(`NOMOS_GRAFANA_URL=${grafanaUrl}`);
}

/** Returns an image's name in the engine, after loading it if it is an archive. Fails before any server starts. */
async function imageOf(engine: Engine, written: string, { folder, progress }: Context): Promise<string> {
  if (!isArchive(written)) {
    await neededImage(engine, written);
    return written;
  }
  progress(`loading ${written}`);
  return (await loadImage(engine, resolve(folder, written))).name;
}

/** Asks the program itself for its version because tags and labels can be wrong. */
async function versionOf(engine: Engine, image: string, { clock, progress }: Context): Promise<string> {
  progress(`asking ${image} for its version`);
  const settings = {
    name: `nomos-run-version-${crypto.randomUUID().slice(0, 8)}`,
    Image: image,
    Cmd: ["--version"],
    HostConfig: { NetworkMode: "none" },
  };
  const { said } = await runOnce(engine, settings, { clock, code: "NR-DOCKER-SERVICE" });
  return /version (\d+\.\d+)/.exec(said)?.[1] ?? "unknown";
}

const lockSchema = v.object({ plan: v.object({ nodeKind: v.string() }) });

/** Returns the addresses of a run's nodes, or null if they have nothing to scrape and would only seem to be down. */
async function scrapedRun(folder: string, { note }: Context): Promise<Binding | null> {
  const binding = await readRecord(join(folder, "binding.json"), BindingSchema);
  const lock = join(folder, "plan.lock.json");
  // Without a lock file, assume that the nodes can be scraped, because their addresses are all that is needed.
  if (!existsSync(lock)) return binding;
  const { nodeKind } = (await readRecord(lock, lockSchema)).plan;
  if (!nodeKindHas(nodeKind, "isReal")) return binding;
  note(
    `${nodeKind} nodes aren't scraped: they push their metrics if they start with NOMOS_METRICS_OTLP_INGEST_URL as below`,
  );
  return null;
}

async function readRecord<T>(path: string, schema: v.GenericSchema<unknown, T>): Promise<T> {
  try {
    return v.parse(schema, JSON.parse(await readFile(path, "utf8")));
  } catch (cause) {
    throw new CodedError("NR-TASK-INPUT", `${path} is not a valid record of a run's nodes: ${errorText(cause)}`, {
      hint: "Pass the folder of a run whose nodes are still running, such as one started with nomos-run up FILE.",
      cause,
    });
  }
}
