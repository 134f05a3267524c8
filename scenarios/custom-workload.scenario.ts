import { scenario } from "nomos-run";

/**
 * Stops and starts each node in turn with a custom workload, and records what it sees. Each node stays down for more
 * than 15 s, because real nodes have the known bug `dead-link-after-restart` after a shorter stop.
 */
export default scenario("custom-workload")
  .topologyWith((t) => t.networkFull().validators(4))
  .enableNodeControl()
  .withWorkload({
    name: "in-turn",
    options: { downMs: 18_000, pauseMs: 4_000 }, // stored in the plan, so --set can override them
    needs: ["node.stop"],
    async start(ctx) {
      const { downMs, pauseMs } = ctx.plan.workloads.find(({ name }) => name === "in-turn")?.options ?? {};
      for (const { name } of ctx.plan.topology.nodes) {
        await ctx.cluster.control.stop(name, ctx.signal);
        await ctx.clock.sleep(Number(downMs), ctx.signal); // the run's clock, so it also works in simulations
        await ctx.cluster.control.start(name, ctx.signal);
        ctx.events.emit("observation", { by: "in-turn", data: { node: name, height: ctx.feed.head().height } });
        await ctx.clock.sleep(Number(pauseMs), ctx.signal);
      }
    },
  })
  .expectConsensusLiveness()
  .withRunDuration("90s")
  .build();
