/**
 * Maps each page of the manual to the pages of earlier releases that it replaces. `docs` still accepts the old names.
 */
const TAKEN_OVER: Readonly<Record<string, readonly string[]>> = {
  README: ["reference/README"],
  "background/embedded-node": ["background/chain"],
  checks: ["reference/expectations", "reference/selftest"],
  ci: ["reference/ci", "speed"],
  "docker-and-kubernetes": ["reference/compose", "reference/kubernetes", "reference/observability"],
  extending: ["reference/own-pieces", "reference/services", "reference/library"],
  failures: ["reference/why", "reference/verdicts", "reference/reporters", "reference/run-folder", "reference/events"],
  features: ["reference/features"],
  "find-bugs": ["reference/search"],
  "forks-and-epochs": ["reference/steps-services", "reference/steps-chain"],
  "inject-faults": ["reference/faults"],
  install: ["reference/executable"],
  "known-faults": ["reference/known-faults"],
  "many-runs": ["reference/suites"],
  network: ["reference/scenarios", "reference/simulation"],
  "own-tests": ["reference/attach"],
  "real-nodes": ["reference/real-nodes", "reference/clock", "reference/dev-proofs"],
  "reference/api": ["reference/api-builder", "reference/api-library"],
  "reference/commands": ["reference/environment", "reference/errors"],
  "step-by-step": ["reference/steps", "reference/steps-nodes"],
  tasks: ["reference/tasks"],
  "test-peer": ["reference/test-peer"],
  traffic: ["reference/workloads"],
  upgrade: ["reference/node-builds", "reference/snapshots"],
  wallets: ["reference/steps-wallets"],
};

/** Returns today's name of a former page, which may be written without its folder. */
export function successorOf(name: string): string | undefined {
  return Object.entries(TAKEN_OVER).find(([, former]) => former.some((one) => `/${one}`.endsWith(`/${name}`)))?.[0];
}
