import type { Binding } from "../../lib/model/backend/binding.ts";
import type { Genesis } from "../../lib/model/chain/types.ts";
import type { NodeKind } from "../../lib/model/node/node-kind.ts";
import type { BoundNodes, PreparedNodes, RenderedNode } from "../../lib/model/node/node-program.ts";

/** Returns a kind whose nodes start with some of their settings replaced. */
export function withRendered(kind: NodeKind, replaced: Partial<RenderedNode>): NodeKind {
  return {
    ...kind,
    program: {
      ...kind.program,
      async prepare(request) {
        const prepared = await kind.program.prepare(request);
        return {
          ...prepared,
          executableOf: (node, draft) => replaced.program ?? prepared.executableOf(node, draft),
          async bind(binding, context) {
            const bound = await prepared.bind(binding, context);
            return { ...bound, render: (...request) => ({ ...bound.render(...request), ...replaced }) };
          },
        };
      },
    },
  };
}

/** Gives nodes their addresses without a runner. The nodes get no time server and no metrics receiver. */
export function bindAlone(prepared: PreparedNodes, binding: Binding, genesis: Genesis): Promise<BoundNodes> {
  const services = { timeServer: null, receiveMetrics: async () => null };
  return prepared.bind(binding, { genesis, gateway: "127.0.0.1", needs: [], ...services });
}
