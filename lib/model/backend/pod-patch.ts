/** Kubernetes' strategic merge, for the fields of a pod. */

type Fields = Readonly<Record<string, unknown>>;

/** The lists of a pod that are merged, each with the field that identifies its items. Other lists are replaced. */
const MERGE_KEYS: ReadonlyMap<string, string> = new Map([
  ...["containers", "initContainers", "ephemeralContainers", "env", "volumes"].map((list) => [list, "name"] as const),
  ...["imagePullSecrets", "resourceClaims", "schedulingGates"].map((list) => [list, "name"] as const),
  ["volumeMounts", "mountPath"],
  ["volumeDevices", "devicePath"],
  ["ports", "containerPort"],
  ["hostAliases", "ip"],
  ["topologySpreadConstraints", "topologyKey"],
]);

/** Applies a patch. New items come after the old ones, so the main container stays the first. */
export function patched(base: unknown, patch: unknown, field = ""): unknown {
  if (Array.isArray(patch)) return patchedList(Array.isArray(base) ? base : [], patch, MERGE_KEYS.get(field));
  if (!isFields(patch)) return patch;
  const { $patch, $retainKeys, ...changes } = patch;
  const kept = Object.entries(isFields(base) && $patch !== "replace" ? base : {});
  const fields = new Map(kept.filter(([key]) => !Array.isArray($retainKeys) || $retainKeys.includes(key)));
  for (const [key, value] of Object.entries(changes)) {
    if (value === null || deletes(value)) fields.delete(key);
    else fields.set(key, patched(fields.get(key), value, key));
  }
  return Object.fromEntries(fields);
}

function patchedList(base: readonly unknown[], patch: readonly unknown[], key: string | undefined): readonly unknown[] {
  const items = patch.filter((item) => !replacesList(item) && !deletes(item));
  if (key === undefined) return items.map((item) => patched(undefined, item));
  const isSame = (a: unknown, b: unknown) => isFields(a) && isFields(b) && a[key] === b[key];
  const isGone = (old: unknown) => patch.some((item) => replacesList(item) || (deletes(item) && isSame(item, old)));
  const merged = base.filter((old) => !isGone(old));
  const known = merged.length;
  for (const item of items) {
    // Match only against the original items, because two new items may have the same key, such as one port for both TCP
    // and UDP.
    const at = merged.slice(0, known).findIndex((old) => isSame(old, item));
    if (at < 0) merged.push(patched(undefined, item));
    else merged[at] = patched(merged[at], item);
  }
  return merged;
}

/** Says what is wrong with a patch, for each place in it. */
export function patchMistakes(patch: unknown, path: string, field = ""): readonly string[] {
  if (Array.isArray(patch)) {
    const key = MERGE_KEYS.get(field);
    return patch.flatMap((item, i) => {
      const at = `${path}[${i}]`;
      if (replacesList(item)) return [];
      if (key === undefined)
        return deletes(item)
          ? [`${at} can't be deleted, because this list is replaced as a whole`]
          : patchMistakes(item, at);
      if (!isFields(item) || (item[key] ?? null) === null) return [`${at} has no ${key}, by which this list is merged`];
      return patchMistakes(item, at);
    });
  }
  if (!isFields(patch)) return [];
  return Object.entries(patch).flatMap(([key, value]) => {
    if (!key.startsWith("$")) return patchMistakes(value, `${path}.${key}`, key);
    const isKnown = key === "$retainKeys" ? Array.isArray(value) : key === "$patch" && DIRECTIVES.includes(value);
    return isKnown ? [] : [`${path} has ${key}: ${JSON.stringify(value)}, which isn't supported`];
  });
}

const DIRECTIVES: readonly unknown[] = ["delete", "replace", "merge"];

function deletes(value: unknown): boolean {
  return isFields(value) && value["$patch"] === "delete";
}

function replacesList(item: unknown): boolean {
  return isFields(item) && item["$patch"] === "replace" && Object.keys(item).length === 1;
}

function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
