/** The API of a run's helper processes. Each call is a POST with a JSON body to `/NAME`. */

import { timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { errorText } from "../../core/errors.ts";
import { writeFileAtomically } from "../files/atomic-files.ts";

/** Describes one kind of helper process. */
export interface Helper {
  /** The nomos-run subcommand that starts the helper process. */
  readonly command: string;
  /** The variable with the secret that the process expects as the header `authorization`. */
  readonly tokenVariable: string;
  /** The process writes the port of its API on 127.0.0.1 into this file in its folder. */
  readonly portFile: string;
}

export interface HelperSetting {
  readonly folder: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly terminate: AbortSignal;
  say(line: string): void;
}

/**
 * Answers calls until the process is terminated.
 * @returns the exit code
 */
export async function serveCalls(
  helper: Helper,
  handlers: Readonly<Record<string, (body: never) => unknown>>,
  setting: HelperSetting,
): Promise<number> {
  const { folder, env, terminate } = setting;
  const token = Buffer.from(env[helper.tokenVariable] ?? "");
  if (token.length === 0) {
    setting.say(`nomos-run ${helper.command} runs only as a part of a run`);
    return 64;
  }
  const answer = async (request: IncomingMessage): Promise<unknown> => {
    const given = Buffer.from(request.headers.authorization ?? "");
    if (given.length !== token.length || !timingSafeEqual(given, token)) throw new Error("the token is wrong");
    const name = request.url?.slice(1) ?? "";
    if (!Object.hasOwn(handlers, name)) throw new Error(`unknown call ${name}`);
    return await handlers[name]?.((await json(request)) as never);
  };
  const server = createServer((request, response) => {
    answer(request).then(
      (result) => response.end(JSON.stringify(result)),
      (thrown: unknown) => response.writeHead(422).end(errorText(thrown)),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  await writeFileAtomically(join(folder, helper.portFile), String((server.address() as AddressInfo).port));
  if (!terminate.aborted) await once(terminate, "abort");
  return 0;
}
