import { LAYERS } from "../../test/unit/layers.ts";
import { pageWithTables, table } from "./marked-tables.ts";

/** Returns `CONTRIBUTING.md` with its table of layers. */
export function contributingPage() {
  return pageWithTables("CONTRIBUTING.md", {
    layers: () =>
      table(
        ["Layer", "Content", "Does I/O"],
        LAYERS.toReversed().map(({ name, content, pure, except = [] }) => [
          `[\`${name}\`](lib/${name})`,
          content,
          pure ? except.map((folder) => `\`${folder}\``).join(", ") : "yes",
        ]),
      ),
  });
}
