import type { OutputFlags } from '../context.ts';
import type { JobRunFlags } from './jobs.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

/** Adds the verbs about jobs. `service create`, `service update` and `service rm` manage the jobs themselves. */
export function addJobVerbs(program: CliCommand, run: RunBody): void {
  program.group('job', 'list jobs, run them and show their runs', (job) => addVerbs(job, run));
}

function addVerbs(job: CliCommand, run: RunBody): void {
  job
    .listCommand('list jobs with their schedule and last run')
    .listOptions()
    .action(async (flags: OutputFlags) => {
      const { runJobLs } = await import('./jobs.ts');
      await run((context, signal) => runJobLs(context, flags, signal));
    });
  job
    .command('run')
    .description('run a job now, and wait until the run has ended')
    .argument('<service>', 'name or id of the job')
    .option('--replace', 'stop the runs that are still active')
    .option('-d, --detach', 'do not wait')
    .option('-q, --quiet', 'wait without showing progress')
    .jsonOption('print the verdict as a line of JSON')
    .action(async (ref: string, flags: JobRunFlags) => {
      const { runJobRun } = await import('./jobs.ts');
      await run((context, signal) => runJobRun(context, { ref, flags }, signal));
    });
  job
    .command('stop')
    .description('stop the active runs of a job or one-off; its schedule stays')
    .argument('<job>', 'name or id of the job or one-off')
    .action(async (ref: string) => {
      const { runJobStop } = await import('./jobs.ts');
      await run((context, signal) => runJobStop(context, ref, signal));
    });
  job
    .command('history')
    .description('list the last runs of a job, newest first')
    .argument('<service>', 'name or id of the job')
    .listOptions()
    .action(async (ref: string, flags: OutputFlags) => {
      const { runJobHistory } = await import('./jobs.ts');
      await run((context, signal) => runJobHistory(context, { ref, flags }, signal));
    });
}
