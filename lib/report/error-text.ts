import { CodedError, type ErrorFacets, errorText, quotedText } from "../core/errors.ts";
import { RefusedPlan } from "../plan/written.ts";
import { printable, printableOutput, printableSource } from "./printable.ts";

/**
 * Formats an error for the terminal: what happened, its code, where the user caused it and what to do. `debug`
 * adds its stack and those of its causes.
 */
export function renderError(thrown: unknown, options: { debug: boolean }): string {
  const lines = thrown instanceof CodedError ? codedLines(thrown) : internalLines(thrown, options.debug);
  if (options.debug) {
    for (let error = thrown; error instanceof Error; error = error.cause) {
      const stack = (error.stack ?? String(error)).split("\n").map((line) => printableOutput(line));
      lines.push(error === thrown ? "" : "caused by:", ...stack);
    }
  }
  return `${lines.join("\n")}\n`;
}

/**
 * Formats the places that an error of a run and its causes come from. It leaves out their messages, which the run has
 * shown with its secrets hidden.
 */
export function renderOrigin(thrown: unknown): string {
  const lines: string[] = [];
  for (let error = thrown; error instanceof Error; error = error.cause) {
    const { stack = "", message, name } = error;
    const frames = stack
      .replace(message, "")
      .split("\n")
      .filter((line) => /^\s+at /.test(line));
    const what = error instanceof CodedError ? error.code : name;
    lines.push(`${error === thrown ? "stack of the run's" : "caused by"} ${what}:`, ...frames);
  }
  return lines.map((line) => `${printableOutput(line)}\n`).join("");
}

/** Returns an error's message in one line, followed by the lines that it quotes. */
export function messageLines({
  message,
  quoted = [],
}: Pick<ErrorFacets, "quoted"> & { readonly message: string }): string[] {
  const end = quotedText(quoted);
  // Show the quoted lines only if the message ends with them, because an error may omit the message of its cause.
  const lines = message.endsWith(end) ? [message.slice(0, message.length - end.length), ...quoted] : [message];
  return lines.map((line) => printable(printableOutput(line)));
}

function codedLines(error: CodedError): string[] {
  const { code, at, excerpt, hint } = error;
  const [first, ...more] = error instanceof RefusedPlan ? refusalLines(error) : indented(messageLines(error));
  return [
    `error ${code}: ${first}`,
    ...more,
    ...(at === undefined ? [] : [`  at ${printable(at)}`]),
    ...(excerpt === undefined ? [] : excerpt.split("\n").map((line) => `    ${printableSource(line)}`)),
    ...(hint === undefined ? [] : [`  ${printable(hint)}`]),
    ...pageAdvice(error instanceof RefusedPlan ? error.message : (hint ?? "")),
  ];
}

/** Says how to read the page of the manual that a text names, if it names one. */
export function pageAdvice(text: string): string[] {
  const [, page] = / docs\/([\w/-]+)\.md/.exec(text) ?? [];
  return page === undefined ? [] : [`  \`nomos-run docs ${page}\` prints that page.`];
}

function indented([first = "", ...more]: readonly string[]): string[] {
  return [first, ...more.map((line) => `    ${line}`)];
}

/** Rebuilds the message from sanitised parts, so that user input can't add lines to it. */
function refusalLines({ what, problems }: RefusedPlan): string[] {
  return new RefusedPlan(printable(what), printable(problems)).message.split("\n");
}

function internalLines(thrown: unknown, debug: boolean): string[] {
  return [
    `error NR-CORE-INTERNAL: ${printable(errorText(thrown))}`,
    `  This is a bug in nomos-run. ${debug ? "Please report it." : "--debug shows where it comes from."}`,
  ];
}
