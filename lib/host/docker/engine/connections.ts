import { readFileSync } from "node:fs";
import { Agent, type AgentOptions } from "node:http";
import { connect, isIP } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { connect as connectSecurely, createSecureContext, type SecureContext } from "node:tls";
import { inspect } from "node:util";
import { CodedError, errorText, systemCode } from "../../../core/errors.ts";
import { type EngineAddress, tcpPlace } from "./address.ts";
import { SshConnections } from "./ssh.ts";

/** Idle connections are closed after this time, as in Node's own agent. */
const IDLE_MS = 5_000;

/**
 * Creates the HTTP agent for an engine. It connects directly and ignores proxy variables.
 * @throws CodedError NR-DOCKER-ADDRESS for certificates that are missing or invalid
 */
export function engineAgent(address: EngineAddress): EngineAgent {
  const { url, certificates, from } = address;
  if (url.startsWith("unix://")) return new EngineAgent(() => connect(url.slice("unix://".length)));
  if (url.startsWith("ssh://")) {
    const connections = new SshConnections(url);
    return new EngineAgent(
      () => connections.open(),
      () => connections.remark,
    );
  }
  const place = tcpPlace(address);
  if (certificates === undefined) return new EngineAgent(() => connect(place));
  const secureContext = readCertificates(certificates, from);
  const name = isIP(place.host) === 0 ? { servername: place.host } : {};
  return new EngineAgent(() => connectSecurely({ ...place, ...name, secureContext }));
}

class EngineAgent extends Agent {
  readonly #open: () => Duplex | Promise<Duplex>;
  /**
   * Returns a note that explains slow connections to the engine, if they are slow. Known only after the first request.
   */
  readonly remark: () => string | undefined;

  constructor(open: () => Duplex | Promise<Duplex>, remark: () => string | undefined = () => undefined) {
    super({ keepAlive: true, timeout: IDLE_MS });
    this.#open = open;
    this.remark = remark;
  }

  override createConnection(
    _options: AgentOptions,
    opened: (error: Error | null, connection?: Duplex) => void,
  ): Duplex | undefined {
    const connection = this.#open();
    if (!(connection instanceof Promise)) return connection;
    connection.then((made) => opened(null, made), opened);
    return undefined;
  }

  /**
   * Keeps the agent's debug output short. The library formats its options before each request even if debugging is off,
   * and formatting the agent with all its connections would take tens of milliseconds.
   */
  [inspect.custom](): string {
    return "EngineAgent";
  }
}

/**
 * Reads the certificates for an engine that uses TLS.
 *
 * The files are `ca.pem`, `cert.pem` and `key.pem`, as for Docker's own client. The last two may both be missing, for an
 * engine that doesn't ask for a client certificate.
 * @throws CodedError NR-DOCKER-ADDRESS for a file that is missing, unreadable or invalid
 */
function readCertificates(folder: string, from: string): SecureContext {
  const [ca, cert, key] = ["ca.pem", "cert.pem", "key.pem"].map((name) => readOrNull(join(folder, name), from));
  if (!ca) throw unusable(from, `${join(folder, "ca.pem")} is missing`);
  if (cert && !key) throw unusable(from, `cert.pem needs ${join(folder, "key.pem")}, which is missing`);
  if (key && !cert) throw unusable(from, `key.pem needs ${join(folder, "cert.pem")}, which is missing`);
  try {
    return createSecureContext({ ca, ...(cert && key && { cert, key }) });
  } catch (thrown) {
    throw unusable(from, `the files in ${folder} can't be used: ${errorText(thrown)}`, thrown);
  }
}

function readOrNull(path: string, from: string): Buffer | null {
  try {
    return readFileSync(path);
  } catch (thrown) {
    if (["ENOENT", "ENOTDIR"].includes(systemCode(thrown) ?? "")) return null;
    throw unusable(from, `${path} can't be read: ${errorText(thrown)}`, thrown);
  }
}

function unusable(from: string, what: string, cause?: unknown): CodedError {
  return new CodedError("NR-DOCKER-ADDRESS", `the engine from ${from} needs TLS, but ${what}`, {
    hint: "Set DOCKER_CERT_PATH to the folder with ca.pem, cert.pem and key.pem. To connect without TLS, unset DOCKER_TLS_VERIFY.",
    cause,
  });
}
