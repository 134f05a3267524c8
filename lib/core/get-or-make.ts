interface Entries<K, V> {
  get(key: K): V | undefined;
  set(key: K, value: V): unknown;
}

/** Returns the value of `key` in a map, creating and storing it first if it is missing. */
export function getOrMake<K, V>(entries: Entries<K, V>, key: K, make: (key: K) => V): V {
  const known = entries.get(key);
  if (known !== undefined) return known;
  const made = make(key);
  entries.set(key, made);
  return made;
}
