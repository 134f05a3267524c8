import { must } from "../../core/errors.ts";
import { valueError } from "../../core/refusals.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import { type Command, type CommandDetail, loadCommand } from "../command.ts";
import { type Flag, flagsOf, spellings } from "../read-arguments.ts";

export const completionCommand: CommandDetail = {
  options: [],
  examples: [
    ["completion bash >> ~/.bashrc", "for bash; takes effect in the next shell"],
    ["completion zsh > ~/.zfunc/_nomos-run", "for zsh, if ~/.zfunc is in its fpath"],
    ["completion fish > ~/.config/fish/completions/nomos-run.fish", "for fish"],
  ],
  async run(args, { output }, commands) {
    const [written = ""] = args.positionals;
    const script = SHELLS.get(written);
    if (!script) {
      throw valueError(
        `there is no completion script for ${JSON.stringify(written)}`,
        nearestOrAll(written, [...SHELLS.keys()]),
      );
    }
    output.write(script(await Promise.all(commands.map(loadCommand))));
  },
};

const SHELLS = new Map(Object.entries({ bash, zsh, fish }));

/** Only file arguments are completed: the shell doesn't know the names of runs or tasks. */
function takesFiles({ parameters }: Command): boolean {
  return /file|folder|dir/.test(parameters);
}

/** Returns the command that applies when the first word doesn't name one. */
function defaultCommand(commands: readonly Command[]): Command {
  const run = commands.find(({ name }) => name === "run");
  return must(run, "the command run");
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

function bash(commands: readonly Command[]): string {
  const names = commands.map(({ name }) => name).join(" ");
  const words = (command: Command) => flagsOf(command).flatMap(spellings).join(" ");
  const cases = commands.map((command) => `    ${command.name}) flags='${words(command)}' ;;`);
  const withValue = commands.flatMap(flagsOf).filter(({ takes }) => takes !== undefined);
  return `# bash completion of nomos-run
_nomos_run() {
  local word=\${COMP_WORDS[COMP_CWORD]} before=\${COMP_WORDS[COMP_CWORD-1]} flags
  COMPREPLY=()
  case \${COMP_WORDS[1]} in
${cases.join("\n")}
    *) flags='${words(defaultCommand(commands))} --version' ;;
  esac
  if [[ $word == -* ]]; then
    COMPREPLY=($(compgen -W "$flags" -- "$word"))
    return
  fi
  case $before in
    ${[...new Set(withValue.flatMap(spellings))].join("|")}) compopt -o default; return ;;
  esac
  if ((COMP_CWORD == 1)); then
    COMPREPLY=($(compgen -W '${names}' -- "$word"))
  fi
  compopt -o filenames
  local IFS=$'\\n'
  COMPREPLY+=($(compgen -d -- "$word") $(compgen -f -X '!*.scenario.ts' -- "$word"))
}
complete -F _nomos_run nomos-run
`;
}

function zsh(commands: readonly Command[]): string {
  const described = (text: string) => text.replaceAll(/([\\[\]:])/g, "\\$1");
  const listed = commands.map(({ name, summary }) => `    ${quoted(`${name}:${described(summary)}`)}`);
  const flagSpecs = (flag: Flag) =>
    spellings(flag).map((word) => quoted(`*${word}[${described(flag.summary)}]${flag.takes ? ":value:_default" : ""}`));
  const specs = (command: Command) =>
    [...flagsOf(command).flatMap(flagSpecs), takesFiles(command) ? `'*:file:_files'` : `'*: :'`].join(" ");
  const cases = commands.map((command) => `    ${command.name}) _arguments ${specs(command)} ;;`);
  return `#compdef nomos-run
# zsh completion of nomos-run
_nomos_run() {
  local -a commands
  commands=(
${listed.join("\n")}
  )
  if ((CURRENT == 2)); then
    _describe command commands
    _files -g '*.scenario.ts'
    return
  fi
  shift words
  ((CURRENT--))
  case $words[1] in
${cases.join("\n")}
    *) _arguments ${specs(defaultCommand(commands))} ;;
  esac
}
if [ "$funcstack[1]" = "_nomos-run" ]; then _nomos_run "$@"; else compdef _nomos_run nomos-run; fi
`;
}

function fish(commands: readonly Command[]): string {
  const lines = commands.flatMap((command) => {
    const within = `complete -c nomos-run -n '__fish_seen_subcommand_from ${command.name}'`;
    const flagLine = ({ long, short, takes, summary }: Flag) =>
      `${within} -l ${long}${short ? ` -s ${short}` : ""}${takes ? " -r" : ""} -d ${quoted(summary)}`;
    return [
      `complete -c nomos-run -n __fish_use_subcommand -a ${quoted(command.name)} -d ${quoted(command.summary)}`,
      ...(takesFiles(command) ? [] : [`${within} -f`]),
      ...flagsOf(command).map(flagLine),
    ];
  });
  return `# fish completion of nomos-run\n${lines.join("\n")}\n`;
}
