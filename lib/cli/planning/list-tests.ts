import { counted } from "../../model/evidence/text.ts";
import type { Registry } from "../../model/registry.ts";
import { refusalOf } from "../../plan/written.ts";
import { printable, printableJson } from "../../report/printable.ts";
import { paintFor } from "../../report/screen.ts";
import { Skips } from "../../scenario/suite/skips.ts";
import { placeOf } from "../../scenario/suite/test.ts";
import type { Arguments } from "../arguments.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { ownSecrets } from "../own-secrets.ts";
import { phrasesAt } from "./load-plans.ts";
import { planSettings } from "./plan-flags.ts";
import { selectTests } from "./select-tests.ts";

/** Prints the phrases that feature files can use, for the first argument or else for the current folder. */
export async function listPhrases(args: Arguments, context: CliContext): Promise<void> {
  const { output } = context;
  const subjects = await phrasesAt(args.positionals[0] ?? ".", context);
  if (args.values("reporter").includes("json")) return output.write(`${printableJson(subjects, 2)}\n`);
  const paint = paintFor(output);
  const lines = Object.entries(subjects).flatMap(([subject, phrases]) => [
    paint("cyan", subject),
    ...phrases.map((phrase) => `  ${printable(phrase)}`),
  ]);
  output.write(`${lines.join("\n")}\n`);
}

/** Prints the tests that a command selects, with those that it would skip. It plans nothing. */
export async function listTests(args: Arguments, registry: Registry, context: CliContext): Promise<void> {
  const { output, errors } = context;
  const skips = new Skips(planSettings(args, context), registry);
  const selected = await selectTests(args, context, ({ path, why }) =>
    notesTo(errors).warn(printable(`${path} isn't listed, because ${why}`)),
  );
  const tests = ownSecrets().hide(
    selected.map((one) => {
      const obstacle = skips.known(one);
      return {
        ...one.test,
        skipped: obstacle?.isNeed || !one.isNamed ? obstacle?.reason : undefined,
        markedToFail: one.marks.fails[0]?.reason,
        refused: refusalOf(one.loaded.plan)?.problems[0]?.message,
      };
    }),
  );
  if (args.values("reporter").includes("json")) return output.write(`${printableJson(tests, 2)}\n`);
  const paint = paintFor(output);
  const lines = tests.map((test) => {
    const { title, tags, skipped, markedToFail, refused } = test;
    const [word, why] = skipped
      ? ["skipped", skipped]
      : refused
        ? ["refused", refused]
        : ["marked to fail", markedToFail];
    return [
      paint("dim", printable(placeOf(test))),
      printable(title),
      ...(tags.length > 0 ? [paint("cyan", printable(tags.join(" ")))] : []),
      ...(why ? [paint("yellow", printable(`(${word}: ${why})`))] : []),
    ].join("  ");
  });
  const skipped = tests.filter((test) => test.skipped).length;
  const files = counted(new Set(tests.map(({ file }) => file)).size, "file");
  output.write(
    `${lines.join("\n")}\n${counted(tests.length, "test")} in ${files}${skipped > 0 ? `, ${skipped} skipped` : ""}\n`,
  );
}
