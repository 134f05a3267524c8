import { nodeKindHas } from "../../../model/traits.ts";
import { type Theme, withWorkload } from "./theme.ts";

export const blobs: Theme = {
  name: "blobs",
  about: "executors disperse blobs, which all nodes sample",
  lacks: ({ nodeKind }) => (nodeKindHas(nodeKind.name, "isEmbedded") ? null : "only embedded nodes get blobs"),
  // Full blocks delay blobs beyond what their checks allow.
  excludes: ["bursts", "idle-times"],
  add(document, { random }) {
    const { topology } = document;
    // Turn the last validators into executors, so that each node keeps its index, and with it its stake.
    const executors = Math.max(topology.executors, random.int(1, 2));
    const validators = topology.validators + topology.executors - executors;
    return withWorkload({ ...document, topology: { ...topology, validators, executors } }, "data-availability", {
      blobRate: random.pick([0.25, 0.5]),
      blobSize: random.pick([1, 248, 1_000]),
    });
  },
};
