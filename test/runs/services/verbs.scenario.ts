import { scenario } from "nomos-run";
import { notebook } from "./notebook.ts";

/** A scenario that uses every operation that a backend offers for a service. */
export default scenario("service-verbs")
  .topologyWith((t) => t.validators(1))
  .wallet("payer", { notes: [100] })
  .service("notebook", { ...notebook, input: ({ wallet }) => `${wallet("payer").secretKey.length}\n`, mayExit: true })
  .steps(async ({ nodes, service, faults, expect, ctx }) => {
    const book = service("notebook");
    const notes = () => book.get<string>("/");
    expect([nodes.length, ctx.cluster.nodes().length, ctx.cluster.running().length]).toEqual([1, 1, 1]);
    expect((await fetch(book.address().url)).status).toBe(200);
    await book.write("ü $HOME\n");
    await expect(notes).toBe("64;ü $HOME;");
    await faults.pause({ targets: book, for: "1s" });
    await book.kill();
    const saved = await book.save();
    await book.wipe();
    await book.start();
    await expect(notes).toBe("64;");
    await book.stop();
    await book.restore(saved);
    await book.start({ args: ["again"] });
    await expect(book).toLog("listening 200 again");
    await expect(notes).toBe("64;ü $HOME;64;");
    await book.write("exit\n");
    await expect(book).toExit();
  })
  .build();
