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
    "their sources. Empty and `false` mean off, as does `0` unless it is a valid value. Invalid values are refused. A URL must",
    "begin with `http` or `https`.",
    "",
    "## What counts",
    "",
    "Defaults are in brackets.",
    "",
    ...ENVIRONMENT.map(
      ({ name, meaning, form }) => `- \`${name}\`: ${meaning}${EVIDENT.test(form) ? "" : `. It must be ${form}`}`,
    ),
    "",
    "Some of them set options of [tasks](tasks.md).",
    "",
    "Each name that begins with `NOMOS_` has a twin that begins with `LOGOS_BLOCKCHAIN_`, the node's prefix since 2026. Different",
    "values for both are refused.",
    "",
    ...OTHER_VARIABLES.map(({ name, meaning }) => `- \`${name}\`: ${meaning}`),
    "",
    "## The Rust framework's other variables",
    "",
    "These have been replaced:",
    "",
    adviceTable("replaced"),
    "",
    "A run is refused while one of these is set, because ignoring it would test a different network:",
    "",
    adviceTable("refused"),
    "",
    "All others have no effect, because there is nothing to set. `nomos-run env --all` lists them too.",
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
