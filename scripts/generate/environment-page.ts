import { OTHER_VARIABLES } from "../../lib/cli/commands/env.ts";
import { ENVIRONMENT } from "../../lib/plan/environment.ts";
import { ORIGINAL_VARIABLES } from "../../lib/plan/original-variables.ts";

/** Returns `docs/reference/environment.md`. */
export function environmentPage(): string {
  const fates = Map.groupBy(
    ORIGINAL_VARIABLES.filter(({ fate }) => fate !== "dropped"),
    ({ fate, advice }) => `${fate}\n${advice}`,
  );
  return [
    "<!-- Made by scripts/generate.ts from lib/plan/environment.ts, lib/plan/original-variables.ts and lib/cli/commands/env.ts. -->",
    "# Environment variables",
    "",
    "A flag overrides an environment variable, which overrides the scenario file. `nomos-run env` shows the current values and",
    "their sources. Empty and `false` mean off, as does `0` unless it is a valid value. Invalid values are refused.",
    "",
    "## What counts",
    "",
    "| Variable | Meaning (default) | Must be |",
    "|---|---|---|",
    ...ENVIRONMENT.map(({ name, meaning, form }) => `| \`${name}\` | ${meaning} | ${form} |`),
    "",
    "Some of them set options of [tasks](tasks.md).",
    "",
    "Each name that begins with `NOMOS_` has a twin that begins with `LOGOS_BLOCKCHAIN_`, the node's prefix since 2026. Different",
    "values for both are refused.",
    "",
    "| Variable | Meaning |",
    "|---|---|",
    ...OTHER_VARIABLES.map(({ name, meaning }) => `| \`${name}\` | ${meaning} |`),
    "",
    "## The Rust framework's other variables",
    "",
    "| Status | Meaning |",
    "|---|---|",
    "| replaced | There is another way to do it |",
    "| refused | A run is refused while it is set, because ignoring it would test a different network |",
    "",
    "All others have no effect, because there is nothing to set. `nomos-run env --all` lists them too.",
    "",
    "| Variables | Status | |",
    "|---|---|---|",
    ...[...fates.values()].map((group) => {
      const names = group.map(({ name }) => `\`${name}\``).join(", ");
      return `| ${names} | ${group[0]?.fate} | ${group[0]?.advice} |`;
    }),
    "",
  ].join("\n");
}
