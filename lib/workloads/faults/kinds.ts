import type { LastingFault, NodeFault } from "./fields.ts";
import type { FaultKind, FaultTrait } from "./kind.ts";
import { type Bandwidth, bandwidth } from "./kinds/bandwidth.ts";
import { type ClockOffset, clockOffset } from "./kinds/clock-offset.ts";
import { type Delay, delay } from "./kinds/delay.ts";
import { diskFull } from "./kinds/disk-full.ts";
import { type Flap, flap } from "./kinds/flap.ts";
import { type Join, join } from "./kinds/join.ts";
import { type Loss, loss } from "./kinds/loss.ts";
import { kill, stop } from "./kinds/outages.ts";
import { type Partition, partition } from "./kinds/partition.ts";
import { pause } from "./kinds/pause.ts";
import { type PowerCut, powerCut } from "./kinds/power-cut.ts";
import { declare, type ProviderChange, withdraw } from "./kinds/providers.ts";
import { restart } from "./kinds/restart.ts";
import { type RollingRestart, rollingRestart } from "./kinds/rolling-restart.ts";
import { type Upgrade, upgrade } from "./kinds/upgrade.ts";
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

/** The options that an author writes for each fault. Editors show these comments for the faults of steps. */
export interface FaultInputs {
  /** Restarts nodes with the same files and addresses. */
  readonly restart: NodeFault;
  /** Restarts nodes one by one, each after the previous one has recovered. */
  readonly rollingRestart: RollingRestart;
  /** Starts nodes with an empty disk. */
  readonly join: Join;
  /** Restarts nodes with another program, on the state that the old one left. */
  readonly upgrade: Upgrade;
  /** Shuts nodes down, and starts them again. */
  readonly stop: LastingFault;
  /** Kills nodes, and starts them again. */
  readonly kill: LastingFault;
  /** Freezes nodes: they still accept connections but don't respond. */
  readonly pause: LastingFault;
  /** Stops nodes, deletes their state, and starts them again. */
  readonly wipe: LastingFault;
  /** Makes the nodes' disk writes fail, and then frees the disks and restarts the nodes. Needs `allowFaults`. */
  readonly diskFull: LastingFault;
  /** Kills nodes, discards their newest disk writes, and starts them again. Needs `allowFaults`. */
  readonly powerCut: PowerCut;
  /** Lets nodes declare themselves as providers of Blend. */
  readonly declare: ProviderChange;
  /** Lets providers of Blend withdraw. */
  readonly withdraw: ProviderChange;
  /** Splits the network into sides that can't communicate. Needs `allowFaults`. */
  readonly partition: Partition;
  /** Delays messages. Needs `allowFaults`. */
  readonly delay: Delay;
  /** Loses a share of the messages. Needs `allowFaults`. */
  readonly loss: Loss;
  /** Cuts and restores links repeatedly. Needs `allowFaults`. */
  readonly flap: Flap;
  /** Limits the bits per second of links. Needs `allowFaults`. */
  readonly bandwidth: Bandwidth;
  /** Sets clocks ahead or behind. Needs `allowFaults`. */
  readonly clockOffset: ClockOffset;
}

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
