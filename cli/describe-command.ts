import type { Argument, Command, Option } from 'commander';

import type { ArgumentInfo, CommandInfo, OptionInfo } from './render/command-info.ts';

/**
 * Converts a Commander command tree to plain data, so that completion and the reference pages do
 * not depend on Commander.
 */
export function describeCommand(command: Command): CommandInfo {
  const help = command.createHelp();
  const visible = new Set(help.visibleCommands(command));
  return {
    name: command.name(),
    aliases: command.aliases(),
    description: command.description(),
    isHidden: false,
    options: help.visibleOptions(command).map(readOption),
    arguments: command.registeredArguments.map(readArgument),
    commands: command.commands.map((each) => ({
      ...describeCommand(each),
      isHidden: !visible.has(each),
    })),
    passesThrough: command.registeredArguments.at(-1)?.name() === 'command',
  };
}

function readOption(option: Option): OptionInfo {
  const value: unknown = option.defaultValue;
  return {
    flags: option.flags,
    short: option.short ?? '',
    long: option.long ?? '',
    description: option.description,
    takesValue: option.required || option.optional,
    choices: option.argChoices ?? [],
    defaultText: typeof value === 'string' ? value : '',
    variable: option.envVar ?? '',
  };
}

function readArgument(argument: Argument): ArgumentInfo {
  return {
    name: argument.name(),
    description: argument.description,
    isRequired: argument.required,
    isVariadic: argument.variadic,
    choices: argument.argChoices ?? [],
  };
}
