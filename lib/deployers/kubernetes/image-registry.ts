import type { Clock } from "../../core/clock.ts";
import { CodedError } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import { proxiedFetch } from "../../nodes/client/proxied-fetch.ts";
import type { Variables } from "./client/kubeconfig-files.ts";
import { encodedLogin, storedLogin, TOKEN_USER } from "./registry/credentials.ts";
import type { LocalImage } from "./registry/local-image.ts";
import { hasTag, pushImage } from "./registry/push.ts";
import { type RegistryAccess, Repository } from "./registry/repository.ts";

const PROGRESS_MS = 2_000;
/** Kubelets don't support refresh tokens. Azure's registry, which issues them, accepts one as this user's password. */
const REFRESH_USER = "00000000-0000-0000-0000-000000000000";

/** The registry through which images get from this machine to a cluster. Its methods throw NR-HOST-REGISTRY. */
export class ImageRegistry {
  readonly #address: string;
  readonly #access: RegistryAccess;

  constructor(address: string, env: Variables, clock: Clock, signal?: AbortSignal) {
    this.#address = address.replace(/\/$/, "");
    this.#access = { fetch: proxiedFetch(env), clock, signal, login: (host) => storedLogin(host, env) };
  }

  async has(image: LocalImage): Promise<boolean> {
    const [repository, tag] = this.#locate(image);
    const isThere = await hasTag(repository, tag);
    // If reading was denied, the image may still exist. Try an upload, which throws if the user may not push either.
    if (repository.wasDenied) await repository.ask("blobs/uploads/", { method: "POST" }, [202]);
    return isThere;
  }

  async push(image: LocalImage, progress: (text: string) => void): Promise<void> {
    const [repository, tag] = this.#locate(image);
    const over = new AbortController();
    const report = async () => {
      for (; !over.signal.aborted; await pause(this.#access.clock, PROGRESS_MS, over.signal))
        progress(`pushing ${image.name} to ${repository.host}`);
    };
    void report();
    await pushImage(repository, tag, image.variants).finally(() => over.abort("the push is over"));
  }

  /** Returns a Docker configuration with the user's login for this registry alone; null if anybody may pull the image. */
  async pullLogin(image: LocalImage): Promise<string | null> {
    const [anonymous, tag] = this.#locate(image, { ...this.#access, login: async () => null });
    const isPublic = await hasTag(anonymous, tag).catch((thrown: unknown) => {
      if (thrown instanceof CodedError) return false;
      throw thrown;
    });
    const login = isPublic ? null : await this.#access.login(anonymous.host);
    if (!login) return null;
    const auth = encodedLogin(login.username === TOKEN_USER ? { ...login, username: REFRESH_USER } : login);
    return JSON.stringify({ auths: { [anonymous.host]: { auth } } });
  }

  #locate({ name }: LocalImage, access = this.#access): [Repository, tag: string] {
    const [repository, tag = ""] = name.split(":");
    return [new Repository(`${this.#address}/${repository}`, access), tag];
  }
}
