import type { TimelineFlags } from './explain.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

/** Adds `explain` and `timeline`. */
export function addExplainVerbs(program: CliCommand, run: RunBody): void {
  program
    .command('explain')
    .description("say why a service's tasks do not run; exits with 0 if it has converged")
    .argument('<service>', 'name or id')
    .jsonOption()
    .action(async (service: string, flags: { readonly json?: boolean }) => {
      const { runExplain } = await import('./explain.ts');
      await run((context, signal) => runExplain(context, { ...flags, service }, signal));
    });
  program
    .command('timeline')
    .description('show what changed, who asked for it and why')
    .argument('[service]', 'name or id, or a stack; the whole cluster by default')
    .option('--since <time>', 'from a time such as 2026-11-24T12:00:00Z, or for the last 42m')
    .option('--no-routine', 'hide restarts, autoscaling, and successful jobs and backups')
    .jsonOption()
    .action(async (service: string | undefined, flags: TimelineFlags) => {
      const { runTimeline } = await import('./explain.ts');
      await run((context, signal) => runTimeline(context, { ...flags, service }, signal));
    });
}
