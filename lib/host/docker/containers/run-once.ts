import type Docker from "dockerode";
import type { Clock } from "../../../core/clock.ts";
import type { ErrorCode } from "../../../core/error-codes.ts";
import { withDeadline } from "../../../core/wait.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";
import type { Engine } from "../engine/engine.ts";
import { ifThere } from "../engine/errors.ts";
import { homeArchive } from "../images/home-archive.ts";
import { IMAGE_USER } from "../images/root-files.ts";
import { outputOf } from "../logs/output.ts";
import { UNPRIVILEGED } from "./container-settings.ts";

/**
 * The timeout of a one-off container. Its program finishes in milliseconds, but a busy engine may be slow to start it.
 */
const RUN_MS = 30_000;

/**
 * Runs a program in a container of its own and removes the container.
 * @param settings the container's settings; all capabilities are dropped unless these add them
 * @param options.files files to copy into the nodes' working folder
 * @param options.code the error code for a timeout; NR-CORE-DEADLINE by default
 * @returns the exit code and the whole output, including standard error
 * @throws CodedError NR-DOCKER-*
 */
export async function runOnce(
  engine: Engine,
  settings: Docker.ContainerCreateOptions & { readonly name: string },
  options: { readonly clock: Clock; readonly code?: ErrorCode; readonly files?: readonly RenderedFile[] },
): Promise<{ readonly code: number; readonly said: string }> {
  const { name, Image, HostConfig } = settings;
  const container = engine.docker.getContainer(name);
  const what = `${name} in the network of ${HostConfig?.NetworkMode}`;
  // Choose the json-file log driver, because the engine's default driver may not support reading logs.
  const defaults = { ...UNPRIVILEGED, LogConfig: { Type: "json-file", Config: {} } };
  try {
    return await withDeadline({ ...options, what: `running ${what}`, timeoutMs: RUN_MS }, async () => {
      await engine.does(`create a container from ${Image}`, (docker) =>
        docker.createContainer({ ...settings, HostConfig: { ...defaults, ...HostConfig } }),
      );
      if (options.files) {
        const tar = homeArchive(options.files, IMAGE_USER);
        await engine.does(`copy files into ${name}`, () => container.putArchive(tar, { path: "/" }));
      }
      await engine.does(`start ${what}`, () => container.start());
      const exit = await engine.does(`wait for ${name}`, () => container.wait({ condition: "not-running" }));
      const { StatusCode: code } = exit as { StatusCode: number };
      return { code, said: await engine.does(`read the output of ${name}`, () => outputOf(container)) };
    });
  } finally {
    await engine.does(`remove ${name}`, () => ifThere(container.remove({ force: true, v: true })));
  }
}
