/** Writes the shell commands that repeat a finding with `up` and `curl`, and keeps their large bodies in files. */
import { basename, dirname, join } from "node:path";
import { digestOf } from "../../core/canonical-json.ts";
import { unpacked } from "../../core/packed-text.ts";
import type { Hide } from "../../core/secrets.ts";
import { writeFileAtomicallySync } from "../../host/files/atomic-files.ts";
import { isTaken, removeOwnFile } from "../../host/files/own-files.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { ZERO_ID } from "../../model/chain/types.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { OverHttp } from "../../model/operations.ts";
import type { Plan } from "../../model/plan.ts";
import { blockIntervalMs } from "../../plan/forecast.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { KINDS } from "../../workloads/traffic/operations/kinds.ts";
import { actionsOf } from "../generate/actions.ts";
import type { Move, Request } from "../triage/requests.ts";

/** A request body with more characters than this goes into a file instead of the command line. */
const LONGEST_QUOTED = 4_000;
/** The timeout for each awaited block, in mean block intervals. */
const PATIENCE_BLOCKS = 30;
const JSON_BODY = "-H 'content-type: application/json'";

interface Network {
  readonly plan: Plan;
  readonly nodeKind: NodeKind;
  /** The command that starts the network. */
  readonly up: string;
}

/** Returns true if a scenario only sends listed requests that nomos-run builds itself, without a node's wallet. */
export function hasOnlyRequests(document: WrittenDocument): boolean {
  const actions = actionsOf(document);
  const byNodes = Object.entries(KINDS).filter(([, { needs }]) => needs === "funding" || needs === "node-wallet");
  return (
    document.workloads.every(({ name }) => actions.some(({ workload }) => workload === name)) &&
    !actions.some(({ action }) => byNodes.some(([kind]) => "kind" in action && action.kind === kind))
  );
}

/**
 * The files with request bodies beside a finding's page. Each name has a digest of the content, which reveals edits.
 */
export class BodyFiles {
  readonly #page: string;
  readonly #shown: string;
  readonly #hide: Hide;
  readonly #names = new Set<string>();

  /**
   * Manages the body files of one page.
   * @param shown the page's path as the user would type it
   */
  constructor(page: string, shown: string, hide: Hide) {
    this.#page = page;
    this.#shown = shown;
    this.#hide = hide;
  }

  /**
   * Writes a body, and returns the file's path for display.
   * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
   */
  write(body: string): string {
    const text = this.#hide(body);
    const name = this.#nameOf(text);
    const path = join(dirname(this.#page), name);
    if (!isTaken(path)) writeFileAtomicallySync(path, text);
    this.#names.add(name);
    return join(dirname(this.#shown), name);
  }

  /** Removes the body files that only the `earlier` text of the page refers to. Edited files are kept. */
  removeOthers(earlier: string): void {
    for (const [ending] of earlier.matchAll(/\.body-[\da-f]{12}\.json/g)) {
      const name = this.#stem + ending;
      if (!this.#names.has(name)) removeOwnFile(join(dirname(this.#page), name), (text) => this.#nameOf(text) === name);
    }
  }

  get #stem(): string {
    return basename(this.#page, ".md");
  }

  #nameOf(text: string): string {
    return `${this.#stem}.body-${digestOf(text).slice(-12)}.json`;
  }
}

export function curlLines(moves: readonly Move[], { plan, nodeKind, up }: Network, files: BodyFiles): string[] {
  if (moves.length === 0) return [];
  const indexOf = (node: string) => plan.topology.nodes.findIndex(({ name }) => name === node);
  const linesOf = (move: Move): string[] => {
    if (move.type === "included") return [`included ${indexOf(move.node)} ${quoteWord(move.mark)}`];
    if (move.type === "blocks") return [`blocks ${indexOf(move.node)} ${move.count}`];
    // Use `:` for comments, because an interactive zsh doesn't treat `#` as one.
    return [
      ...(move.about ? [`: ${quoteWord(move.about.replace(/\s+/g, " "))}`] : []),
      curl(move, indexOf(move.node), files),
    ];
  };
  const http = moves.some(({ type }) => type !== "request") && nodeKind.chain?.operations?.(plan).overHttp;
  return [
    `UP=$(${up} --json)`,
    `api() { echo "$UP" | jq -r ".nodes[$1].api"; }`,
    ...(http ? waits(http, Math.ceil((PATIENCE_BLOCKS * blockIntervalMs(plan, nodeKind)) / 1_000)) : []),
    ...moves.flatMap(linesOf),
    `[ -n "$UP" ] && nomos-run down "$(echo "$UP" | jq -r .run)"`,
  ];
}

function curl({ method, path, body }: Request, node: number, files: BodyFiles): string {
  const line = `curl -gsS -m 30 --path-as-is -w ' (%{http_code})\\n' -X ${method} "$(api ${node})"${quoteWord(path)}`;
  if (body === undefined) return line;
  const text = unpacked(body);
  // A body with control characters goes into a file, because the page would replace them.
  return text.length > LONGEST_QUOTED || /\p{Cc}/u.test(text)
    ? `${line} ${JSON_BODY} --data-binary ${quoteWord(`@${files.write(text)}`)}`
    : `${line} ${JSON_BODY} --data-raw ${quoteWord(text)}`;
}

/** Defines the shell functions `included NODE TEXT` and `blocks NODE COUNT`. None of them ends the user's shell. */
function waits({ infoPath, block }: OverHttp, seconds: number): string[] {
  const withId = (text: string) =>
    text
      .split(ZERO_ID)
      .map((part) => part && quoteWord(part))
      .join('"$id"');
  const { path, body } = block(ZERO_ID);
  const request = `"$(api $1)"${withId(path)}${body === undefined ? "" : ` ${JSON_BODY} -d ${withId(body)}`}`;
  return `info() { curl -fsS -m 10 "$(api $1)"${infoPath} | jq -r "(.cryptarchia_info // .).$2" | grep .; }
included() { : 'waits until node $1 has a block with the text $2'
  known=; for _ in $(seq ${seconds}); do
    tip=$(info $1 tip) || { echo "node $1 doesn't answer"; return; }; id=$tip
    while [ "$id" != "$known" ] && block=$(curl -fs -m 10 ${request}); do
      case $block in *"$2"*) echo "it is in block $id"; return;; esac
      id=$(printf %s "$block" | jq -r .header.parent_block)
    done; known=$tip; sleep 1
  done; echo "no block of node $1 has $2 after ${seconds} s"
}
blocks() { : 'waits until node $1 has $2 more blocks'
  from=; for _ in $(seq $(($2 * ${seconds}))); do
    height=$(info $1 height) || { echo "node $1 doesn't answer"; return; }
    case $height in *[!0-9]*) echo "the height of node $1 is no number"; return;; esac
    [ $((height - \${from:=$height})) -ge $2 ] && return; sleep 1
  done; echo "node $1 is still at height $height"
}`.split("\n");
}
