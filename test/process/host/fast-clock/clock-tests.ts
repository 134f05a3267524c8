import assert from "node:assert/strict";
import { type ChildProcess, execFile, execFileSync, spawn, spawnSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, get } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { setTimeout as realSleep } from "node:timers/promises";
import { promisify } from "node:util";
import { Worker } from "node:worker_threads";
import { withDeadline } from "../../../../lib/core/wait.ts";
import { FastClock } from "../../../../lib/host/fast-clock/fast-clock.ts";
import { checkProgram } from "../../../../lib/host/fast-clock/followers.ts";
import type { NativeParts } from "../../../../lib/host/fast-clock/keeper.ts";
import { attempt } from "../../../../lib/host/files/attempt.ts";
import { temporaryFolder } from "../../../../lib/host/files/temporary-folder.ts";
import { SLOW } from "../../../support/marks.ts";

const ROOT = join(import.meta.dirname, "../../../..");
const HOUR_MS = 3_600_000;
/**
 * The length of a test's wait. It equals the time limit of all tests together, so they time out unless the fast clock
 * skips the wait.
 */
const WAIT_S = 600;
const WAIT_MS = WAIT_S * 1_000;
/** The fast clock starts a year ahead, so that a test can't mistake the real time for the fast clock's time. */
const WALL = Date.now() + 365 * 24 * HOUR_MS;
/** With this argument, the fast clock treats the started process as a service instead of a node. */
const AS_SERVICE = "as a service";
const skip = (process.platform !== "linux" || spawnSync("cc", ["--version"]).error) && "needs Linux and a C compiler";

/** @param waitFlags the compiler flags for the waiting test program. They don't affect how the clock is built */
export function testFastClock(how: string, waitFlags: readonly string[] = []): void {
  void describe(`the fast clock, ${how}`, { skip, timeout: WAIT_MS }, () => defineTests(waitFlags));
}

/**
 * Kills a process and its children. A surviving child would have lost the fast clock, and its open pipes would keep the
 * test's process waiting.
 */
function killWithChildren(child: ChildProcess): void {
  const path = `/proc/${child.pid}/task/${child.pid}/children`;
  const children = child.kill("SIGSTOP") ? attempt(() => readFileSync(path, "utf8"))?.match(/\d+/g) : [];
  for (const pid of children ?? []) attempt(() => process.kill(Number(pid), "SIGKILL"), ["ESRCH"]);
  child.kill("SIGKILL");
  for (const pipe of [child.stdout, child.stderr]) pipe?.destroy();
}

function defineTests(waitFlags: readonly string[]): void {
  let folder: ReturnType<typeof temporaryFolder>;
  let parts: NativeParts;
  let waits: string;
  const compileWaits = (name: string, ...flags: string[]) => {
    execFileSync("cc", [...flags, "-o", join(folder.path, name), join(import.meta.dirname, "waits.c")], {
      stdio: "pipe",
    });
    return join(folder.path, name);
  };
  before(async () => {
    folder = temporaryFolder("fast-clock-test-");
    const { compileClock } = await import(join(ROOT, "scripts/build/clock.mjs"));
    const target = { name: "test", platform: "linux", isHost: true };
    const flags = ["-Werror", "-fsanitize=undefined", "-fsanitize-undefined-trap-on-error"];
    const files = compileClock({ root: ROOT, folder: folder.path, target, isRequired: true, flags });
    const read = (part: string) => readFileSync(files.get(`clock-${part}-test`));
    parts = { keeper: read("keeper"), preload: read("preload") };
    waits = compileWaits("waits", ...waitFlags);
  });
  after(() => folder[Symbol.dispose]());

  /** Starts a process on the clock. It is killed at the end of its scope. */
  function start(clock: FastClock, program: string, ...args: string[]) {
    const env = clock.variablesFor({ PATH: "/usr/bin:/bin" }, args.includes(AS_SERVICE));
    const running = promisify(execFile)(program, args, { env });
    clock.add("the test", Number(running.child.pid), Promise.allSettled([running]));
    return Object.assign(running, { [Symbol.dispose]: () => killWithChildren(running.child) });
  }

  async function timeOf(way: string, seconds: number, ...wrapper: string[]): Promise<number> {
    await using clock = await FastClock.start(WALL, parts);
    const [program, ...args] = [...wrapper, waits, way, String(seconds)];
    using running = start(clock, program, ...args);
    const { stdout } = await withDeadline({ clock, what: way, timeoutMs: 3 * HOUR_MS }, () => running);
    const [ms = 0, wallSeconds = 0] = stdout.split(" ").map(Number);
    assert.ok(Math.abs(1_000 * wallSeconds - WALL - ms) < 30_000, `the time of day is ${wallSeconds}`);
    return ms;
  }

  const within = (ms: number, least: number, most: number) => assert.ok(least <= ms && ms <= most, `${ms} ms passed`);

  test("the fast clock skips an hour", async () => within(await timeOf("sleep", 3_600), HOUR_MS, HOUR_MS + 500));

  for (const way of [
    ...["usleep", "nanosleep", "clock_nanosleep", "epoll_wait", "epoll_pwait", "poll", "ppoll", "select"],
    ...["pselect", "condition", "monotonic condition", "mutex", "semaphore", "futex", "futex with a deadline"],
    ...["thread with blocked signals", "daemon", "interrupted sleep", "fortified ppoll", "join"],
    ...["shared lock to read", "shared lock to write", "signalled condition", "odd arguments", "reset signals"],
    ...["alarm", "interval timer", "alarm across exec", "wait in a handler", "jump from a handler", "_Fork"],
    ...["C11 sleep", "C11 condition", "C11 mutex", "sigtimedwait", "message queue", "ended timers"],
    ...["own server", "own server at a mapped address", "stamped datagram"],
  ]) {
    test(`the fast clock skips a wait: ${way}`, async () => within(await timeOf(way, WAIT_S), WAIT_MS, WAIT_MS + 500));
  }

  // The orphan computes for 300 ms. If the clock jumped during that work, it would add at least a second.
  for (const way of ["forked orphan", "spawned orphan"])
    test(`the fast clock waits for a new process whose parent has already ended: ${way}`, async () =>
      within(await timeOf(way, WAIT_S), WAIT_MS, WAIT_MS + 1_000));

  /**
   * Asserts that the fast clock doesn't jump, so it never gets ahead of real time. Returns the elapsed real time in ms.
   */
  async function withoutJump(way: string, seconds: number): Promise<number> {
    const began = performance.now();
    const ms = await timeOf(way, seconds);
    const realMs = performance.now() - began;
    within(ms, 0, realMs);
    return realMs;
  }

  for (const way of [
    "timerfd",
    "socket timeout",
    "POSIX timer",
    "last of many sockets",
    "inherited socket",
    "direct sleep",
    "semtimedop",
    "lingering close",
    "terminal timeout",
  ])
    test(`the fast clock doesn't jump while a kernel timer is pending: ${way}`, SLOW, async () =>
      within(await withoutJump(way, 1), 1_000, 60_000),
    );

  test("the fast clock doesn't jump while a process waits for a local server outside the run", async () => {
    await using server = createServer().on("connection", (socket) => setTimeout(() => socket.end("late\n"), 300));
    await once(server.listen(0, "127.0.0.1"), "listening");
    await using clock = await FastClock.start(WALL, parts);
    const { port } = server.address() as AddressInfo;
    using running = start(clock, "bash", "--norc", "-c", `read -t 5 answer < /dev/tcp/127.0.0.1/${port}; echo $answer`);
    assert.equal((await running).stdout, "late\n");
  });

  for (const [way, least, most] of [
    ["own datagrams", HOUR_MS, HOUR_MS + 500],
    ["short sleeps", 1_000, 2_000],
    ["delayed acknowledgements", 300, 10_000],
  ] as const) {
    test(`on the fast clock, a service's waits take as long as in real time: ${way}`, SLOW, async () => {
      await using clock = await FastClock.start(WALL, parts);
      using running = start(clock, waits, way, "3600", AS_SERVICE);
      const { stdout } = await withDeadline({ clock, what: way, timeoutMs: 2 * HOUR_MS }, () => running);
      within(Number.parseInt(stdout, 10), least, most);
    });
  }

  for (const way of ["datagram", "connected datagram"]) {
    const echo = (delayMs: number) => {
      const server = createSocket("udp4");
      return server.on("message", (text, from) =>
        setTimeout(() => server.send(text, from.port, from.address), delayMs),
      );
    };
    test(`the fast clock doesn't jump while a process waits for a local server outside the run: ${way}`, async () => {
      await using server = echo(300);
      await once(server.bind(0, "127.0.0.1"), "listening");
      await using clock = await FastClock.start(WALL, parts);
      using running = start(clock, waits, way, "5", String(server.address().port), AS_SERVICE);
      within(Number.parseInt((await running).stdout, 10), 0, 4_000);
    });

    test(`the fast clock jumps after the run's own server has answered: ${way}`, async () => {
      await using clock = await FastClock.start(WALL, parts);
      await using server = clock.realWaits.watch(() => echo(0));
      await clock.realWaits.watch(() => once(server.bind(0, "127.0.0.1"), "listening"));
      await clock.sleep(1);
      const script = `for i in $(seq 500); do ${waits} "${way}" 5 ${server.address().port} || exit; sleep 60; done`;
      using _running = start(clock, "sh", "-c", script, AS_SERVICE);
      const began = performance.now();
      await clock.sleep(HOUR_MS / 2);
      // If the fast clock took these datagrams for traffic that leaves the run, each would cost two real seconds.
      within(performance.now() - began, 0, 50_000);
    });
  }

  test("the fast clock waits for the run's own server to answer, and jumps while that connection stays open", async () => {
    await using clock = await FastClock.start(WALL, parts);
    await using server = createServer((_, response) => setTimeout(() => response.write("late"), 300));
    await clock.realWaits.watch(() => once(server.listen(0, "127.0.0.1"), "listening"));
    // The process that advances the fast clock handles commands in order, so it knows about the server once this sleep
    // has ended.
    await clock.sleep(1);
    const { port } = server.address() as AddressInfo;
    const script = `exec 3<>/dev/tcp/127.0.0.1/${port}; printf 'GET / HTTP/1.0\r\n\r\n' >&3; read -t 5 <&3 && exec sleep 120`;
    const began = performance.now();
    using running = start(clock, "bash", "--norc", "-c", script);
    await running;
    within(performance.now() - began, 0, 100_000);
  });

  for (const [way, message] of [
    ["direct wait for a date", /the program waits sets a timer for a date/],
    ["own handler", /the program waits handles the signal SIGRTMIN\+7/],
  ] as const) {
    test(`the fast clock refuses a program whose timers or signal handlers it can't support: ${way}`, async () => {
      await using clock = await FastClock.start(WALL, parts);
      using _running = start(clock, waits, way, "3600");
      await assert.rejects(clock.sleep(60_000, clock.failed), { code: "NR-CLOCK-UNSUPPORTED", message });
    });
  }

  test("the fast clock refuses to start if a wait in its self-check ends too early", async () => {
    const library = join(folder.path, "hasty.so");
    execFileSync("cc", ["-shared", "-o", library, "-xc", "-"], { input: "unsigned sleep(unsigned s) { return 0; }" });
    const started = FastClock.start(WALL, { ...parts, preload: readFileSync(library) });
    await assert.rejects(
      started.then((clock) => clock[Symbol.asyncDispose]()),
      { code: "NR-CLOCK-UNSUPPORTED", message: /sleep doesn't follow the clock/ },
    );
  });

  test("the fast clock accepts a program that is started through the dynamic loader", async () => {
    const [loader = ""] = /\/[^\0]*ld-linux[^\0]*/.exec(readFileSync(waits, "latin1")) ?? [];
    await checkProgram(loader);
    await using clock = await FastClock.start(WALL, parts);
    using _running = start(clock, loader, waits, "sleep", "3600");
    await clock.sleep(60_000, clock.failed);
  });

  test("AbortSignal.timeout follows the fast clock inside the run, and real time outside it", async () => {
    await using clock = await FastClock.start(WALL, parts);
    using _sleeper = start(clock, waits, "sleep", "1000000");
    const [inside, outside] = [clock.realWaits.watch(() => AbortSignal.timeout(600_000)), AbortSignal.timeout(600_000)];
    await clock.sleep(500_000, inside);
    await assert.rejects(clock.sleep(200_000, inside), { name: "TimeoutError" });
    assert.equal(outside.aborted, false);
  });

  test("the fast clock doesn't jump while processes start or hand work to each other", async () => {
    await withoutJump("ping-pong", 3_600);
  });

  test("the fast clock doesn't jump while a process reaps its children", SLOW, async () => {
    await withoutJump("reaping", 3_600);
  });

  test("a spinning thread doesn't stop the fast clock", async () => {
    within(await timeOf("spin beside a sleeper", 1), 1_000, 2_000);
  });

  test(
    "on the fast clock, a computation takes only its CPU time, although five other processes share its core",
    SLOW,
    async (t) => {
      const [, core = "0"] = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync("/proc/self/status", "utf8")) ?? [];
      for (let i = 0; i < 5; i++) {
        const rival = spawn("taskset", ["-c", core, waits, "compute", "10"]);
        t.after(() => rival.kill("SIGKILL"));
      }
      within(await timeOf("compute", 3, "taskset", "-c", core), 150, 750);
    },
  );

  test("the fast clock advances while a process is paused, and the process's wait ends when it resumes", async () => {
    await using clock = await FastClock.start(WALL, parts);
    using running = start(clock, waits, "sleep", "60");
    await clock.sleep(30_000);
    running.child.kill("SIGSTOP");
    await clock.sleep(HOUR_MS - 30_000);
    running.child.kill("SIGCONT");
    within(Number.parseInt((await running).stdout, 10), HOUR_MS - 9_000, HOUR_MS + 9_000);
  });

  test(
    "the fast clock waits for the run's real timers, commands, workers and requests, and then jumps again",
    SLOW,
    async () => {
      await using server = createServer((_, response) => {
        setTimeout(() => response.setHeader("connection", "close").end(), 100);
      });
      await once(server.listen(0, "127.0.0.1"), "listening");
      // This address counts as that of a node or a service, so an open connection to it doesn't by itself stop the fast
      // clock from jumping.
      await using silent = createServer(() => undefined);
      await once(silent.listen(0, "127.0.8.3"), "listening");
      using _connections = { [Symbol.dispose]: () => silent.closeAllConnections() };
      const ofRun = { host: "127.0.8.3", port: (silent.address() as AddressInfo).port };
      await using clock = await FastClock.start(WALL, parts);
      using _sleeper = start(clock, waits, "sleep", "1000000");
      const works: Record<string, () => Promise<unknown>> = {
        timer: () => realSleep(100),
        "timer without a reference": () => new Promise((fire) => setTimeout(fire, 100).unref()),
        async "timeout of a socket"() {
          await using socket = connect(ofRun).on("error", () => undefined);
          await once(socket, "connect");
          await once(socket.setTimeout(100), "timeout");
        },
        async "timeout of a request"() {
          const request = get({ ...ofRun, timeout: 100 }).on("error", () => undefined);
          await once(request, "timeout");
          request.destroy();
        },
        command: () => promisify(execFile)("sleep", ["0.1"]),
        "background job": () => promisify(execFile)("sh", ["-c", "sleep 0.2 &"]),
        "blocking command": async () => execFileSync("sleep", ["0.1"]),
        worker: () => once(new Worker("setTimeout(() => {}, 100)", { eval: true }), "exit"),
        request: () => fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`),
      };
      for (const [what, work] of Object.entries(works)) {
        await clock.realWaits.watch(() => withDeadline({ clock, what, timeoutMs: HOUR_MS }, work));
        await clock.sleep(HOUR_MS);
      }
      within(clock.now(), 9 * HOUR_MS, 9.1 * HOUR_MS);
    },
  );

  test("the fast clock refuses static programs and Go programs, even if a script starts the program", async () => {
    const fixed = compileWaits("static", "-static");
    await checkProgram(waits);
    await assert.rejects(checkProgram(fixed), { code: "NR-CLOCK-UNSUPPORTED", message: /static is linked statically/ });
    await assert.rejects(checkProgram(join(ROOT, `node_modules/@esbuild/linux-${process.arch}/bin/esbuild`)), /in Go/);
    for (const [command, reason] of [
      [fixed, /static of the test is linked statically/],
      [`env -i ${waits}`, /waits of the test runs without the clock's library/],
    ] as const) {
      await using clock = await FastClock.start(WALL, parts);
      using _running = start(clock, "sh", "-c", `exec ${command} sleep 60`);
      await assert.rejects(clock.sleep(HOUR_MS, clock.failed), reason);
    }
  });

  test("the fast clock refuses a static program that a script starts minutes into the run", SLOW, async () => {
    await using clock = await FastClock.start(WALL, parts);
    using _running = start(clock, "sh", "-c", `sleep 300; exec ${compileWaits("late", "-static")} sleep 60`);
    await assert.rejects(clock.sleep(HOUR_MS, clock.failed), /late of the test is linked statically/);
  });

  test("a program built with AddressSanitizer runs on the fast clock", async () => {
    const checked = compileWaits("addresses", "-fsanitize=address");
    await using clock = await FastClock.start(WALL, parts);
    using running = start(clock, checked, "sleep", "3600");
    within(Number.parseInt((await running).stdout, 10), HOUR_MS, HOUR_MS + 500);
  });

  test("the fast clock reports that the process that advances it was killed, and continues in real time", async () => {
    await using clock = await FastClock.start(WALL, parts);
    process.kill(Number(clock.variablesFor({})["LD_PRELOAD"]?.split("/")[2]), "SIGKILL");
    await assert.rejects(clock.sleep(HOUR_MS, clock.failed), { code: "NR-CLOCK-ENDED" });
    const began = clock.now();
    await clock.sleep(20);
    within(clock.now() - began, 20, 30_000);
  });
}
