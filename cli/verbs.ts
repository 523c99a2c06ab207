import { type Command, Option } from 'commander';

import type { CommandContext } from './commands/context.ts';
import type { RemovalPath } from './commands/remove.ts';

/** The action of a command, which runs after its arguments are parsed. */
export type CommandBody = (context: CommandContext, signal: AbortSignal) => Promise<void>;

/** Runs a command's body against the daemon that the command line names. */
export type RunBody = (body: CommandBody) => Promise<void>;

/** The dependencies that are needed to register a group of commands. */
export interface VerbPorts {
  readonly run: RunBody;
  readonly lazy: LazyCommands;
}

/** Collects all values of a repeatable option. */
export function collect(value: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), value];
}

/** Creates an option whose value must be one of `choices`. */
export function choiceOption(
  flags: string,
  description: string,
  choices: readonly string[],
): Option {
  return new Option(flags, description).choices([...choices]);
}

/** The option of every command that prints JSON for programs. */
export function jsonOption(description = 'print JSON, as the API gives it'): Option {
  return new Option('--json', description);
}

/** The option of every command that asks before it destroys data; see `confirm`. */
export function yesOption(): Option {
  return new Option(
    '-y, --yes',
    'do not ask for confirmation; without a terminal, a question needs this',
  );
}

/** `--format` of a verb that lists. `program.ts` checks the template. */
export function listFormatOption(): Option {
  const description = 'print with a Go template, "table TEMPLATE" or "json"';
  return new Option('--format <template>', description).conflicts(['json', 'quiet']);
}

/** `--format` of a verb that inspects. */
export function inspectFormatOption(): Option {
  const description = 'print each with a Go template, or all on one line with "json"';
  return new Option('-f, --format <template>', description).conflicts(['json', 'pretty']);
}

/** Adds `rm` to the verbs of the objects at `path`. */
export function addRemoveVerb(group: Command, path: RemovalPath, run: RunBody): void {
  group
    .command('rm')
    .alias('remove')
    .description(`remove ${group.name()}s`)
    .argument(`<${group.name()}...>`, 'names or ids')
    .action(async (refs: string[]) => {
      const { runRemove } = await import('./commands/remove.ts');
      await run((context, signal) => runRemove(context, { path, refs }, signal));
    });
}

/**
 * Defers the creation of subcommands and options until their command is selected. Building the
 * whole tree takes longer than most commands take to run.
 */
export class LazyCommands {
  readonly #fills = new Map<Command, () => void>();
  readonly #hooked = new Set<Command>();

  /**
   * Registers `fill`, which adds the options and subcommands of `command`. It runs once, when
   * `parent` dispatches to `command`.
   */
  add(parent: Command, command: Command, fill: () => void): void {
    this.#fills.set(command, fill);
    if (this.#hooked.has(parent)) return;
    this.#hooked.add(parent);
    parent.hook('preSubcommand', (_, chosen) => {
      this.#fill(chosen);
    });
  }

  /** Builds the whole command tree, for help, completion and the reference pages. */
  fillAll(): void {
    // Commands that a `fill` registers are visited by this same loop.
    for (const command of this.#fills.keys()) this.#fill(command);
  }

  #fill(command: Command): void {
    const fill = this.#fills.get(command);
    this.#fills.delete(command);
    fill?.();
  }
}

export function restoreOption(): Option {
  return new Option(
    '--restore',
    'first restore the volumes that would start empty from their snapshots',
  );
}

export function noRestoreOption(): Option {
  return new Option('--no-restore', 'start such volumes empty, without looking for snapshots');
}

export function acceptOption(): Option {
  return new Option(
    '--accept <id>',
    'answer yes to the question with this id (repeatable)',
  ).argParser(collect);
}
