import type { ArgumentInfo, CommandInfo, OptionInfo } from '../../../render/command-info.ts';

/** One shell completion candidate for the word at the cursor. */
export interface Candidate {
  readonly value: string;
  readonly description: string;
}

/** An argument or option value with one of these placeholders is completed with names from the daemon. */
const nameKinds = ['service', 'node', 'network', 'secret', 'config'] as const;

/** The type of cluster object whose names complete the word at the cursor. */
export interface WantedNames {
  readonly kind: (typeof nameKinds)[number];
  /** Text to append directly after the name, such as `=`. */
  readonly suffix: string;
}

export interface Completion {
  readonly candidates: readonly Candidate[];
  readonly names: WantedNames | undefined;
  /** The value of `--host` on the command line being completed, if any. */
  readonly host: string | undefined;
}

/** The parser state of a command line at the cursor. */
interface Position {
  readonly command: CommandInfo;
  readonly argumentsGiven: readonly string[];
  /** The option whose value comes next. */
  readonly option: OptionInfo | undefined;
  /** True after `--`, or within the container's own arguments. */
  readonly isPastOptions: boolean;
  readonly host: string | undefined;
}

/**
 * Computes the completions for the last word of a command line.
 * @param words the arguments after the program name; the last one is at the cursor and may be
 *   empty.
 */
export function completeWords(tree: CommandInfo, words: readonly string[]): Completion {
  let position: Position = {
    command: tree,
    argumentsGiven: [],
    option: undefined,
    isPastOptions: false,
    host: undefined,
  };
  for (const word of words.slice(0, -1)) position = readWord(position, word);
  const partial = words.at(-1) ?? '';
  const { candidates, names } = completeLast(position, partial);
  const fitting = candidates.filter(({ value }) => value.startsWith(partial));
  return { candidates: fitting, names, host: position.host };
}

function readWord(position: Position, word: string): Position {
  const { command, option } = position;
  if (option !== undefined) {
    const host = option.long === '--host' ? word : position.host;
    return { ...position, option: undefined, host };
  }
  if (position.isPastOptions) {
    return { ...position, argumentsGiven: [...position.argumentsGiven, word] };
  }
  if (word === '--') return { ...position, isPastOptions: true };
  if (word.startsWith('-') && word !== '-') return readOption(position, word);
  const sub = command.commands.find((each) => each.name === word || each.aliases.includes(word));
  if (sub !== undefined) return { ...position, command: sub, argumentsGiven: [] };
  const argumentsGiven = [...position.argumentsGiven, word];
  return { ...position, argumentsGiven, isPastOptions: command.passesThrough };
}

function readOption(position: Position, word: string): Position {
  const equals = word.indexOf('=');
  if (word.startsWith('--') && equals !== -1) {
    const host = word.slice(0, equals) === '--host' ? word.slice(equals + 1) : position.host;
    return { ...position, host };
  }
  const option = position.command.options.find((each) => each.long === word || each.short === word);
  return option?.takesValue === true ? { ...position, option } : position;
}

type Last = Pick<Completion, 'candidates' | 'names'>;

const nothing: Last = { candidates: [], names: undefined };

function completeLast(position: Position, partial: string): Last {
  const { command, option, argumentsGiven } = position;
  if (option !== undefined) {
    const placeholder = /<(\w+)>/.exec(option.flags)?.[1] ?? '';
    return { candidates: choiceCandidates(option, ''), names: wantedNames(placeholder) };
  }
  if (!position.isPastOptions && partial.startsWith('-')) {
    return { candidates: optionCandidates(command, partial), names: undefined };
  }
  if (command.commands.length > 0) {
    return argumentsGiven.length > 0
      ? nothing
      : { ...nothing, candidates: commandCandidates(command) };
  }
  return completeArgument(command, argumentsGiven);
}

function commandCandidates(command: CommandInfo): readonly Candidate[] {
  return command.commands
    .filter((each) => !each.isHidden)
    .map(({ name, description }) => ({ value: name, description }));
}

function optionCandidates(command: CommandInfo, partial: string): readonly Candidate[] {
  const equals = partial.indexOf('=');
  if (equals !== -1) {
    const option = command.options.find((each) => each.long === partial.slice(0, equals));
    return option === undefined ? [] : choiceCandidates(option, partial.slice(0, equals + 1));
  }
  return command.options.map(({ long, description }) => ({ value: long, description }));
}

function choiceCandidates(option: OptionInfo, prefix: string): readonly Candidate[] {
  return option.choices.map((choice) => ({ value: prefix + choice, description: '' }));
}

function completeArgument(command: CommandInfo, given: readonly string[]): Last {
  const argument = argumentAt(command, given.length);
  if (argument === undefined) return nothing;
  const candidates = argument.choices.map((value) => ({ value, description: '' }));
  return { candidates, names: wantedNames(argument.name) };
}

function wantedNames(placeholder: string): WantedNames | undefined {
  const [first] = placeholder.split(/[|=]/);
  const kind = nameKinds.find((each) => each === first);
  return kind === undefined ? undefined : { kind, suffix: placeholder.includes('=') ? '=' : '' };
}

function argumentAt(command: CommandInfo, index: number): ArgumentInfo | undefined {
  const last = command.arguments.at(-1);
  return command.arguments[index] ?? (last?.isVariadic === true ? last : undefined);
}

/**
 * Only names without shell metacharacters are offered, because a completion becomes part of a
 * command line that the shell runs.
 */
const plainName = /^[\w.@:-]+$/;

/** Returns the names that are shell-safe and start with the word at the cursor. */
export function nameCandidates(
  names: readonly Candidate[],
  wanted: WantedNames,
  partial: string,
): readonly Candidate[] {
  return names
    .filter(({ value }) => plainName.test(value) && value.startsWith(partial))
    .map(({ value, description }) => ({ value: value + wanted.suffix, description }));
}

/**
 * Formats candidates for the completion scripts: one per line, with the description after a tab.
 */
export function candidateLines(candidates: readonly Candidate[]): string {
  return candidates
    .map(({ value, description }) => `${value}\t${description.replaceAll(/[\t\n]/g, ' ')}\n`)
    .join('');
}
