import { Option } from 'commander';

import { notifierEvents, notifierTypes } from '../../../proto/http/notifiers.ts';
import type { OutputFlags } from '../context.ts';
import type { NotifyFlags, UpdateFlags } from './notifiers.ts';
import { type CliCommand, removeAction, type RunBody } from '../../verbs.ts';

/** Adds `notify`. */
export function addNotifyVerbs(program: CliCommand, run: RunBody): void {
  program.group('notify', 'send problems and releases by webhook or e-mail', (group) =>
    addVerbs(group, run),
  );
}

function withSettings(command: CliCommand): CliCommand {
  return command
    .option('--url-file <file>', 'read the URL from a file, or from standard input for -')
    .option('--from <address>', 'sender, for the type email')
    .repeatableOption('--to <address>', 'recipient, for the type email')
    .option('--hold <duration>', 'how long a problem must last, or stay away; 1m by default')
    .repeatableOption('--events <kinds>', `send only these: ${notifierEvents.join(', ')}, or all`)
    .repeatableOption(
      '--stack <name>',
      'send only the events of this stack, or of a prefix like pr-*',
    );
}

function addVerbs(group: CliCommand, run: RunBody): void {
  const add = group
    .command('add')
    .description('add a webhook, a mail server, or a heartbeat URL that is called every minute')
    .argument('<name>', 'name of the notifier')
    .argument('[url]', 'without it and --url-file, a prompt asks for the URL')
    .addOption(
      new Option('--type <type>', 'what the URL expects').choices(notifierTypes).default('json'),
    );
  withSettings(add).action(async (name: string, url: string | undefined, flags: NotifyFlags) => {
    const { runNotifyAdd } = await import('./notifiers.ts');
    await run((context, signal) => runNotifyAdd(context, { name, url, flags }, signal));
  });
  const update = group
    .command('update')
    .description('change a notifier; each flag replaces its whole setting, and the others stay')
    .argument('<name>', 'name of the notifier')
    .argument('[url]', 'a new URL');
  withSettings(update)
    .addOption(new Option('--all-stacks', 'lift the limit to stacks').conflicts('stack'))
    .action(async (name: string, url: string | undefined, flags: UpdateFlags) => {
      const { runNotifyUpdate } = await import('./notifiers.ts');
      await run((context, signal) => runNotifyUpdate(context, { name, url, flags }, signal));
    });
  group
    .listCommand('list notifiers, with only the scheme and host of their URLs')
    .listOptions()
    .action(async (flags: OutputFlags) => {
      const { runNotifyLs } = await import('./notifiers.ts');
      await run((context, signal) => runNotifyLs(context, flags, signal));
    });
  group
    .removeCommand('remove notifiers, with the messages that wait for them')
    .argument('<notifier...>', 'names')
    .action(removeAction('/shoal/notifiers', run));
  group
    .command('test')
    .description('have the leader send a test message, and wait for the result')
    .argument('<notifier>', 'name')
    .action(async (name: string) => {
      const { runNotifyTest } = await import('./notifiers.ts');
      await run((context, signal) => runNotifyTest(context, name, signal));
    });
}
