import type { PreparedNodes, RenderedNode } from "../model/node/node-program.ts";
import type { NodeEnv, PlannedNode } from "../model/plan.ts";

/** Returns the same nodes with extra environment variables for every start. These override the node kind's own. */
export function withVariables(
  prepared: PreparedNodes,
  variablesOf: (node: PlannedNode, rendered: RenderedNode) => NodeEnv | undefined,
): PreparedNodes {
  return {
    ...prepared,
    async bind(binding, context) {
      const nodes = await prepared.bind(binding, context);
      return {
        ...nodes,
        render(node, conditions, settings) {
          const rendered = nodes.render(node, conditions, settings);
          return { ...rendered, env: { ...rendered.env, ...variablesOf(node, rendered) } };
        },
      };
    },
  };
}
