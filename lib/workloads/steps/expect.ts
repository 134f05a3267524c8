import { extraArgument } from "../../plan/arguments.ts";
import { available } from "../../plan/nearest.ts";
import { shown } from "../../plan/shown.ts";
import { checker } from "./check.ts";
import { wrongUse } from "./failure.ts";
import { isStepNode, type NodeWaits, nodeWaits } from "./nodes/node.ts";
import type { StepNode } from "./nodes/step-node.ts";
import { isStepService, type ServiceWaits, type StepService, serviceWaits } from "./service.ts";
import type { StepTools } from "./tools.ts";
import { type ValueAssertions, type ValueWaits, valueAssertions, valueWaits } from "./values.ts";
import { KnownTransaction, type StepTransaction } from "./wallets/transaction.ts";
import { type InclusionWaits, type TransactionWaits, transactionWaits } from "./wallets/transaction-waits.ts";
import { StepWallet } from "./wallets/wallet.ts";
import { type WalletWaits, walletWaits } from "./wallets/wallet-waits.ts";

/** Adds `not`, which has the same checks negated. With several nodes, `not` requires that none meets the condition. */
export type Negatable<Checks> = Checks & { readonly not: Checks };

/** Begins a wait or a check. */
export interface Expect {
  /**
   * Checks a value of the type `any`, such as parsed JSON. Without this overload, TypeScript would treat such a value
   * as a node.
   */
  <T>(value: T & (0 extends 1 & T ? unknown : never), label?: string): Negatable<ValueAssertions<unknown>>;
  /** Waits for a node, or for each of several. */
  (nodes: StepNode | readonly StepNode[]): Negatable<NodeWaits>;
  /** Waits for a service, or for each of several. */
  (services: StepService | readonly StepService[]): Negatable<ServiceWaits>;
  /** Waits for a transaction, or for each of several. */
  (transactions: StepTransaction | readonly StepTransaction[]): Negatable<TransactionWaits>;
  /** Waits for a transaction that a node made, or for each of several. */
  (transactions: KnownTransaction | readonly KnownTransaction[]): Negatable<InclusionWaits>;
  /** Waits for a wallet, or for each of several. */
  (wallets: StepWallet | readonly StepWallet[]): Negatable<WalletWaits>;
  /** Calls a function again and again, until its result passes. @param label names the value in the evidence */
  <T>(ask: () => T | Promise<T>, label?: string): Negatable<ValueWaits<T>>;
  /** Checks a value once. @param label names the value in the evidence */
  <T>(value: T, label?: string): Negatable<ValueAssertions<T>>;
}

export function createExpect(tools: StepTools): Expect {
  const checksOf = (subject: unknown, label: string, isWanted: boolean): object => {
    const check = checker(tools, isWanted);
    if (typeof subject === "function") return valueWaits(subject as () => unknown, label, check);
    const all: readonly unknown[] = Array.isArray(subject) && subject.length > 0 ? subject : [subject];
    if (all.every(isStepNode)) return nodeWaits(tools, all, check, isWanted);
    if (all.every(isStepService)) return serviceWaits(tools, all, check);
    if (all.every((one) => one instanceof KnownTransaction)) return transactionWaits(tools, all, check, isWanted);
    if (all.every((one) => one instanceof StepWallet)) return walletWaits(tools, all, check);
    if (all.some(isStepNode)) {
      throw wrongUse("expect was given a list of nodes with something else in it", "Is the network too small?");
    }
    return valueAssertions(tools, subject, label, isWanted);
  };
  const expect = (subject: unknown, label = "the value") => {
    if (subject instanceof Promise) {
      subject.catch(() => undefined); // Avoid an unhandled rejection when the error below ends the steps.
      throw wrongUse("expect was given a promise", "Await it first, or pass a function that returns it.");
    }
    if (typeof label !== "string") {
      throw wrongUse(
        `expect was given ${shown(label)} as its label`,
        "Put several subjects into a list: expect([a, b]).",
      );
    }
    const onCheck = tools.promiseCheck();
    const not = guarded(checksOf(subject, label, false), subject, onCheck);
    return guarded({ ...checksOf(subject, label, true), not }, subject, onCheck);
  };
  return expect as Expect;
}

/**
 * Wraps the matchers of `expect`. The wrapper reports each matcher that is called, and throws for one that doesn't
 * exist for this subject, because scenario files may not be type-checked.
 */
function guarded(checks: object, subject: unknown, onCheck: () => void): object {
  return new Proxy(checks, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      if (member === undefined && typeof name === "string" && /^to[A-Z][a-z]/.test(name)) {
        const known = Object.keys(target).filter((key) => key !== "not");
        if (Array.isArray(subject) && subject.length === 0) {
          const hint = `A wait needs at least one node, service, wallet or transaction. ${available(name, known)}`;
          throw wrongUse(`expect was given an empty list, which has no check ${name}`, hint);
        }
        throw wrongUse(`expect has no check ${name} for this subject`, available(name, known));
      }
      if (typeof member !== "function") return member;
      return (...args: unknown[]) => {
        onCheck();
        const extra = extraArgument(String(name), member as () => unknown, args);
        if (extra) throw wrongUse(extra.message, extra.hint);
        return Reflect.apply(member, target, args) as unknown;
      };
    },
  });
}
