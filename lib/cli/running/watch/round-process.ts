import { type ChildProcess, spawn } from "node:child_process";
import { systemClock } from "../../../host/machine/system-clock.ts";
import { selfCommand } from "../../../host/runtime/self.ts";
import type { News, Order } from "../../../suites/watch-protocol.ts";
import type { CliContext } from "../../context.ts";
import { EXIT } from "../../exit-codes.ts";
import type { RoundEnd } from "./board.ts";

/** A round is killed if it hasn't ended this long after an interrupt. Its guardian then removes the nodes. */
const GRACE_MS = 60_000;
const SHOW_CURSOR = "\u001b[?25h";

/**
 * The process of one round. Node loads a file only once, so each round needs a new one. The process starts in advance,
 * so that a saved file runs without waiting for the start-up.
 */
export class RoundProcess {
  readonly ended: Promise<RoundEnd>;
  readonly #child: ChildProcess;
  readonly #over = new AbortController();
  #isCut = false;

  constructor({ folder, env, output }: CliContext, hear: (news: News) => void) {
    const { command, args } = selfCommand(["watch-round"]);
    // It shares the terminal, because it draws there, and a pause reads from it.
    const child = spawn(command, args, { cwd: folder, env, stdio: ["inherit", "inherit", "inherit", "ipc"] });
    this.#child = child;
    let result: RoundEnd["result"];
    child.on("message", (news: News) => {
      if (news?.type === "ended") result = news;
      else if (news) hear(news);
    });
    this.ended = new Promise<number | null>((resolve) => {
      child.on("error", () => child.pid === undefined && resolve(null));
      child.on("close", resolve);
    }).then((code) => {
      this.#over.abort();
      if (child.signalCode === "SIGKILL" && output.isTerminal) output.write(SHOW_CURSOR);
      return { code: code ?? EXIT.error, result, isCut: this.#isCut };
    });
  }

  get hasEnded(): boolean {
    return this.#over.signal.aborted;
  }

  begin(order: Order): void {
    // Ignore a failed send: it means that the process has ended, which `ended` reports.
    this.#child.send(order, () => undefined);
  }

  /** Interrupts the round, unless that has happened already. */
  cut(): void {
    if (this.#isCut) return;
    this.#isCut = true;
    this.#child.kill("SIGINT");
    this.killAfter(GRACE_MS);
  }

  killAfter(ms: number): void {
    systemClock.sleep(ms, this.#over.signal).then(
      () => this.#child.kill("SIGKILL"),
      () => undefined,
    );
  }
}
