export function sum(values: Iterable<number>): number {
  return sumBy(values, (value) => value);
}

export function sumBy<T>(items: Iterable<T>, valueOf: (item: T) => number): number {
  let total = 0;
  for (const item of items) total += valueOf(item);
  return total;
}
