import { OTHER_VARIABLES } from "../../lib/cli/commands/env.ts";
import { ENVIRONMENT } from "../../lib/plan/environment.ts";
import { ORIGINAL_VARIABLES } from "../../lib/plan/original-variables.ts";
import { table } from "./marked-tables.ts";

/**
 * Matches value formats that aren't worth printing, because the variable's description or the page already implies
 * them.
 */
const EVIDENT =
  /^(?:text|anything;.*|a (?:path|version|revision|toolchain|file name)|the name of an? \w+|an http or https URL|a whole number of at least 0)$/;

/** Returns `docs/reference/environment.md`. */
export function environmentPage(): string {
  return [
    "<!-- Made by scripts/generate.ts from lib/plan/environment.ts, lib/plan/original-variables.ts and lib/cli/commands/env.ts. -->",
    "# Environment variables",
    "",
    "A flag overrides an environment variable, which overrides the scenario file. `nomos-run env` shows the current values and",
    "their sources. A variable that is empty or `false` is turned off. The value `0` also turns a variable off, unless 0 is a",
    "valid number for that variable. nomos-run refuses invalid values, and every URL must",
    "begin with `http` or `https`.",
    "",
    "## Settings of runs and tasks",
    "",
    ...ENVIRONMENT.map(
      ({ name, meaning, form }) =>
        `- \`${name}\`: ${meaning}${EVIDENT.test(form) ? "" : `. The value must be ${form}`}`,
    ),
    "",
    "Some of these variables set options of [tasks](tasks.md).",
    "",
    "In each name above, you can replace the prefix `NOMOS_` with `LOGOS_BLOCKCHAIN_`, which the node has used since 2026.",
    "If you set a variable under both prefixes, the two values must be equal.",
    "",
    "## Output, telemetry and caches",
    "",
    ...OTHER_VARIABLES.map(({ name, meaning }) => `- \`${name}\`: ${meaning}`),
    "",
    "## The Rust framework's other variables",
    "",
    "These variables of the Rust test framework have been replaced:",
    "",
    adviceTable("replaced"),
    "",
    "A run is refused while one of the following variables is set, because ignoring it would test a different network:",
    "",
    adviceTable("refused"),
    "",
    "The Rust framework's remaining variables have no effect in nomos-run, and `nomos-run env --all` lists them.",
    "",
  ].join("\n");
}

function adviceTable(wanted: "replaced" | "refused"): string {
  const groups = Map.groupBy(
    ORIGINAL_VARIABLES.filter(({ fate }) => fate === wanted),
    ({ advice }) => advice,
  );
  return table(
    ["Variables", "Advice"],
    [...groups].map(([advice, group]) => [group.map(({ name }) => `\`${name}\``).join(", "), advice]),
  );
}
