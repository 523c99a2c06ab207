import { Option } from 'commander';

import type { PsFlags } from './ps.ts';
import type { TopFlags } from './top.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

/** Adds `ps` and `top`, which show the tasks of the whole cluster. */
export function addTaskVerbs(program: CliCommand, run: RunBody): void {
  program
    .command('ps')
    .description('list the tasks that run or are starting, with their nodes')
    .option('-a, --all', 'also list the tasks that have ended, as --json does')
    .repeatableOption(
      '-f, --filter <key=value>',
      'filter by service, node, desired-state, name, id or label (repeatable)',
    )
    .option('-q, --quiet', 'print ids only')
    .option('--no-trunc', 'do not truncate ids, images and errors')
    .listOptions()
    .action(async (flags: PsFlags) => {
      const { runPs } = await import('./ps.ts');
      await run((context, signal) => runPs(context, flags, signal));
    });
  program
    .command('top')
    .description('show the live CPU and memory use of services and nodes')
    .argument('[service...]', 'names or ids (default: all)')
    .repeatableOption('--node <node>', 'count only the tasks on this node (repeatable)')
    .addOption(
      new Option('--sort <column>', 'order of the rows')
        .choices(['cpu', 'memory', 'name'])
        .default('cpu'),
    )
    .option('--no-stream', 'print one measurement and exit')
    .jsonOption('print one measurement as JSON and exit')
    .action(async (services: string[], flags: TopFlags) => {
      const { runTop } = await import('./top.ts');
      await run((context, signal) => runTop(context, { services, flags }, signal));
    });
}
