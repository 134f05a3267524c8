import * as v from "valibot";
import type { FaultKind } from "../../lib/workloads/faults/kind.ts";
import { FAULT_KINDS } from "../../lib/workloads/faults/kinds.ts";
import { pageWithTables, table } from "./marked-tables.ts";
import { defaultText } from "./options.ts";

/** Returns `docs/inject-faults.md` with its table of faults. */
export function faultsPage() {
  return pageWithTables("docs/inject-faults.md", {
    faults: () =>
      table(
        ["Fault", "Options and defaults", "Capability"],
        Object.entries<FaultKind>(FAULT_KINDS).map(([kind, { fields, needs }]) => {
          const method = kind.replaceAll(/-(\w)/g, (_, first: string) => first.toUpperCase());
          const options = Object.entries(fields).map(([name, { key, schema }]) => {
            const usual = key === "targets" ? choiceText(v.getDefault(schema)) : defaultText(key, schema);
            return usual === "none" || usual === "false" ? code(name) : `${code(name)} (${usual})`;
          });
          return [code(method), options.join(", "), needs.map(code).join(", ")];
        }),
      ),
  });
}

function code(text: string): string {
  return `\`${text}\``;
}

/** Returns the default of `targets` as scenarios write it. */
function choiceText(choice: unknown): string {
  return typeof choice === "object" && choice !== null && "pick" in choice ? code(`${choice.pick}()`) : "required";
}
