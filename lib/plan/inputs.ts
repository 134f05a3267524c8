import type { ClockName, NodeEnv, Proofs } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import type { Environment } from "./environment.ts";
import type { Sources } from "./sources.ts";
import type { Source, WrittenPlan } from "./written.ts";

/** The source of one of the scenario's programs, as given by a flag. */
export interface FilledProgram {
  readonly name: string;
  readonly source: Source;
  /** The flag as written, for messages. */
  readonly at: string;
}

/** A parsed `--set path=value` flag. */
export interface SetField {
  /** Dotted path of a field, as `plan --json` shows it. */
  readonly path: string;
  /** The new value as text. The type of the current value determines how it is read. */
  readonly value: string;
  /** The flag as written, for messages: `--set wallets.count=5`. */
  readonly at: string;
}

/** Settings from outside the scenario file. Flags override the environment, which overrides the file. */
export interface Settings {
  /** The value of `--seed`. */
  readonly seed?: string | undefined;
  /** A random seed from the caller, for when no other is given. */
  readonly drawnSeed: string;
  /** `--profile`: `default` or `fast`. */
  readonly profile?: string | undefined;
  /** `--clock`; `real` by default. */
  readonly clock?: ClockName | undefined;
  /** The value of `--proofs`, which chooses between real proofs and cheap development proofs. */
  readonly proofs?: Proofs | undefined;
  /** Overrides `POL_PROOF_DEV_MODE`. A search decides this once for all its runs. */
  readonly wantsDevProofs?: boolean | undefined;
  /** `--backend`: the backend; `local` by default. */
  readonly deployer?: string | undefined;
  /** `--node-kind`; by default the kind of the program that is named, else `embedded`. */
  readonly nodeKind?: string | undefined;
  /** `--node-bin`: path of a real node's program. */
  readonly nodeBinary?: string | undefined;
  /** The node kind of the program that `--node-bin` names. */
  readonly nodeBinaryKind?: string | undefined;
  /** The files, images and releases that flags give the scenario's named programs. */
  readonly programs?: readonly FilledProgram[];
  /** Returns the node kind of a program's file; undefined if the file doesn't show its kind. */
  kindOfFile?(path: string): string | undefined;
  /** `--node-source`: path of a built checkout of the node. */
  readonly nodeSource?: string | undefined;
  /** `--node-template`: path of a template of the deployment file. */
  readonly nodeTemplate?: string | undefined;
  /** `--node-files`: path of a folder with the nodes' finished files. */
  readonly nodeFiles?: string | undefined;
  /** The variables of `--node-env`. */
  readonly nodeEnv?: NodeEnv | undefined;
  /** `--snapshot`: path of the snapshot to start from. */
  readonly snapshot?: string | undefined;
  /** `--duration`, in ms; not scaled by the profile. */
  readonly durationMs?: number | undefined;
  /**
   * Allows planning to extend a duration that is too short. This applies to every node kind, and even to a duration
   * that the user chose.
   */
  readonly lengthens?: boolean;
  /** `--strict`: reject a plan that its nodes can't run, instead of adjusting it. */
  readonly strict?: boolean | undefined;
  /** True if `--fail-on-known-bugs` is given. */
  readonly failOnKnownFaults?: boolean | undefined;
  /** The names given to `--retire-bug`. */
  readonly retiredFaults?: readonly string[] | undefined;
  /** The names given to `--tolerate-bug`. */
  readonly toleratedFaults?: readonly string[] | undefined;
  readonly sets?: readonly SetField[];
  readonly environment?: Environment;
}

/** Everything that a plan is resolved from. */
export interface Inputs extends Pick<WrittenPlan, "document" | "customs"> {
  readonly settings: Settings;
  readonly environment: Environment;
  readonly registry: Registry;
  /** Records which flags and variables override the scenario. */
  readonly sources: Sources;
}
