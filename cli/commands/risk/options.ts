import type { Command } from 'commander';

import type { OutputFlags } from '../context.ts';
import { jsonOption, listFormatOption, type RunBody, type VerbPorts } from '../../verbs.ts';

const changes = [
  ['accept', 'hide risks from status and the dashboard'],
  ['unaccept', 'show accepted risks again'],
] as const;

/** Adds `risk`. */
export function addRiskVerbs(program: Command, { run, lazy }: VerbPorts): void {
  const group = program.command('risk').description('list and accept what a failure would cost');
  lazy.add(program, group, () => {
    addVerbs(group, run);
  });
}

function addVerbs(group: Command, run: RunBody): void {
  group
    .command('ls')
    .alias('list')
    .description('list all risks with their remedies, the accepted ones included')
    .addOption(jsonOption())
    .addOption(listFormatOption())
    .action(async (flags: OutputFlags) => {
      const { runRiskLs } = await import('./risks.ts');
      await run((context, signal) => runRiskLs(context, flags, signal));
    });
  for (const [verb, description] of changes)
    group
      .command(verb)
      .description(description)
      .argument('<risk...>', 'ids, or a kind for all its present risks')
      .action(async (IDs: string[]) => {
        const { runRiskChange } = await import('./risks.ts');
        await run((context, signal) => runRiskChange(context, { verb, IDs }, signal));
      });
}
