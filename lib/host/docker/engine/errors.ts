import { existsSync } from "node:fs";
import { join } from "node:path";
import type { ErrorCode } from "../../../core/error-codes.ts";
import { CodedError, errorText, systemCode } from "../../../core/errors.ts";
import type { EngineAddress } from "./address.ts";

/** Known error messages from the engine, with our code and hint for each. */
const REFUSALS: readonly { readonly pattern: RegExp; readonly code: ErrorCode; readonly hint: string }[] = [
  {
    pattern: /no space left on device|disk quota exceeded/i,
    code: "NR-DOCKER-DISK-FULL",
    hint: "Free space where the engine keeps its data: docker system df shows what uses it, and docker system prune frees some.",
  },
  {
    pattern: /port is already allocated|address already in use|ports are not available/i,
    code: "NR-DOCKER-PORT",
    hint: "Stop the program or container that uses the port; docker ps lists the ports of containers.",
  },
  {
    pattern: /pool overlaps|non-overlapping/i,
    code: "NR-DOCKER-SUBNET",
    hint: "Remove unused networks with nomos-run clean or docker network prune.",
  },
  {
    pattern: /HTTP request to an HTTPS server/i,
    code: "NR-DOCKER-ADDRESS",
    hint: "This engine needs TLS: set DOCKER_TLS_VERIFY=1, and DOCKER_CERT_PATH to the folder with ca.pem, cert.pem and key.pem.",
  },
  {
    pattern: /no such image|manifest unknown|pull access denied/i,
    code: "NR-DOCKER-IMAGE",
    hint: "Build the image in this engine or load it first; nomos-run task build-image builds the embedded node's image.",
  },
];

/** Returns the HTTP status of an engine's error; undefined if the engine didn't answer. */
export function statusOf(thrown: unknown): number | undefined {
  const status = thrown instanceof Error ? (thrown as { statusCode?: unknown }).statusCode : undefined;
  return typeof status === "number" ? status : undefined;
}

/** Returns the engine's response; null if it has one of these error statuses, by default "not found". */
export async function ifThere<T>(request: Promise<T>, statuses: readonly number[] = [404]): Promise<T | null> {
  return await request.catch((thrown: unknown) => {
    if (statuses.includes(statusOf(thrown) ?? 0)) return null;
    throw thrown;
  });
}

/**
 * Turns an error from a request to the engine into a coded one with a hint.
 * @param what the action that failed, for a message that begins with "can't"
 */
export function engineError(what: string, address: EngineAddress, thrown: unknown): CodedError {
  if (thrown instanceof CodedError) return thrown;
  // Rethrow these errors unchanged, because they are bugs in this program and not errors of the Docker Engine.
  if (thrown instanceof TypeError || thrown instanceof ReferenceError) throw thrown;
  const status = statusOf(thrown);
  if (status === undefined) return unreachable(address, thrown);
  const text = engineText(thrown);
  const known = REFUSALS.find((refusal) => refusal.pattern.test(text));
  return new CodedError(known?.code ?? "NR-DOCKER-REFUSED", `can't ${what}: ${text} (HTTP ${status})`, {
    hint: known?.hint ?? "See the engine's log for details: journalctl -u docker.",
    cause: thrown,
  });
}

function engineText(thrown: unknown): string {
  const { json, reason } = thrown as { json?: { message?: unknown } | null; reason?: unknown };
  if (typeof json?.message === "string") return json.message;
  // For a streaming request, the library embeds the engine's error text in its own message, so extract it.
  const [, embedded] = /^\(HTTP code \d+\) [^-]* - (.+?)\s*$/s.exec(errorText(thrown)) ?? [];
  if (embedded !== undefined) return embedded;
  return typeof reason === "string" ? reason : errorText(thrown);
}

/** TLS error codes of Node and OpenSSL. */
const TLS_ERRORS = /^(EPROTO$|(ERR_SSL|ERR_TLS|CERT|DEPTH_ZERO|SELF_SIGNED|UNABLE_TO)_)/;

function unreachable({ url, from, certificates }: EngineAddress, thrown: unknown): CodedError {
  const code = systemCode(thrown);
  if (certificates !== undefined && TLS_ERRORS.test(code ?? "")) {
    const lacks = existsSync(join(certificates, "cert.pem")) ? "" : `; ${certificates} has no cert.pem and key.pem`;
    const message = `can't set up TLS with the engine at ${url}: ${errorText(thrown)}${lacks}`;
    const hint = `${certificates} needs the ca.pem that signed the engine's certificate, and a cert.pem with its key.pem that the engine accepts.`;
    return new CodedError("NR-DOCKER-ADDRESS", message, { hint, cause: thrown });
  }
  if (code === "EACCES" || code === "EPERM") {
    return new CodedError("NR-DOCKER-RIGHTS", `this user may not use the Docker Engine at ${url}`, {
      hint: "Add the user to the docker group (sudo usermod -aG docker $USER) and log in again.",
      cause: thrown,
    });
  }
  const why = code === "ENOENT" ? "the socket doesn't exist" : errorText(thrown);
  return new CodedError("NR-DOCKER-ABSENT", `no Docker Engine answers at ${url} (from ${from}): ${why}`, {
    hint: "Start Docker, or set DOCKER_HOST or DOCKER_CONTEXT to the right engine; nomos-run doctor checks the connection.",
    cause: thrown,
  });
}
