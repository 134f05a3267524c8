import { scenario } from "nomos-run";
import { notebook } from "./notebook.ts";

/**
 * A scenario that takes both services down at once. The quorum of its single node must not limit faults of services.
 * Run it with the profile `fast`.
 */
export default scenario("service-chaos")
  .topologyWith((t) => t.validators(1))
  .service("wiped", { ...notebook, input: "start\n", after: ["killed"], ready: { http: "/" } })
  .service("killed", { ...notebook, input: "start\n", ready: { log: /^listening/ } })
  .enableNodeControl()
  .chaosWith((chaos) =>
    chaos.kill({ at: "2s", for: "4s", targets: "killed" }).wipe({ at: "2s", for: "4s", targets: "wiped" }),
  )
  .withExpectation({
    name: "notes",
    async collect({ cluster, events }) {
      const answers = await Promise.all(["killed", "wiped"].map((name) => cluster.service(name).request("/")));
      events.emit("observation", { by: "notes", data: { notes: answers.map(({ text }) => text).join(" ") } });
    },
    judge({ events }) {
      const summary = JSON.stringify(events.find((event) => event.type === "observation")?.data);
      const outcome = summary === '{"notes":"start;start; start;"}' ? "passed" : "failed";
      return { outcome, summary, figures: {}, limits: {}, findings: [] };
    },
  })
  .withRunDuration("60s")
  .build();
