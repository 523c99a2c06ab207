import type { Command } from 'commander';

import type { ServicePsFlags } from '../service/ps.ts';
import type { TopFlags } from './top.ts';
import { choiceOption, collect, jsonOption, listFormatOption, type RunBody } from '../../verbs.ts';

/** Adds `ps` and `top`, which show the tasks of the whole cluster. */
export function addTaskVerbs(program: Command, run: RunBody): void {
  program
    .command('ps')
    .description('list the tasks of all services with their nodes')
    .option(
      '-f, --filter <key=value>',
      'filter by service, node, desired-state, name, id or label (repeatable)',
      collect,
    )
    .option('-q, --quiet', 'print ids only')
    .option('--no-trunc', 'do not truncate ids, images and errors')
    .addOption(jsonOption())
    .addOption(listFormatOption())
    .action(async (flags: ServicePsFlags) => {
      const { runPs } = await import('./ps.ts');
      await run((context, signal) => runPs(context, flags, signal));
    });
  program
    .command('top')
    .description('show the live CPU and memory use of services and nodes')
    .argument('[service...]', 'names or ids (default: all)')
    .option('--node <node>', 'count only the tasks on this node (repeatable)', collect)
    .addOption(
      choiceOption('--sort <column>', 'order of the rows', ['cpu', 'memory', 'name']).default(
        'cpu',
      ),
    )
    .option('--no-stream', 'print one measurement and exit')
    .addOption(jsonOption('print one measurement as JSON and exit'))
    .action(async (services: string[], flags: TopFlags) => {
      const { runTop } = await import('./top.ts');
      await run((context, signal) => runTop(context, { services, flags }, signal));
    });
}
