import { scenario } from "nomos-run";

/** An indexer is killed while Redis holds a block that the chain then abandons. It must agree with the chain again. */
export default scenario("indexer")
  .needs("programs")
  .topologyWith((t) => t.validators(2))
  .service("redis", {
    program: "redis-server",
    ports: ["db"],
    args: ({ listen, ports }) => ["--bind", listen, "--port", ports.db, "--protected-mode", "no"],
  })
  .service("indexer", {
    program: "node",
    files: { "indexer.mjs": new URL("indexer.mjs", import.meta.url) },
    ports: ["http"],
    args: ({ listen, ports, nodes }) => ["indexer.mjs", listen, ports.http, nodes[0].url],
    env: ({ service }) => ({ REDIS_HOST: service("redis").host, REDIS_PORT: service("redis").port }),
    after: ["redis"],
    ready: { http: "/blocks" },
  })
  .steps(async ({ nodes: [a, b], service, faults, expect }) => {
    const indexer = service("indexer");
    const indexed = () => indexer.get<string[]>("/blocks");
    await b.stop();
    await expect(a).toReachHeight(a.chain().height + 3);
    const orphan = a.chain().tip; // b has never seen this block
    await expect(indexed, "the index").toContain(orphan);
    await faults.kill({ targets: indexer }, async () => {
      await a.stop();
      await b.start();
      await expect(b).toReachHeight(a.chain().height + 4);
      await a.start();
    });
    await expect(indexed, "the index").not.toContain(orphan);
    const chain = () => b.chain().blocks.flatMap(({ id, height }) => (height > 0 ? [id] : []));
    await expect(async () => (await indexed()).join() === chain().join(), "index = chain").toBeTruthy();
  })
  .build();
