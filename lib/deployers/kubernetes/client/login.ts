import type { Agent } from "node:http";
import type { RequestOptions } from "node:https";
import { createSecureContext } from "node:tls";
import type { Clock } from "../../../core/clock.ts";
import { errorText, systemCode } from "../../../core/errors.ts";
import { withDeadline } from "../../../core/wait.ts";
import type { KubeContext } from "./context.ts";
import { loginError } from "./errors.ts";

const LOGIN_MS = 30_000;

/** Returns request options with credentials. The library runs a login plugin only if its last token has expired. */
export async function logIn({ name, config }: KubeContext, clock: Clock): Promise<RequestOptions> {
  const options: RequestOptions = {};
  try {
    await withDeadline({ clock, what: "the login", timeoutMs: LOGIN_MS }, () => config.applyToHTTPSOptions(options));
  } catch (thrown) {
    const plugin = config.getCurrentUser()?.exec?.command as string | undefined;
    if (plugin === undefined) throw loginError(name, errorText(thrown));
    if (systemCode(thrown) === "ENOENT") throw loginError(name, `its plugin ${plugin} is not installed`);
    // Don't pass on the parser's message: it quotes the login plugin's output, which may be a token.
    const isMalformed = thrown instanceof SyntaxError || thrown instanceof TypeError;
    const problem = isMalformed ? "printed no credentials" : `failed: ${errorText(thrown).trim()}`;
    throw loginError(name, `its plugin ${plugin} ${problem}`);
  }
  Object.assign(options.agent as Agent, { keepAlive: true });
  try {
    // Share one TLS context, or each connection would parse and hold its own copy of the certificates.
    return Object.assign(options, { secureContext: createSecureContext(options) });
  } catch {
    throw loginError(name, "its client certificate or key is invalid");
  }
}
