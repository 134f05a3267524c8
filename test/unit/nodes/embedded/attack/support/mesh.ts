import assert from "node:assert/strict";
import { Machine } from "../../../../../../lib/nodes/embedded/machine/machine.ts";
import type { Input, Message, Output, PersistRecord } from "../../../../../../lib/nodes/embedded/machine/types.ts";
import { createSharedMemo, type SharedMemo } from "../../../../../../lib/nodes/embedded/machine/verifier.ts";
import type { Fixture } from "../../machine/support/network.ts";

/** If a network that should go quiet sends more messages than this, it is in a message storm. */
const STORM = 5_000;

interface Letter {
  readonly from: string;
  readonly to: string;
  readonly message: Message;
}

/**
 * A full mesh of honest state machines and attackers. Each machine has its own cache of verification results unless a
 * shared one is given. Messages arrive immediately and in order, and only {@link at} advances time. Messages to
 * attackers are kept for the test to inspect.
 */
export class Mesh {
  readonly #fixture: Fixture;
  readonly #attackers: readonly string[];
  readonly #machines = new Map<string, Machine>();
  readonly #letters: Letter[] = [];
  /** Messages for paused nodes. */
  readonly #backlogs = new Map<string, Letter[]>();
  readonly #offsets = new Map<string, number>();
  readonly #memo: SharedMemo | null;
  #now: number;
  /** All messages sent to attackers. */
  readonly intercepted: Letter[] = [];
  readonly warnings: string[] = [];
  readonly records = new Map<string, PersistRecord[]>();

  /**
   * @param names the honest nodes of the fixture
   * @param attackers other names that nodes connect to
   * @param memo a shared cache of verification results, to save work
   */
  constructor(
    fixture: Fixture,
    names: readonly string[],
    attackers: readonly string[],
    now: number,
    memo: SharedMemo | null = null,
  ) {
    this.#memo = memo;
    this.#fixture = fixture;
    this.#attackers = attackers;
    this.#now = now;
    for (const name of names) this.join(name);
    this.settle();
  }

  /** Starts a node and connects it with the attackers first, then with all running nodes. */
  join(name: string): void {
    const neighbours = [...this.#attackers, ...this.#fixture.names].filter((other) => other !== name);
    const machine = new Machine(
      { ...this.#fixture.config(name), neighbours },
      null,
      this.#now,
      this.#memo ?? createSharedMemo(),
    );
    const others = [...this.#machines.keys()];
    this.#machines.set(name, machine);
    this.records.set(name, []);
    this.#act(name, machine.start(this.#now).outputs);
    for (const peer of this.#attackers) this.#feed(name, { type: "connected", peer });
    for (const peer of others) {
      this.#feed(name, { type: "connected", peer });
      this.#feed(peer, { type: "connected", peer: name });
    }
  }

  machine(name: string): Machine {
    const machine = this.#machines.get(name);
    assert.ok(machine, `no machine ${name}`);
    return machine;
  }

  machines(): Machine[] {
    return [...this.#machines.values()];
  }

  /** Offsets a node's clock by `offsetMs`, starting with its next input. */
  setClock(name: string, offsetMs: number): void {
    this.#offsets.set(name, offsetMs);
  }

  /** Pauses a node like SIGSTOP. Messages to it are queued. */
  pause(name: string): void {
    this.#backlogs.set(name, []);
  }

  /** Resumes a node and delivers its queued messages. */
  resume(name: string): void {
    const backlog = this.#backlogs.get(name) ?? [];
    this.#backlogs.delete(name);
    this.#letters.push(...backlog);
  }

  /** Advances time and sends every node a tick. */
  at(now: number): void {
    for (const name of this.#machines.keys()) if (!this.#backlogs.has(name)) this.tick(name, now);
    this.settle();
  }

  /** Advances time and sends one node a tick. */
  tick(name: string, now: number): void {
    this.#now = now;
    this.#feed(name, { type: "tick" });
  }

  /** Sends a node a message from an attacker. */
  say(from: string, to: string, message: Message): readonly Output[] {
    return this.#feed(to, { type: "message", from, message });
  }

  feed(to: string, input: Input): readonly Output[] {
    return this.#feed(to, input);
  }

  /** Delivers messages until none are left. Returns how many there were. */
  settle(): number {
    let delivered = 0;
    for (let letter = this.#letters.shift(); letter; letter = this.#letters.shift()) {
      const backlog = this.#backlogs.get(letter.to);
      if (backlog) backlog.push(letter);
      else if (this.#machines.has(letter.to)) {
        delivered++;
        assert.ok(delivered < STORM, `a storm: ${STORM} messages, the last a ${letter.message.type} to ${letter.to}`);
        this.#feed(letter.to, { type: "message", from: letter.from, message: letter.message });
      } else this.intercepted.push(letter);
    }
    return delivered;
  }

  /** Drops all undelivered messages. */
  drop(): void {
    this.#letters.length = 0;
  }

  #feed(name: string, input: Input): readonly Output[] {
    const { outputs } = this.machine(name).handle(input, this.#now + (this.#offsets.get(name) ?? 0));
    this.#act(name, outputs);
    return outputs;
  }

  #act(name: string, outputs: readonly Output[]): void {
    for (const output of outputs) {
      if (output.type === "send") this.#letters.push({ from: name, to: output.to, message: output.message });
      else if (output.type === "persist") this.records.get(name)?.push(output.record);
      else if (output.type === "log" && output.level === "WARN") this.warnings.push(`${name}: ${output.text}`);
    }
  }
}
