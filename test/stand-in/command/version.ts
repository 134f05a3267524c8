/** A node that is built from source reports this version. The recordings come from such a build. */
const FROM_SOURCE = "0.0.0";

/** Tests set STAND_IN_VERSION to imitate old, new and unknown releases. */
export const version = (): string => process.env["STAND_IN_VERSION"] || FROM_SOURCE;

/** A version that sorts the recorded build among the releases: after all of 0.2, and before 0.3.0. */
export const RECORDED = "0.2.99";

/** One shared collator, because the ledger compares versions for every operation and `localeCompare` is slow. */
const ORDER = new Intl.Collator("en", { numeric: true });

/** Returns true if the stand-in imitates this release or a later one. */
export const isSince = (release: string): boolean =>
  ORDER.compare(version() === FROM_SOURCE ? RECORDED : version(), release) >= 0;

/** A release with eras keeps the rules of 0.3 on a chain that began with them. The stand-in never leaves its first era. */
export const firstEra = { isLegacy: false };

/** Returns true if the rules of 0.4 are in force, under which transactions have a fork digest. */
export const hasForks = (): boolean => isSince("0.4.0") && !firstEra.isLegacy;

/** Returns true if the signatures of a channel's keys are a map from each key's index, and not a list. */
export const mapsSignatures = (): boolean => isSince("0.3.1");

/** The field in which a declaration names its note. */
export const noteField = () => (isSince("0.3.0") ? "service_note_id" : "locked_note_id");

/** The field that says how many of a channel's keys must sign to move its money. */
export const thresholdField = () => (isSince("0.2.1") ? "transfer_threshold" : "withdraw_threshold");

export const buildInfo = () => ({
  version: version(),
  commit: null,
  tag: null,
  target: "x86_64-unknown-linux-gnu",
  profile: "debug",
  rustc: "rustc 1.95.0 (59807616e 2026-04-14)",
});

export function versionText(): string {
  const { target, profile, rustc } = buildInfo();
  return `logos-blockchain-node ${version()}\ncommit:  unknown\ntarget:  ${target}\nprofile: ${profile}\nrustc:   ${rustc}`;
}
