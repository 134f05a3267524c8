import { CodedError } from "../../core/errors.ts";

/** An abort reason that makes commands end by the same signal as this program. */
export class SignalInterrupt extends CodedError {
  readonly signal: NodeJS.Signals;

  constructor(signal: NodeJS.Signals) {
    super("NR-CORE-INTERRUPTED", `interrupted by ${signal}`);
    this.signal = signal;
  }
}
