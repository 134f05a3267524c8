import assert from "node:assert/strict";
import test from "node:test";
import { inspect } from "node:util";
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

test("a secret that is an everyday text is hidden only beside its name, so that it doesn't garble other text", () => {
  for (const value of ["1", "true", "password", "inconclusive", "validator-1", "nomos-run"]) {
    const { hide } = new Secrets({ API_TOKEN: value });
    const event = { text: `a ${value} b`, [value]: [value], nodeEnv: { OTHER: value } };
    assert.equal(hide(event), event, value);
    assert.equal(hide(`API_TOKEN=${value}`), "API_TOKEN=[secret:API_TOKEN]");
    assert.deepEqual(hide({ nodeEnv: { API_TOKEN: value } }), { nodeEnv: { API_TOKEN: "[secret:API_TOKEN]" } });
  }
  for (const value of ["", "/tmp", "0".repeat(64), "/home/me/key.json"])
    assert.ok(new Secrets({ API_TOKEN: value }).isEmpty, value);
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

test("a short secret is hidden in sentences and in the user's data, but never in a name or a key", () => {
  for (const value of ["x9Z", "abc1", "sunshine", "liveness", "clean-stop", "86400000", "127.0.0.1", "p@s"]) {
    const secrets = new Secrets({ DB_PASSWORD: value });
    const own = { [value]: 1, stage: value, workloads: [{ custom: false, options: { mode: value } }] };
    assert.equal(secrets.hide(own), own, value);
    const users = { text: value, doubt: `as ${value}.`, configPatch: { a: [value] }, custom: true, options: { value } };
    assert.ok(!JSON.stringify(secrets.hide(users)).includes(value), value);
    assert.deepEqual(secrets.reveal(secrets.hide(users), "it"), users);
    for (const form of [btoa(value), encodeURIComponent(value)])
      assert.match(secrets.hide(`as ${form}`), /^as \[secret/);
  }
  const secrets = new Secrets({ CARD_PIN: "4821", DB_PASSWORD: "sunshine" });
  const hidden = secrets.hide({ t: 4821, configPatch: { pin: 4821 }, text: "mysql -psunshine at 48210" });
  const text = "mysql -p[secret:DB_PASSWORD] at 48210";
  assert.deepEqual(hidden, { t: 4821, configPatch: { pin: "[secret:CARD_PIN:number]" }, text });
  assert.deepEqual(secrets.reveal(hidden.configPatch, "it"), { pin: 4821 });
});

test("a login or a key within a variable is hidden on its own too, whatever the variable's name", () => {
  const key = "k7Qx2Vb9LmT4pZr8Wc3Ys6Nd";
  const holders = [`https://rpc.test/v3/${key}`, `https://bot.test/bot12:${key}/send`, `wss://rpc.test/?k=${key}&v=1`];
  holders.push(`redis://:${key}@db.test`, `https://${key}@git.test/a`, `host=db password=${key}`);
  holders.push(`{"apiKey":"${key}"}`, `Authorization=Bearer ${key}`, `Authorization=Basic ${btoa(`me:${key}`)}`);
  for (const holder of holders) {
    const secrets = new Secrets({ TARGET: holder });
    const said = [holder, `refused ${key}`, btoa(`app:${key}`)];
    assert.match(
      secrets.hide(said).join(" "),
      /^\[secret:TARGET\] refused \[secret:TARGET:part\d\] \w+\[secret:/,
      holder,
    );
    assert.deepEqual(secrets.reveal(secrets.hide(said), "it"), said);
  }
  assert.equal(new Secrets({ DB: "pg://app:p%40ss%2F9x@db" }).hide("as p@ss/9x"), "as [secret:DB:part2]");
});

test("a variable that a scenario takes is hidden if it may be a secret, and ordinary variables stay readable", () => {
  const open = {
    MODE: "staging",
    RUST_LOG: "info,libp2p_gossipsub=debug",
    DRIVE: "10000ms",
    PEER: "http://node-1.test:8080/cryptarchia/info",
    GITHUB_SHA: "5c6b28b0".repeat(5),
    DATA: "/srv/x7Qx2Vb9/data",
  };
  const closed = { ACCOUNT: "Zq81xkP4", API_AUTH: "sunshine", WORDS: "able baker dog ".repeat(4).trim() };
  const secrets = new Secrets({
    ...open,
    ...closed,
    UNUSED: "Lm27wyT9",
    CHANGE: `https://git.test/commit/${"7f3a91c2".repeat(5)}`,
  });
  assert.ok(secrets.isEmpty);
  assert.deepEqual(secrets.withCode([Object.keys({ ...open, ...closed }).join()]).variables, closed);
  assert.deepEqual(
    secrets.withData({ seed: "Lm27wyT9", list: Object.values({ ...open, ...closed }) }).variables,
    closed,
  );
});

test("code loses the secrets that it spells out, and nothing else", () => {
  const secrets = new Secrets({ DB_PASSWORD: "postgres" });
  const reads = `run("postgres", \`pg://\${user}:\${password}@db?token=\${token}\`); const token = env.TOKEN ?? "none";`;
  assert.equal(secrets.hideInCode(reads), reads);
  const spelled = [
    '{ apiKey: "canary" }',
    '["--password", "canary"]',
    '"pg://me:canary@db"',
    '"a=1\\ntoken=canary\\n"',
  ];
  for (const code of spelled) assert.doesNotMatch(secrets.hideInCode(`${code}; log("as canary")`), /canary/);
});

test("a password of plain words is hidden in a scenario's code and in its patches, but an amount of tokens is no secret", () => {
  const password = "correct-horse-battery";
  const secrets = new Secrets({ DB_PASSWORD: password, TOKEN_AMOUNT: "1000", MAX_TOKENS: "2000" });
  assert.deepEqual(Object.keys(secrets.variables), ["DB_PASSWORD"]);
  assert.ok(!secrets.hideInCode(`login("admin", "${password}");`).includes(password));
  const plan = { chain: { deploymentPatch: { db: { login: password } } }, podTemplate: { args: [password] } };
  assert.ok(!JSON.stringify(secrets.hide(plan)).includes(password));
});

test("plain words from the environment are recorded by name if a node or a service gets them", () => {
  const secrets = new Secrets({ UPSTREAM: "sunshine", OTHER: "correct-horse", MODE: "staging", KIND: "transactions" });
  const plan = { nodeEnv: { TARGET: "sunshine", MODE: "staging" }, workloads: [{ kind: "transactions" }] };
  assert.deepEqual(Object.keys(secrets.withData(plan).withData([["--as", "correct-horse"]]).variables), [
    "UPSTREAM",
    "OTHER",
  ]);
  assert.deepEqual(secrets.withData(plan).hide(plan).nodeEnv, { TARGET: "[secret:UPSTREAM]", MODE: "staging" });
  const [stored, later] = [secrets.withData(plan).hide(plan), new Secrets({ UPSTREAM: "sunshine" })];
  assert.deepEqual(later.reveal(stored, "the plan"), plan);
  assert.equal(later.withNamedBy(stored).hide("as sunshine"), "as [secret:UPSTREAM]");
  assert.ok(new Secrets({ NODE_ENV: "production" }).withData({ NODE_ENV: "production" }).isEmpty);
});

test("a password with quotes and backslashes is hidden in a printed object and in a URL's login", () => {
  for (const password of ['Xk9"mQ2\\vL7pw', "p@ss\"w<o>rd&x'y\\z 9", "a'b\"c`d\\e7Qx2Vb9"]) {
    const { hide } = new Secrets({ DB_PASSWORD: password });
    const url = Object.assign(new URL("https://app@db.test/"), { password });
    assert.match(hide(inspect({ password })), /^{ password: .\[secret:DB_PASSWORD:?\w*\]. }$/);
    assert.match(hide(url.password), /^\[secret:DB_PASSWORD:?\w*\]$/);
  }
});
