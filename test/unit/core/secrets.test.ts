import assert from "node:assert/strict";
import test from "node:test";
import { hiddenVariables, Secrets } from "../../../lib/core/secrets.ts";

const PLAIN = "CANARY-0123456789";
const AWKWARD = `CANARY "0123/4+5=6&7\\8 é'9`;

test("redaction recognises every usual name of a secret variable, and no other names", () => {
  const isHidden = (name: string) => new Secrets({ [name]: PLAIN }).hide(PLAIN) === `[secret:${name}]`;
  const secret = ["API_KEY", "GH_TOKEN", "PGPASSWORD", "TOKEN_STAGING", "AWS_SECRET_ACCESS_KEY", "FAUCET_KEY"];
  secret.push("DB_PASS", "MNEMONIC", "npm_config_authToken", "BASIC_AUTH", "MYSQL_PWD");
  const open = ["PWD", "OLDPWD", "HOME", "TOKEN_FILE", "SSH_AUTH_SOCK", "PUBLIC_KEY", "GIT_AUTHOR_EMAIL", "KEYBOARD"];
  assert.deepEqual([...secret, ...open].filter(isHidden), secret);
});

test("redaction ignores short and ordinary values, so that it doesn't garble other text", () => {
  const values = ["1", "true", "", "abc1", "password", "inconclusive", "validator-1", "127.0.0.1", "86400000", "/tmp"];
  for (const value of [...values, "0".repeat(64), "/home/me/key.json", "nomos-run"]) {
    const event = { text: `a ${value} b`, [value]: [value] };
    assert.equal(new Secrets({ API_TOKEN: value }).hide(event), event, value);
  }
  assert.equal(new Secrets({ CACHE_KEY: "linux-node" }).hide("linux-node"), "linux-node");
  const { hide } = new Secrets({ DB_PASSWORD: "abc123", A_TOKEN: "transactions-7f3a91" });
  assert.equal(hide("9fabc123e0 abc123 transactions"), "9fabc123e0 [secret:DB_PASSWORD] transactions");
});

const WRITTEN: Readonly<Record<string, (secret: string) => string>> = {
  "as it is": (secret) => `key ${secret}, again ${secret}`,
  "in JSON": (secret) => JSON.stringify({ secret }),
  "in JSON within JSON": (secret) => JSON.stringify(JSON.stringify({ secret })),
  "as a URL's component": (secret) => `http://faucet.test/?k=${encodeURIComponent(secret)}`,
  "by URLSearchParams": (secret) => `/drip?${new URLSearchParams({ k: secret })}`,
  "by URL, in the query": (secret) => new URL(`http://faucet.test/?k=${secret}`).href,
  "by encodeURI": (secret) => encodeURI(`http://faucet.test/${secret}`),
  "and then shortened": (secret) => `"${secret.slice(0, 15)}..."`,
};
for (const [how, write] of Object.entries(WRITTEN)) {
  test(`a secret that is written ${how} is hidden, and can be restored`, () => {
    const secrets = new Secrets({ API_KEY: AWKWARD });
    const hidden = secrets.hide({ list: [write(AWKWARD)] });
    assert.doesNotMatch(JSON.stringify(hidden), /CANARY|0123/);
    assert.deepEqual(hiddenVariables(hidden), ["API_KEY"]);
    assert.equal(secrets.hide(hidden), hidden);
    assert.deepEqual(secrets.reveal(hidden, "it"), { list: [write(AWKWARD)] });
  });
}

test("a secret is hidden in a Basic login, whatever the length of the user's name", () => {
  const { hide } = new Secrets({ PROM_PASSWORD: PLAIN });
  for (const user of ["a", "ab", "abc"]) {
    assert.match(hide(btoa(`${user}:${PLAIN}`)), /^\w{2,8}\[secret:PROM_PASSWORD:base64\w*\][\w=]{0,3}$/);
  }
});

test("a secret is redacted line by line, across a wrapped line, and when another secret is its prefix", () => {
  const { hide } = new Secrets({
    PRIVATE_KEY: "first-line-0123\nsecond-line-4567\n",
    MNEMONIC: "canary able baker charlie dog",
    A_TOKEN: PLAIN,
    B_TOKEN: `${PLAIN}-longer`,
  });
  assert.equal(hide("log: second-line-4567"), "log: [secret:PRIVATE_KEY:line2]");
  assert.equal(hide("canary\n  able baker\n  charlie dog."), "[secret:MNEMONIC].");
  assert.equal(hide(`${PLAIN}-longer ${PLAIN}-l`), "[secret:B_TOKEN] [secret:B_TOKEN:19]");
});

test("restoring redacted secrets names the missing variables, and reads only variables that hold secrets", () => {
  const secrets = new Secrets({ HOME: "/home/me", B_TOKEN: PLAIN });
  assert.throws(() => secrets.reveal(["[secret:HOME] [secret:B_TOKEN]", "[secret:A_TOKEN:url]"], "the plan"), {
    code: "NR-PLAN-ENVIRONMENT",
    message: "the plan needs the variables A_TOKEN, HOME, which are not set",
  });
});

test("a secret is hidden deep within nested options", () => {
  const nested = (text: string) => JSON.parse(`${'{"a":['.repeat(200)}"${text}"${"]}".repeat(200)}`);
  assert.deepEqual(new Secrets({ API_KEY: PLAIN }).hide(nested(PLAIN)), nested("[secret:API_KEY]"));
});
