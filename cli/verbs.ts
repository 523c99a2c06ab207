import { Command, Option } from 'commander';

import type { CommandContext } from './commands/context.ts';
import type { RemovalPath } from './commands/remove.ts';

/** The action of a command, which runs after its arguments are parsed. */
export type CommandBody = (context: CommandContext, signal: AbortSignal) => Promise<void>;

/** Runs a command's body against the daemon that the command line names. */
export type RunBody = (body: CommandBody) => Promise<void>;

/** A command of Commander, with the options that many verbs share and with lazy subcommands. */
export class CliCommand extends Command {
  #pendingFill: ((command: CliCommand) => void) | undefined;

  override createCommand(name?: string): CliCommand {
    return new CliCommand(name);
  }

  /**
   * Defers `fill`, which adds options and subcommands, until the parent dispatches to this command.
   * Building the whole tree takes longer than most commands take to run.
   */
  fillLazily(fill: (command: CliCommand) => void): this {
    this.#pendingFill = fill;
    this.parent?.hook('preSubcommand', (_, chosen) => {
      if (chosen === this) this.#fill();
    });
    return this;
  }

  /** Builds the whole command tree, for help, completion and the reference pages. */
  fillAll(): void {
    this.#fill();
    for (const command of this.commands as CliCommand[]) command.fillAll();
  }

  #fill(): void {
    const fill = this.#pendingFill;
    this.#pendingFill = undefined;
    fill?.(this);
  }

  /** Adds a subcommand whose verbs `addVerbs` adds lazily. */
  group(name: string, description: string, addVerbs: (group: CliCommand) => void): CliCommand {
    return this.command(name).description(description).fillLazily(addVerbs);
  }

  listCommand(description: string): CliCommand {
    return this.command('ls').alias('list').description(description);
  }

  removeCommand(description: string): CliCommand {
    return this.command('rm').alias('remove').description(description);
  }

  /** Adds an option that collects all its values. */
  repeatableOption(flags: string, description: string): this {
    return this.option(flags, description, collect);
  }

  /** Adds an option whose value must be one of `choices`. */
  choiceOption(flags: string, description: string, choices: readonly string[]): this {
    return this.addOption(new Option(flags, description).choices(choices));
  }

  /** The option of every command that prints JSON for programs. */
  jsonOption(description = 'print JSON, as the API gives it'): this {
    return this.option('--json', description);
  }

  /** The option of every command that asks before it destroys data; see `confirm`. */
  yesOption(): this {
    return this.option(
      '-y, --yes',
      'do not ask for confirmation; without a terminal, a question needs this',
    );
  }

  acceptOption(): this {
    return this.repeatableOption(
      '--accept <id>',
      'answer yes to the question with this id (repeatable)',
    );
  }

  verboseOption(): this {
    return this.option('--verbose', 'print every step of the release, and where its time went');
  }

  restoreOptions(): this {
    return this.option(
      '--restore',
      'first restore the volumes that would start empty from their snapshots',
    ).option('--no-restore', 'start such volumes empty, without looking for snapshots');
  }

  /** `--format` of a verb that lists. `program.ts` checks the template. */
  listFormatOption(): this {
    const description = 'print with a Go template, "table TEMPLATE" or "json"';
    return this.addOption(
      new Option('--format <template>', description).conflicts(['json', 'quiet']),
    );
  }

  /** `--json` and `--format` of a verb that lists. */
  listOptions(): this {
    return this.jsonOption().listFormatOption();
  }

  /** The options of a verb that lists the tasks of something. */
  taskListOptions(): this {
    return this.repeatableOption('-f, --filter <key=value>', 'filter the list (repeatable)')
      .option('-q, --quiet', 'print ids only')
      .option('--no-trunc', 'do not truncate ids, images and errors')
      .listOptions();
  }

  /** `--json` and `--format` of a verb that inspects. */
  inspectOptions(jsonDescription?: string): this {
    const description = 'print each with a Go template, or all on one line with "json"';
    const format = new Option('-f, --format <template>', description).conflicts(['json', 'pretty']);
    return this.jsonOption(jsonDescription).addOption(format);
  }
}

/** Collects all values of a repeatable option. */
function collect(value: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), value];
}

/** The action of a verb that removes the objects at `path` that its arguments name. */
export function removeAction(path: RemovalPath, run: RunBody): (refs: string[]) => Promise<void> {
  return async (refs) => {
    const { runRemove } = await import('./commands/remove.ts');
    await run((context, signal) => runRemove(context, { path, refs }, signal));
  };
}

/** Adds `rm` to the verbs of the objects at `path`. */
export function addRemoveVerb(group: CliCommand, path: RemovalPath, run: RunBody): void {
  group
    .removeCommand(`remove ${group.name()}s`)
    .argument(`<${group.name()}...>`, 'names or ids')
    .action(removeAction(path, run));
}
