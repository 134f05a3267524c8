import { CodedError } from "../../core/errors.ts";
import { textRedactor } from "../../core/redaction.ts";
import { proxiedFetch } from "../../nodes/client/proxied-fetch.ts";

/** The variable with the HTTP headers for Prometheus. It is kept out of the plan, which is printed and recorded. */
export const HEADERS_VARIABLE = "NOMOS_METRICS_QUERY_HEADERS";

const HEADER = /^\s*([\w-]+)\s*[=:]\s*([ -~]*[!-~])\s*$/;
/**
 * Matches header values that aren't redacted. A tenant id such as `1` is no secret, and would match numbers in
 * responses.
 */
const NO_SECRET = /^(?:.{0,3}|[\d.]+)$/;

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Creates the `fetch` for Prometheus. It sends the user's headers, and removes their values from every response, because
 * some servers repeat a login that they refuse.
 * @throws CodedError NR-PLAN-ENVIRONMENT if the headers are malformed
 */
export function prometheusFetch(env: Environment): typeof fetch {
  const proxied = proxiedFetch(env);
  const headers = headersOf(env[HEADERS_VARIABLE] ?? "");
  if (headers.length === 0) return proxied;
  const redact = textRedactor(headers.flatMap(([, value]) => secretsIn(value)).filter((one) => !NO_SECRET.test(one)));
  return async (url, init) => {
    // Don't follow redirects, which could send the login headers to another server.
    const response = await proxied(url, { ...init, headers, redirect: "manual" });
    const body = redact(await response.text());
    return new Response(body || null, { status: response.status, headers: [...response.headers] });
  };
}

/** Reads `name=value,name=value` with percent-encoded values, the format of OTEL_EXPORTER_OTLP_HEADERS. */
function headersOf(text: string): [string, string][] {
  const entries = text.split(",").filter((entry) => entry.trim() !== "");
  return entries.map((entry, i) => {
    const decoded = entry.replace(/%([0-9a-f]{2})/gi, (_, hex: string) =>
      String.fromCharCode(Number.parseInt(hex, 16)),
    );
    const [, name, value] = HEADER.exec(decoded) ?? [];
    if (name !== undefined && value !== undefined) return [name, value];
    // The message omits the entry, because it may be the secret.
    throw new CodedError("NR-PLAN-ENVIRONMENT", `entry ${i + 1} of ${HEADERS_VARIABLE} is not a header`, {
      hint: "Write Authorization=Bearer TOKEN,X-Scope-OrgID=TENANT, in ASCII, with %2C for a comma in a value.",
    });
  });
}

/** Returns a header's value, the token after its scheme, and the password of a basic login. */
function secretsIn(value: string): string[] {
  const [, scheme = "", token] = /^(\w+) +(.+)$/.exec(value) ?? [];
  if (token === undefined) return [value];
  const login = scheme.toLowerCase() === "basic" ? Buffer.from(token, "base64").toString() : "";
  return [value, token, login.slice(login.indexOf(":") + 1)];
}
