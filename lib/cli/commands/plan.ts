import { memoryLimit } from "../../host/machine/memory-limit.ts";
import { planDocument } from "../../plan/describe/document.ts";
import { describePlan } from "../../plan/describe/text.ts";
import { withoutSecretsIn } from "../../plan/lock.ts";
import { resolve } from "../../plan/resolve.ts";
import { withinMemory } from "../../plan/runner-memory.ts";
import { withNamedProgram } from "../../plan/topology/check-program.ts";
import { printableJson, printableOutput } from "../../report/printable.ts";
import type { CommandDetail } from "../command.ts";
import { ownSecrets } from "../own-secrets.ts";
import { warnOfIdleVariables } from "../planning/idle-variables.ts";
import { loadPlanFor } from "../planning/load-plans.ts";
import { PLAN_OPTIONS, planSettings } from "../planning/plan-flags.ts";
import { nodeBinaryOf } from "../planning/program-flags.ts";
import { PROJECT_OPTIONS } from "../project/find.ts";
import { builtIn } from "../registry.ts";

export const planCommand: CommandDetail = {
  options: [
    ...PLAN_OPTIONS,
    ...PROJECT_OPTIONS,
    { flags: "--json", summary: "Print the plan as one JSON document, whose paths you can use with --set" },
  ],
  examples: [
    ["plan scenarios/chaos.scenario.ts", "show expected blocks, sustainable rates and expectations"],
    ["plan chaos.scenario.ts --duration 30s", "check whether 30 seconds are enough"],
    ["plan chaos.scenario.ts --json", "show every field and its path, for --set"],
  ],
  async run(args, context) {
    const settings = planSettings(args, context);
    const { registry } = builtIn(nodeBinaryOf(args));
    const { plan } = await loadPlanFor(args.positionals[0] ?? "", settings, registry, {
      ...context,
      startsNoThread: true,
    });
    const planned = withinMemory(resolve(plan, settings, registry), registry, () => memoryLimit(context.env));
    await warnOfIdleVariables(context.env, [planned.plan]);
    const kind = registry.nodeKinds.get(planned.plan.nodeKind);
    const { found, ...resolved } = kind ? await withNamedProgram(planned, kind) : { ...planned, found: undefined };
    const shown = withoutSecretsIn(resolved, ownSecrets(context.env));
    const columns = context.output.isTerminal ? context.output.columns() : undefined;
    const text = args.has("json")
      ? printableJson(planDocument(shown, registry, found), 2)
      : describePlan(shown, registry, found, columns).trimEnd().split("\n").map(printableOutput).join("\n");
    context.output.writeNow(`${text}\n`);
  },
};
