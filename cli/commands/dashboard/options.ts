import type { CliCommand, RunBody } from '../../verbs.ts';
import type { DashboardFlags } from './platform/dashboard.ts';

export function addDashboardVerb(program: CliCommand, run: RunBody): void {
  program
    .command('dashboard')
    .description('open the dashboard in your browser through this context, until Ctrl-C')
    .fillLazily((dashboard) => {
      dashboard
        .option('--port <number>', 'listen on this port of 127.0.0.1; else on a free one')
        .option('--no-open', 'only print the link')
        .action(async (flags: DashboardFlags) => {
          const { runDashboard } = await import('./platform/dashboard.ts');
          await run((context, signal) => runDashboard(context, flags, signal));
        });
    });
}
