import assert from "node:assert/strict";
import test from "node:test";
import type { RegistryLogin } from "../../../../lib/deployers/kubernetes/registry/credentials.ts";
import { hasTag } from "../../../../lib/deployers/kubernetes/registry/push.ts";
import { Repository } from "../../../../lib/deployers/kubernetes/registry/repository.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";

const BEARER = 'Bearer realm="https://registry.test/token",service="test"';
const ADA = { username: "ada", password: "secret" };

/** Queries a registry that lacks the repository. @param statusFor the registry's status for an authorization header */
function ask(statusFor: (authorization: string) => number, login: RegistryLogin | null = ADA, challenge = BEARER) {
  const answer: typeof fetch = async (url, request) => {
    const { href } = url as URL;
    if (href.includes("/token")) return Response.json({ token: href.includes("push") ? "push" : "pull" });
    const authorization = new Headers(request?.headers).get("authorization");
    const status = authorization === null ? 401 : statusFor(authorization);
    return new Response(null, { status, headers: { "www-authenticate": challenge } });
  };
  const access = { fetch: answer, clock: systemClock, login: async () => login };
  return hasTag(new Repository("registry.test/team/node", access), "new");
}

test("an image tag counts as missing if the registry denies it until the first push", async () => {
  assert.equal(await ask((authorization) => (authorization === "Bearer push" ? 404 : 401)), false);
  assert.equal(await ask(() => 401), false);
  assert.equal(await ask(() => 403), false);
});

test("a missing or wrong registry login is an error, and isn't mistaken for a missing image tag", async () => {
  await assert.rejects(
    ask(() => 401, null),
    /needs a login/,
  );
  await assert.rejects(
    ask(() => 401, ADA, 'Basic realm="test"'),
    /rejects your login/,
  );
});
