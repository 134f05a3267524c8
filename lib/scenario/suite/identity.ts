/** Recognises a test after its file was edited, or in another checkout. */

export interface TestIdentity {
  /** The path of its file. */
  readonly file: string;
  /** The name of its export. */
  readonly name: string;
  readonly title: string;
}

/** Returns the part of an export's name that doesn't depend on the tests before it. */
function lastingName({ file, name }: TestIdentity): string {
  // Ignore the export names of a feature file. They aren't stable, because scenarios with similar titles are numbered.
  return file.endsWith(".feature") ? "" : name.replace(/\[\d+\]/g, "[]");
}

/** Returns true if a test keeps the name of its export, whatever is added to its file. */
export function hasLastingName(test: TestIdentity): boolean {
  return test.name === "default" || lastingName(test) === test.name;
}

/** Returns true if two tests differ at most in their positions in a list, and in the folders of their files. */
export function areAlike(a: TestIdentity, b: TestIdentity): boolean {
  return sharedLevels(a.file, b.file) > 0 && a.title === b.title && lastingName(a) === lastingName(b);
}

/** Returns the items whose tests are most like this one: by their files, then their titles, then their exports. */
export function mostAlike<T>(test: TestIdentity, items: readonly T[], testOf: (item: T) => TestIdentity): readonly T[] {
  const likeness = items
    .map(testOf)
    .map(
      (other) =>
        4 * sharedLevels(test.file, other.file) +
        2 * Number(test.title === other.title) +
        Number(lastingName(test) === lastingName(other)),
    );
  const best = Math.max(...likeness);
  return items.filter((_, i) => likeness[i] === best);
}

/** Counts the trailing path segments that two paths share. The leading ones differ from checkout to checkout. */
export function sharedLevels(a: string, b: string): number {
  const [own, other] = [a.split("/").reverse(), b.split("/").reverse()];
  const differs = own.findIndex((name, i) => name !== other[i]);
  return differs < 0 ? own.length : differs;
}
