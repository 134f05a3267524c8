/**
 * Returns the variables that exempt hosts from the caller's proxy, if there is one. They list each host, because many
 * clients don't understand address ranges.
 */
export function proxyExceptions(
  hosts: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): Record<string, string> {
  if (hosts.length === 0 || !Object.keys(env).some((name) => /^(https?|all)_proxy$/i.test(name) && env[name]))
    return {};
  // Leave `*` unchanged: it exempts every host from the proxy, but only if it is the whole value.
  const extended = (list = "") =>
    list === "*" ? list : [...new Set([...list.split(","), ...hosts])].filter(Boolean).join(",");
  const { no_proxy: lower, NO_PROXY: upper } = env;
  return { no_proxy: extended(lower || upper), NO_PROXY: extended(upper || lower) };
}
