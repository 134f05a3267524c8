import { type Duration, formatDuration } from "../../core/duration.ts";
import { must } from "../../core/errors.ts";
import { quoteLog } from "../../model/evidence/log-quote.ts";
import type { PlannedService } from "../../model/plan.ts";
import { type Service, untilReady } from "../../model/service.ts";
import { readDuration } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import { SERVICE_VALUES } from "../../plan/topology/service-values.ts";
import { type Check, checkKeys, type WaitOptions } from "./check.ts";
import { argument, StepFailure, strictMethods, wrongUse } from "./failure.ts";
import { type NodeRoutes, nodeRoutes } from "./nodes/routes.ts";
import { type StateWaits, stateWaits } from "./nodes/state-waits.ts";
import type { Sight } from "./sight.ts";
import type { StepTools } from "./tools.ts";

/** The options for starting or restarting a service. */
export interface ServiceStart {
  /** Further arguments, for this start and later ones. */
  readonly args?: readonly (string | number)[];
  /** The deadline; by default the service's `readyWithin`. */
  readonly within?: Duration;
}

/** A copy of a service's state. */
export interface ServiceState {
  /** The folder on this machine that has the copy. */
  readonly folder: string;
}

/** A service, whether it runs or not. Requests go to its first port. */
export interface StepService extends Pick<Service, "name" | "isRunning" | "address" | "write">, NodeRoutes {
  /**
   * Starts the service, and waits until it is ready.
   * @example await indexer.start();
   */
  start(options?: ServiceStart): Promise<void>;
  /**
   * Stops the service and starts it again with its stored state.
   * @example await indexer.restart({ args: ["--verbose"] });
   */
  restart(options?: ServiceStart): Promise<void>;
  /**
   * Shuts the service down: SIGTERM, and SIGKILL after 5 s.
   * @example await indexer.stop();
   */
  stop(): Promise<void>;
  /**
   * Kills the service with SIGKILL.
   * @example await indexer.kill();
   */
  kill(): Promise<void>;
  /**
   * Deletes the state of the stopped service.
   * @example await indexer.wipe();
   */
  wipe(): Promise<void>;
  /**
   * Copies the state of the stopped service into the run folder.
   * @example const state = await indexer.save();
   */
  save(): Promise<ServiceState>;
  /**
   * Replaces the state of the stopped service.
   * @example await indexer.restore(await indexer.save());
   */
  restore(state: ServiceState): Promise<void>;
  /**
   * Returns all lines that the service has logged so far, including before its restarts.
   * @example const lines = indexer.log();
   */
  log(): readonly string[];
}

/** The waits for a service, or for each of several. */
export interface ServiceWaits extends Pick<StateWaits, "toLog"> {
  /**
   * Waits until each service passes its check for readiness.
   * @example await expect(indexer).toBeReady();
   */
  toBeReady(options?: WaitOptions): Promise<void>;
  /**
   * Waits until each service has exited. A service that exits by itself needs the option `mayExit`.
   * @example await expect(indexer).toExit();
   */
  toExit(options?: WaitOptions): Promise<void>;
}

const STEP_SERVICES = new WeakSet<object>();

export function isStepService(value: unknown): value is StepService {
  return typeof value === "object" && value !== null && STEP_SERVICES.has(value);
}

export function stepService(tools: StepTools, name: string): StepService {
  const { cluster, plan, signal } = tools.ctx;
  const service = cluster.service(name);
  const planned = must(
    plan.services?.find((one) => one.name === name),
    `the service ${name}`,
  );
  const end = (verb: "stop" | "kill") => () =>
    tools.step({ title: `${verb} ${name}`, nodes: [name] }, async () => {
      tools.leftDown.add(name);
      await tools.control[verb](name, signal);
    });
  const made: StepService = {
    ...nodeRoutes(tools, name),
    ...stateVerbs(tools, planned),
    name,
    get isRunning() {
      return service.isRunning;
    },
    address: (port) => service.address(port),
    write: (text) => tools.step({ title: `write ${shown(text)} to ${name}`, nodes: [name] }, () => service.write(text)),
    start: (options = {}) => begin(tools, planned, "start", options),
    restart: (options = {}) => begin(tools, planned, "restart", options),
    stop: end("stop"),
    kill: end("kill"),
    log: () => [...(cluster.log?.(name) ?? [])],
  };
  STEP_SERVICES.add(made);
  return strictMethods(made);
}

function begin(
  tools: StepTools,
  { name, readyWithinMs }: PlannedService,
  verb: "start" | "restart",
  options: ServiceStart,
): Promise<void> {
  const { clock, cluster, signal } = tools.ctx;
  checkKeys(verb, options, ["args", "within"]);
  const withinMs = options.within === undefined ? readyWithinMs : argument(readDuration("within", options.within));
  const args = options.args && argument(SERVICE_VALUES.args(`${verb} args`, options.args));
  return tools.step({ title: `${verb} ${name}`, nodes: [name], withinMs }, async () => {
    if (args) cluster.starts?.choose(name, { args });
    tools.leftDown.delete(name);
    await tools.control[verb](name, signal);
    const lacking = await untilReady(cluster.service(name), withinMs, clock, signal);
    if (lacking === null) return;
    const expected = `${name} to be ready within ${formatDuration(withinMs)} of its start`;
    throw new StepFailure({ nodes: [name], expected, seen: lacking + quoteLog(cluster, name, "; its log ends with") });
  });
}

function stateVerbs(tools: StepTools, { name, state }: PlannedService): Pick<StepService, "wipe" | "save" | "restore"> {
  const { cluster, signal } = tools.ctx;
  const states = must(cluster.states, "the disks of services");
  const step = <T>(verb: string, work: () => Promise<T>) => {
    if (state.length > 0) return tools.step({ title: `${verb} the state of ${name}`, nodes: [name] }, work);
    throw wrongUse(`${name} declares no state to ${verb}`, 'Give the service a list such as state: ["data"].');
  };
  return {
    wipe: () => step("wipe", () => tools.control.wipe(name, signal)),
    save: () =>
      step("save", async () => {
        const folder = `${tools.folder}/states/${name}-${tools.recorded.length}`;
        await states.save(name, folder);
        return { folder };
      }),
    restore(saved) {
      if (typeof saved?.folder === "string") return step("restore", () => states.restore(name, saved.folder));
      throw wrongUse(`restore needs a saved state, not ${shown(saved)}`, "Pass the result of await service.save().");
    },
  };
}

export function serviceWaits(tools: StepTools, services: readonly StepService[], check: Check): ServiceWaits {
  const { cluster, signal } = tools.ctx;
  const nodes = services.map(({ name }) => name);
  const wait = (verb: string, see: (service: Service) => Promise<Sight>) => (options?: WaitOptions) => {
    const look = () =>
      Promise.all(nodes.map(async (name) => ({ ...(await see(cluster.service(name))), nodes: [name] })));
    return check({ subject: nodes.join(" and "), verb, nodes, blocks: 0, options, look });
  };
  // A service may log a line only when a block arrives, so compute the default deadline from the block rate of the
  // whole network.
  const logs = stateWaits(tools, nodes, (condition) => check({ ...condition, nodes: [] }));
  return {
    toLog: (line, options) => logs.toLog(line, options),
    toBeReady: wait("be ready", async (service) => {
      const lacking = await service.lacks(signal);
      const seen = `${service.name}: ${lacking ?? "it is ready"}`;
      return { holds: lacking === null, seen, needs: service.isRunning ? undefined : "step" };
    }),
    toExit: wait("exit", async ({ name }) => {
      const node = cluster.node(name);
      if (node.state === "running") return { holds: false, seen: `${name} is running as ${node.handle}` };
      if (node.why === undefined) return { holds: null, seen: `${name} was never started` };
      return { holds: true, seen: `${name} has ended: ${node.why}`, needs: "step" };
    }),
  };
}
