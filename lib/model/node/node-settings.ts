import * as v from "valibot";

/** No timer of a node can be set to more than a day, in ms. */
export const LONGEST_TIMER_MS = 86_400_000;

const timer = v.optional(v.pipe(v.number(), v.minValue(1_000), v.maxValue(LONGEST_TIMER_MS), v.multipleOf(1_000)));

const count = v.optional(v.pipe(v.number(), v.integer(), v.minValue(1)));

/**
 * Schema of the optional node settings with which a test network can behave more like a production network. Profiles
 * don't scale them.
 */
export const NodeSettingsSchema = v.strictObject({
  initialDownload: v.optional(v.boolean()),
  downloadGivesUp: v.optional(v.boolean()),
  bootstrapPeriodMs: timer,
  offlineGraceMs: timer,
  peerSearchMs: timer,
  timeRequestMs: timer,
  uncleWindow: count,
  blockTransactions: count,
  downloadBatch: count,
  downloadsServed: count,
  orphanLimit: count,
  learningRate: v.optional(v.pipe(v.number(), v.minValue(0), v.maxValue(1))),
});
export type NodeSettings = v.InferOutput<typeof NodeSettingsSchema>;
export type SettingName = keyof NodeSettings;

/** The settings that a kind of node takes, each with the values that a search tries. All of those are safe. */
export type VariedSettings = { readonly [Name in SettingName]?: readonly NonNullable<NodeSettings[Name]>[] };

/** The values of a plan's field with which healthy nodes pass. */
export interface SafeRange {
  /** The dotted path of the field. It is a time if it ends in `Ms`. */
  readonly path: string;
  /** The option's name in a scenario. */
  readonly option: string;
  /** Undefined if the plan leaves the default. */
  readonly value: number | undefined;
  readonly least?: number;
  readonly most?: number;
  /** What happens outside the range. */
  readonly risk: string;
}

/** Returns the name of a setting in a scenario, where times have units. */
export function optionOf(setting: string): string {
  return setting.replace(/Ms$/, "");
}

/**
 * Returns those node settings on which all nodes of a chain must agree. The other settings affect only the node that
 * has them.
 */
export function chainSettingsOf({ uncleWindow, blockTransactions, learningRate }: NodeSettings = {}): NodeSettings {
  return {
    ...(uncleWindow && { uncleWindow }),
    ...(blockTransactions && { blockTransactions }),
    ...(learningRate !== undefined && { learningRate }),
  };
}
