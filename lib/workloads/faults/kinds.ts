import type { FaultKind, FaultTrait } from "./kind.ts";
import { bandwidth } from "./kinds/bandwidth.ts";
import { clockOffset } from "./kinds/clock-offset.ts";
import { delay } from "./kinds/delay.ts";
import { diskFull } from "./kinds/disk-full.ts";
import { flap } from "./kinds/flap.ts";
import { join } from "./kinds/join.ts";
import { loss } from "./kinds/loss.ts";
import { kill, stop } from "./kinds/outages.ts";
import { partition } from "./kinds/partition.ts";
import { pause } from "./kinds/pause.ts";
import { powerCut } from "./kinds/power-cut.ts";
import { declare, withdraw } from "./kinds/providers.ts";
import { restart } from "./kinds/restart.ts";
import { rollingRestart } from "./kinds/rolling-restart.ts";
import { upgrade } from "./kinds/upgrade.ts";
import { wipe } from "./kinds/wipe.ts";

/** All kinds of faults, by their names in the plan. `ChaosBuilder` has a method for each. */
export const FAULT_KINDS = {
  restart,
  "rolling-restart": rollingRestart,
  stop,
  kill,
  pause,
  wipe,
  join,
  partition,
  delay,
  loss,
  flap,
  bandwidth,
  "clock-offset": clockOffset,
  upgrade,
  "disk-full": diskFull,
  "power-cut": powerCut,
  declare,
  withdraw,
} as const satisfies Readonly<Record<string, FaultKind>>;
export type FaultName = keyof typeof FAULT_KINDS;

/** Returns the kind that the author configured. Each step of a rolling restart thus counts as `rolling-restart`. */
export function kindOf(fault: {
  readonly kind: FaultName;
  readonly options?: { readonly kind: FaultName };
}): FaultKind {
  return FAULT_KINDS[fault.options?.kind ?? fault.kind];
}

/** Returns the kind with this name. A stored run may have one that this version doesn't know. */
export function kindNamed(name: string | undefined): FaultKind | undefined {
  return name !== undefined && Object.hasOwn(FAULT_KINDS, name) ? FAULT_KINDS[name as FaultName] : undefined;
}

export function faultHas(name: string | undefined, trait: FaultTrait): boolean {
  return kindNamed(name)?.traits.includes(trait) === true;
}

/** Returns the names of the kinds that pass a test, in the order of the table. */
export function faultsThat(test: (kind: FaultKind) => boolean): FaultName[] {
  return (Object.keys(FAULT_KINDS) as FaultName[]).filter((name) => test(FAULT_KINDS[name]));
}

type CamelCase<Name extends string> = Name extends `${infer First}-${infer Rest}`
  ? `${First}${Capitalize<CamelCase<Rest>>}`
  : Name;

/** The name of the method that adds or injects a fault, such as `clockOffset`. */
export type FaultMethod = CamelCase<FaultName>;

export function faultMethod(kind: FaultName): FaultMethod {
  return kind.replace(/-(\w)/g, (_, first: string) => first.toUpperCase()) as FaultMethod;
}
