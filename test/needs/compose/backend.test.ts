import { execFileSync } from "node:child_process";
import process from "node:process";
import { createComposeDeployer } from "../../../lib/deployers/compose/compose.ts";
import { conformance } from "../../process/deployers/conformance.ts";
import { listenAt, openTransport, startOn } from "../../process/deployers/start-on.ts";

conformance({
  name: "compose",
  commandLine: { flags: ["--backend", "compose"] },
  start: (plan) => startOn(createComposeDeployer({ env: process.env, openTransport }), plan),

  async crash(node) {
    execFileSync("docker", ["kill", node.handle.replace("container ", "")]);
  },

  sharedPorts: {
    take: (cluster, node) => listenAt(cluster.node(node).bound),

    taken: ({ planned, bound }) => ({
      code: "NR-DOCKER-PORT",
      text: new RegExp(`${planned.name} can't start: 127.0.0.1:${bound.reach?.apiPort}, held by pid \\d+ \\(`),
    }),
  },
});
