import { RefusedPlan } from "../../../plan/written.ts";
import { faultsOf, withFaults } from "../document.ts";
import { drawScenario } from "../draw.ts";
import { withFoundations } from "../mixes.ts";
import type { Planner } from "../planner.ts";
import { asBuilt, possibleFaults, type Space } from "../space.ts";
import { type PlacedTheme, placed } from "./opening.ts";
import type { Subject, Theme } from "./theme.ts";
import { THEMES } from "./themes.ts";

/** The themes that a search can use, and why it can't use the others. */
export interface Carried {
  readonly themes: readonly PlacedTheme[];
  readonly leftOut: Readonly<Record<string, string>>;
}

/** A theme is left out if none of this many trials can be drawn with it. */
const PROBES = 3;

export function carriedThemes(space: Space, planner: Planner, offered = THEMES): Carried {
  const resolved = planner.resolve(withFaults(space.base, []), { lengthens: space.lengthens });
  const subject = {
    resolved,
    nodeKind: asBuilt(planner.kindOf(resolved), space),
    isSimulated: space.isSimulated,
    bounds: space,
  };
  const themes: Theme[] = [];
  const leftOut: Record<string, string> = {};
  for (const theme of offered) {
    const all = withFoundations(theme, themes);
    const why = all ? (whyNot(theme, subject) ?? whyRefused(all, space, planner)) : whyBaseless(theme, leftOut);
    if (why === null) themes.push(theme);
    else leftOut[theme.name] = why;
  }
  return { themes: space.isSimulated ? themes : themes.map(placed), leftOut };
}

function whyBaseless({ buildsOn = [] }: Theme, leftOut: Carried["leftOut"]): string {
  return buildsOn.flatMap((name) => leftOut[name] ?? [])[0] ?? `it needs ${buildsOn.join(", ")}`;
}

function whyNot(theme: Theme, subject: Subject): string | null {
  const { plan, capabilities } = subject.resolved;
  const where = `these nodes on the backend ${plan.deployer}`;
  const missing = theme.needs?.find(
    (need) => !capabilities.some(({ capability, backend, nodeKind }) => capability === need && backend && nodeKind),
  );
  if (missing) return `${where} lack ${missing}`;
  const isIdle =
    !theme.add && !theme.buildsOn && !possibleFaults(subject.resolved).some((kind) => theme.faults?.includes(kind));
  return theme.lacks?.(subject) ?? (isIdle ? `${where} can't take its faults` : null);
}

function whyRefused(themes: readonly Theme[], space: Space, planner: Planner): string | null {
  if (!space.isOnFastClock && themes.some(({ needsFastClock }) => needsFastClock)) return "it needs the fast clock";
  const names = themes.map(({ name }) => name);
  const short: Space = { ...space, faultCount: [1, 1] };
  const needsFault = themes.some(({ add, faults }) => faults && !add);
  let why = "no plan with it passes the checks";
  for (let probe = 1; probe <= PROBES; probe++) {
    try {
      const drawn = drawScenario(short, { family: `probe-${probe}`, trial: `probe-${probe}` }, planner, names);
      if (drawn.themes.length === names.length && (!needsFault || faultsOf(drawn.document).length > 0)) return null;
      why = drawn.lastProblem ?? why;
    } catch (thrown) {
      if (!(thrown instanceof RefusedPlan)) throw thrown;
      why = thrown.problems.at(-1)?.message ?? why;
    }
  }
  return why;
}
