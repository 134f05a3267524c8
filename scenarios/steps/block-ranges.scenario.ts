import { type Query, scenario } from "nomos-run";

const RANGE = "/cryptarchia/blocks_range";

/** A node streams ranges of its chain in either order, and refuses a range that makes no sense. */
export default scenario("block-ranges")
  .needs({ nodeKind: "logos" })
  .topologyWith((t) => t.validators(2).securityParam(7))
  .steps(async ({ nodes: [a, b], expect }) => {
    await expect([a, b]).toReachHeight(12);
    await expect(a).toFinalizeHeight(4);
    const read = async (query: Query) => (await a.getLines(RANGE, query)).map((line) => line.block.header.id);

    // Final blocks never change, so one look is enough.
    const final = a.chain().blocks.slice(1, 5);
    const ids = final.map(({ id }) => id);
    for (const server_batch_size of [1, 3, 100]) {
      const query = { slot_from: final[0]?.slot, slot_to: final[3]?.slot, server_batch_size };
      expect(await read({ ...query, order: "ascending" }), "the range, oldest first").toEqual(ids);
      expect(await read({ ...query, order: "descending" }), "the range, newest first").toEqual(ids.toReversed());
      expect(await read({ ...query, order: "ascending", blocks_limit: 2 }), "its start").toEqual(ids.slice(0, 2));
    }

    // The chain grows meanwhile, so these are read until they were compared with the same state of it.
    const differences = (query: Query, end: "height" | "finalHeight") => async () => {
      const found = await read({ slot_from: 1, order: "ascending", blocks_limit: 1_000, ...query });
      const chain = a.chain();
      const wanted = chain.blocks.slice(1, chain[end] + 1).map(({ id }) => id);
      return [...found.filter((id, i) => id !== wanted[i]), ...wanted.slice(found.length)];
    };
    await expect(differences({ block_filter: "immutable_only" }, "finalHeight"), "wrong final blocks").toEqual([]);
    await expect(differences({}, "height"), "wrong blocks").toEqual([]);
    await expect(differences({ slot_to: 1_000_000 }, "height"), "wrong blocks up to a future slot").toEqual([]);

    const { status } = await a.request(RANGE, { query: { blocks_limit: 0 } });
    expect(status, "the status for a limit of 0").toBe(400);
  })
  .build();
