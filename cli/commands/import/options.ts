import type { ImportFlags } from './import-swarm.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

/** Adds `import`. */
export function addImportVerbs(program: CliCommand, run: RunBody): void {
  program.group('import', 'take over from another orchestrator', (group) => {
    group
      .command('swarm')
      .description('move stacks with their data from the Docker swarm that "docker" talks to')
      .argument(
        '[name...]',
        'stacks, or services outside stacks, that move together (default: all, one at a time)',
      )
      .option('--plan', 'only list what would happen, and what cannot be carried over')
      .option('--hand-back', 'return the stacks to the swarm')
      .option('--timeout <duration>', 'hand a stack back if it is not up in this time (default 5m)')
      .yesOption()
      .action(async (names: string[], flags: ImportFlags) => {
        const { runImportSwarm } = await import('./import-swarm.ts');
        const { dockerHost } = await import('../../platform/docker-host.ts');
        await run((context, signal) =>
          runImportSwarm(context, { names, flags, docker: dockerHost() }, signal),
        );
      });
  });
}
