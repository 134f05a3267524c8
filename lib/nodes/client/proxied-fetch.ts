import { Agent, type Dispatcher, EnvHttpProxyAgent, fetch as fetchBy } from "undici";
import { CodedError } from "../../core/errors.ts";
import type { Variables } from "../../core/secret-variables.ts";
import { isInRange } from "../../host/machine/address-range.ts";

/** These hosts bypass the proxy, which would resolve them to its own machine. */
const LOOPBACK = ["localhost", "127.0.0.1", "::1"];

/**
 * Creates a `fetch` that uses the proxies in HTTP_PROXY, HTTPS_PROXY and ALL_PROXY, except for the hosts and address
 * ranges in NO_PROXY. As in curl, lower-case names take precedence.
 */
export function proxiedFetch(env: Variables): typeof fetch {
  let dispatcher: Dispatcher | undefined;
  const fetchIt = async (...[input, init]: Parameters<typeof fetchBy>) => {
    dispatcher ??= dispatcherFor(env);
    return await fetchBy(input, { ...init, dispatcher });
  };
  // Two packages declare the same standard function with different types.
  return fetchIt as unknown as typeof fetch;
}

function dispatcherFor(env: Variables): Dispatcher {
  const exempt = [...LOOPBACK, ...valueOf(env, "NO_PROXY").split(/[\s,]+/)];
  const proxied = new EnvHttpProxyAgent({
    // An empty string means no proxy. With undefined, undici would fall back to process.env.
    httpProxy: proxyOf(env, "HTTP_PROXY"),
    httpsProxy: proxyOf(env, "HTTPS_PROXY"),
    noProxy: exempt.join(","),
  });
  const direct = new Agent();
  // undici can't match address ranges, so check them for each request: a redirect may lead into a range or out of it.
  return proxied.compose((dispatch) => (request, handler) => {
    const host = new URL(request.origin ?? "").hostname.replace(/^\[|\]$/g, "");
    return exempt.some((rule) => isInRange(host, rule))
      ? direct.dispatch(request, handler)
      : dispatch(request, handler);
  });
}

function valueOf(env: Variables, name: string): string {
  return env[name.toLowerCase()] ?? env[name] ?? "";
}

function proxyOf(env: Variables, name: string): string {
  const written = valueOf(env, name) || valueOf(env, "ALL_PROXY");
  if (written === "") return "";
  // The scheme is optional. curl's `socks5h` means that the proxy resolves host names, which undici's proxies always
  // do.
  const url = (written.includes("://") ? written : `http://${written}`).replace(/^socks5h:/, "socks5:");
  if (URL.canParse(url) && /^(https?|socks5?):/.test(url)) return url;
  // The message omits the value because it may contain a password.
  throw new CodedError("NR-HOST-DOWNLOAD", `${name} or ALL_PROXY is not a valid proxy address`, {
    hint: "Use http://HOST:PORT or socks5://HOST:PORT, or unset the variable.",
  });
}
