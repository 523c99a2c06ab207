import type { OutputFlags } from '../context.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

const changes = [
  ['accept', 'hide risks from status and the dashboard'],
  ['unaccept', 'show accepted risks again'],
] as const;

/** Adds `risk`. */
export function addRiskVerbs(program: CliCommand, run: RunBody): void {
  program.group('risk', 'list and accept what a failure would cost', (group) =>
    addVerbs(group, run),
  );
}

function addVerbs(group: CliCommand, run: RunBody): void {
  group
    .listCommand('list all risks with their remedies, the accepted ones included')
    .listOptions()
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
