import { BUILT_IN_EXPECTATIONS } from "../../../../lib/expectations/built-in.ts";
import type { OddInput } from "./odd-input.ts";

const EXPECTATIONS = [...BUILT_IN_EXPECTATIONS.keys()].join(", ");

/** Scenario files that are refused, with their messages. */
export const SCENARIO_ROWS: readonly OddInput[] = [
  {
    what: "an exported array of plans",
    line: "plan array.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: the default export of array.scenario.ts is an array, not a plan
  A plan is what scenario(...)...build() returns.`,
  },
  {
    what: "an async builder callback",
    line: "async.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 1 problem
  DIR/async.scenario.ts:3  NR-PLAN-VALUE
    topologyWith was given an async function, but builder calls must be synchronous
    Await the result before you build the scenario.`,
  },
  {
    what: "BigInt counts",
    line: "bigint.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan 7n was refused: 3 problems
  DIR/bigint.scenario.ts:2  NR-PLAN-VALUE
    scenario(7n): 7n is not a title
    Write a text such as "a late node catches up".
  DIR/bigint.scenario.ts:3  NR-PLAN-COUNT
    validators(3n): 3n is not a whole number from 0 to 65000
    Write a whole number from 0 to 65000.
  DIR/bigint.scenario.ts:4  NR-PLAN-COUNT
    wallets(5n): 5n is not a whole number from 1 to 1000000
    Write a whole number from 1 to 1000000.`,
  },
  {
    what: "a binary file",
    line: "binary.scenario.ts",
    says: `error NR-HOST-SCENARIO-SYNTAX: Unexpected character '\\0'
  at DIR/binary.scenario.ts:1:1
    1 | \\u0000\\u0001\\u0002\\u007fELF
      | ^
  Fix the file; an editor with TypeScript support will highlight the error.`,
  },
  {
    what: "files that import each other",
    line: "circle-a.scenario.ts",
    says: `error NR-HOST-SCENARIO-THREW: the scenario file threw ReferenceError: Cannot access 'a' before initialization
  at DIR/circle-b.ts:2
  The error comes from the file's own code, which runs when it is loaded.`,
  },
  {
    what: "options with a circular reference",
    line: "circular-options.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 1 problem
  DIR/circular-options.scenario.ts:6  NR-PLAN-JSON
    withWorkload("mine") options: self contains itself, which JSON can't hold
    Use strings, finite numbers, true, false, null, arrays and plain objects.`,
  },
  {
    what: "invalid workloads and expectations",
    line: "class.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 3 problems
  DIR/class.scenario.ts:4  NR-PLAN-VALUE
    withWorkload: a function is not a workload
    A workload has a name and start(ctx).
  DIR/class.scenario.ts:5  NR-PLAN-NAME
    withWorkload: 5 is not a name
    A name has 1 to 63 letters, digits, dashes and underscores, and starts with a letter or digit.
  DIR/class.scenario.ts:6  NR-PLAN-VALUE
    withExpectation: an object is not an expectation
    An expectation has a name and judge(evidence).`,
  },
  {
    what: "a builder callback that throws",
    line: "closure-throws.scenario.ts",
    says: `error NR-HOST-SCENARIO-THREW: the scenario file threw Error: inside
  at DIR/closure-throws.scenario.ts:4
  The error comes from the file's own code, which runs when it is loaded.`,
  },
  {
    what: "names with control characters",
    line: "control.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "a\\u0000b" was refused: 1 problem
  DIR/control.scenario.ts:4  NR-PLAN-NAME
    withWorkload: "a\\u001b[31mred\\n" is not a name
    A name has 1 to 63 letters, digits, dashes and underscores, and starts with a letter or digit.`,
  },
  {
    what: "an export of undefined",
    line: "default-undefined.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: the default export of default-undefined.scenario.ts is undefined, not a plan
  A plan is what scenario(...)...build() returns.`,
  },
  {
    what: "invalid durations",
    line: "durations.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 6 problems
  DIR/durations.scenario.ts:4  NR-CORE-DURATION
    withRunDuration: "1e3s" is not a duration
    Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.
  DIR/durations.scenario.ts:5  NR-CORE-DURATION
    withRunDuration: "" is not a duration
    Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.
  DIR/durations.scenario.ts:6  NR-CORE-DURATION
    withRunDuration: Infinity is not a duration
    Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.
  DIR/durations.scenario.ts:7  NR-CORE-DURATION
    withRunDuration: "-5s" is not a duration
    Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.
  DIR/durations.scenario.ts:8  NR-CORE-DURATION
    withRunDuration: null is not a duration
    Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.
  DIR/durations.scenario.ts:9  NR-CORE-DURATION
    withRunDuration: "5 s" is not a duration
    Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.`,
  },
  {
    what: "a scenario with an empty name",
    line: "empty-name.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "" was refused: 1 problem
  DIR/empty-name.scenario.ts:2  NR-PLAN-VALUE
    scenario(""): "" is not a title
    Write a text such as "a late node catches up".`,
  },
  {
    what: "an enum instead of a plan",
    line: "enum.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: the default export of enum.scenario.ts is an object, not a plan
  A plan is what scenario(...)...build() returns.`,
  },
  {
    what: "a fault without targets, together with a mistake in the next fault",
    line: "fault.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 2 problems
  DIR/fault.scenario.ts:5  NR-PLAN-VALUE
    kill targets: an array is not a valid set of targets
    Write a node's name, a list of names, or one(), minority(), majority(), share(1 / 3), all() or leaders() from "nomos-run".
  DIR/fault.scenario.ts:5  NR-PLAN-NO-TARGET
    pause names "validator-9", but the network has no such node
    Did you mean validator-0? Available: validator-0, validator-1.`,
  },
  {
    what: "a function instead of a plan",
    line: "function.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: the default export of function.scenario.ts is a function, not a plan
  A plan is what scenario(...)...build() returns.`,
  },
  {
    what: "numbers that are too large",
    line: "huge.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 2 problems
  DIR/huge.scenario.ts:4  NR-PLAN-COUNT
    wallets(1e+21): 1e+21 is not a whole number from 1 to 1000000
    Write a whole number from 1 to 1000000.
  DIR/huge.scenario.ts:5  NR-PLAN-RUN-LONG
    the drive has 179999999998200 slots and finality takes 17 more, but at most 100000 can be judged
    Use a shorter run, a smaller security parameter, or longer slots.`,
  },
  {
    what: "JSON instead of a scenario",
    line: "json.scenario.ts",
    says: `error NR-HOST-SCENARIO-SYNTAX: Expected ';', '}' or <eof>
  at DIR/json.scenario.ts:1:9
    1 | { "name": "json" }
      |         ^
  Fix the file; an editor with TypeScript support will highlight the error.`,
  },
  {
    what: "references to unknown nodes and node states",
    line: "log-node.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 3 problems
  DIR/log-node.scenario.ts:5  NR-PLAN-COUNT
    sometimes("constructor") fork: NaN is not a whole number of at least 2
    Write a whole number of at least 2.
  DIR/log-node.scenario.ts:6  NR-PLAN-VALUE
    sometimes("x") names several states
    Give one of fork, nodeBehind, mempool.
  DIR/log-node.scenario.ts:4  NR-PLAN-VALUE
    logs of validator-9 and __proto__ can't be read: the plan has no such nodes
    Available: validator-0, validator-1.`,
  },
  {
    what: "a call of an unknown builder method",
    line: "method.scenario.ts",
    says: `error NR-HOST-SCENARIO-THREW: the scenario file threw TypeError: scenario(...).topologyWith(...).walets is not a function
  at DIR/method.scenario.ts:4
  Did you mean wallets? The error comes from the file's own code, which runs when it is loaded.`,
  },
  {
    what: "invalid metric names",
    line: "metrics.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 4 problems
  DIR/metrics.scenario.ts:4  NR-PLAN-NAME
    withWorkload("a") metrics: "readMs" is not a list of names
    Write a list such as ["readMs", "failures"].
  DIR/metrics.scenario.ts:5  NR-PLAN-NAME
    withWorkload("b") metrics: "x y" is not a name
    Write a list such as ["readMs", "failures"].
  DIR/metrics.scenario.ts:6  NR-PLAN-NAME
    withWorkload("c") metrics: "x" is listed twice
    Write a list such as ["readMs", "failures"].
  DIR/metrics.scenario.ts:7  NR-PLAN-NAME
    withWorkload("d") metrics: undefined is not a name
    Write a list such as ["readMs", "failures"].`,
  },
  {
    what: "an import of a package that isn't installed",
    line: "missing-package.scenario.ts",
    says: `error NR-HOST-SCENARIO-IMPORT: there is no module "lodash"
  at DIR/missing-package.scenario.ts:1
  No package.json lists lodash, and tsconfig.json has no path alias for it. Add the alias, or install the package if you trust its author.`,
  },
  {
    what: "NaN and infinite numbers",
    line: "nan.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 3 problems
  DIR/nan.scenario.ts:4  NR-PLAN-COUNT
    wallets(NaN): NaN is not a whole number from 1 to 1000000
    Write a whole number from 1 to 1000000.
  DIR/nan.scenario.ts:5  NR-PLAN-VALUE
    rate(Infinity): Infinity is not a number above 0
    Write a number above 0, such as 5 or 0.5.
  DIR/nan.scenario.ts:5  NR-PLAN-COUNT
    users(-0.5): -0.5 is not a whole number from 1 to 1000000
    Write a whole number from 1 to 1000000.`,
  },
  {
    what: "a scenario without a name",
    line: "no-name.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan undefined was refused: 1 problem
  DIR/no-name.scenario.ts:2  NR-PLAN-VALUE
    scenario(undefined): undefined is not a title
    Write a text such as "a late node catches up".`,
  },
  {
    what: "invalid node indexes",
    line: "node-index.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 3 problems
  DIR/node-index.scenario.ts:3  NR-PLAN-COUNT
    stake("0", ...): "0" is not a whole number from 0 to 64999
    Write a whole number from 0 to 64999.
  DIR/node-index.scenario.ts:3  NR-PLAN-COUNT
    nodeConfigPatch(NaN, ...): NaN is not a whole number from 0 to 64999
    Write a whole number from 0 to 64999.
  DIR/node-index.scenario.ts:3  NR-PLAN-NODE-INDEX
    stake(7, ...): there is no node 7; the network has nodes 0 to 1
    Count validators first (0 to 1), then executors.`,
  },
  {
    what: "null as options",
    line: "null-options.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 5 problems
  DIR/null-options.scenario.ts:5  NR-PLAN-VALUE
    restart needs an options object, not null
    Options: minDelay, maxDelay, targetCooldown, includeValidators, includeExecutors.
  DIR/null-options.scenario.ts:6  NR-PLAN-VALUE
    expect("resources") needs an options object, not null
    Options: maxCpuPercent, maxResidentMiB, maxPrivateMiB.
  DIR/null-options.scenario.ts:7  NR-PLAN-VALUE
    expectConvergence needs an options object, not an array
    Options: within.
  DIR/null-options.scenario.ts:8  NR-PLAN-VALUE
    expectLog needs an options object, not undefined
    Options: must, mustNot, nodes.
  DIR/null-options.scenario.ts:8  NR-PLAN-VALUE
    expectLog was given no pattern
    Write expectLog({ mustNot: /panic/i }) or expectLog({ must: /Online/ }).`,
  },
  {
    what: "null instead of a plan",
    line: "null.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: the default export of null.scenario.ts is null, not a plan
  A plan is what scenario(...)...build() returns.`,
  },
  {
    what: "a plain object instead of a plan",
    line: "object.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: the default export of object.scenario.ts is an object, not a plan
  A plan is what scenario(...)...build() returns.`,
  },
  {
    what: "a promise instead of a plan",
    line: "promise.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: the default export of promise.scenario.ts is a promise, not a plan
  A plan is what scenario(...)...build() returns.`,
  },
  {
    what: "expectations and options named like members of Object.prototype",
    line: "proto.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 5 problems
  DIR/proto.scenario.ts:4  NR-PLAN-EXPECTATION
    expect("__proto__"): there is no such expectation
    Available: ${EXPECTATIONS}.
  DIR/proto.scenario.ts:5  NR-PLAN-EXPECTATION
    expect("constructor"): there is no such expectation
    Available: ${EXPECTATIONS}.
  DIR/proto.scenario.ts:6  NR-PLAN-EXPECTATION
    without("toString"): there is no such expectation
    Available: ${EXPECTATIONS}.
  DIR/proto.scenario.ts:7  NR-PLAN-OPTION
    expect("liveness") has no option "__proto__"
    Options: falseAlarm, power.
  DIR/proto.scenario.ts:7  NR-PLAN-OPTION
    expect("liveness") has no option "constructor"
    Options: falseAlarm, power.`,
  },
  {
    what: "workloads named like members of Object.prototype",
    line: "protoname.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 2 problems
  DIR/protoname.scenario.ts:4  NR-PLAN-NAME
    withWorkload: "__proto__" is not a name
    A name has 1 to 63 letters, digits, dashes and underscores, and starts with a letter or digit.
  DIR/protoname.scenario.ts:6  NR-PLAN-DUPLICATE
    the workload constructor needs a unique name: another workload has the same name
    Give it another name, such as my-constructor.`,
  },
  {
    what: "a file with endless recursion",
    line: "recursion.scenario.ts",
    says: `error NR-HOST-SCENARIO-THREW: the scenario file threw RangeError: Maximum call stack size exceeded
  at DIR/recursion.scenario.ts:1
  The error comes from the file's own code, which runs when it is loaded.`,
  },
  {
    what: "a file whose top-level await rejects",
    line: "rejects.scenario.ts",
    says: `error NR-HOST-SCENARIO-THREW: the scenario file threw Error: too late
  at DIR/rejects.scenario.ts:1
  The error comes from the file's own code, which runs when it is loaded.`,
  },
  {
    what: "a CommonJS file",
    line: "require.scenario.ts",
    says: `error NR-HOST-SCENARIO-THREW: the scenario file threw ReferenceError: require is not defined in ES module scope, you can use import instead
  at DIR/require.scenario.ts:1
  The error comes from the file's own code, which runs when it is loaded.`,
  },
  {
    what: "strings instead of numbers",
    line: "strings.scenario.ts",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 3 problems
  DIR/strings.scenario.ts:4  NR-PLAN-COUNT
    wallets("10"): "10" is not a whole number from 1 to 1000000
    Write a whole number from 1 to 1000000.
  DIR/strings.scenario.ts:5  NR-PLAN-VALUE
    rate("5"): "5" is not a number above 0
    Write a number above 0, such as 5 or 0.5.
  DIR/strings.scenario.ts:7  NR-PLAN-VALUE
    withCapabilities nodeControl: "yes" is neither true nor false
    Write true or false.`,
  },
  {
    what: "a file that throws null",
    line: "throws-null.scenario.ts",
    says: `error NR-HOST-SCENARIO-THREW: the scenario file threw null
  at DIR/throws-null.scenario.ts
  The error comes from the file's own code, which runs when it is loaded.`,
  },
  {
    what: "a file that throws a string",
    line: "throws-string.scenario.ts",
    says: `error NR-HOST-SCENARIO-THREW: the scenario file threw just text
  at DIR/throws-string.scenario.ts
  The error comes from the file's own code, which runs when it is loaded.`,
  },
  {
    what: "two default exports",
    line: "twice.scenario.ts",
    says: `error NR-HOST-SCENARIO-SYNTAX: Multiple exports with the same name "default"
  at DIR/twice.scenario.ts:3:8
    3 | export default scenario("b").build();
      |        ^
  Fix the file; an editor with TypeScript support will highlight the error.`,
  },
];
