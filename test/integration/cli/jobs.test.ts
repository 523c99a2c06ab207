/** Shows what the real command sends and prints for jobs: `job ls`, `history` and `run`, and `service create` and `scale`. */
import { afterEach, beforeEach, expect, test } from 'vitest';

import { scheduledJobWarning } from '../../../common/pure/labels/label-warnings.ts';
import { serviceJson, taskJson } from '../../lib/cli/cli-objects.ts';
import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal } from './lib/run.ts';

let daemon: FakeDaemon;

const hoursFromNow = (hours: number) => new Date(Date.now() + hours * 3_600_000).toISOString();
const run = (Iteration: number, State: string, hours = 0) => ({
  Iteration,
  Trigger: 'schedule',
  State,
  StartedAt: hoursFromNow(hours),
  EndedAt: hoursFromNow(hours + 0.11),
});
const job = (...Runs: object[]) => ({ ID: 's1', Name: 'backup', Mode: 'replicated-job', Runs });
const Cron = { Schedule: '0 3 * * *', TimeZone: 'UTC', NextRunAt: hoursFromNow(5), SkippedRuns: 2 };
const Mode = { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 2 } };
const task = (Index: number, facts: Parameters<typeof taskJson>[0]) => ({
  ...taskJson(facts),
  JobIteration: { Index },
});

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  daemon
    .answer('GET /services/s1', { json: serviceJson({ id: 's1', name: 'backup', spec: { Mode } }) })
    .answer('GET /tasks', {
      json: [
        task(6, { id: 'first', slot: 0, state: 'complete' }),
        task(6, { id: 'second', slot: 1, state: 'complete' }),
        task(7, { id: 'third', slot: 0, state: 'complete' }),
        task(7, { id: 'fourth', slot: 1, state: 'failed', error: 'task: non-zero exit (3)' }),
      ],
    });
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

const shoal = (line: string) => runShoal(daemon.host, line.split(' '));
const cells = (table: string) =>
  table
    .trimEnd()
    .split('\n')
    .map((line) => line.trimEnd().split(/ {2,}/).join('|'));

test('ls shows schedules and last runs, and history each run with a task to look at', async () => {
  const backup = { ...job(run(6, 'complete', -27), run(7, 'failed', -3)), Cron };
  const prune = { ID: 's2', Name: 'a-prune', Mode: 'global-job', Cron, Runs: [] };
  daemon.answer('GET /shoal/jobs', { json: [backup, prune] });
  daemon.answer('GET /shoal/jobs/backup', { json: backup });
  expect(cells((await shoal('job ls')).out)).toEqual([
    'NAME|MODE|SCHEDULE|NEXT RUN|LAST RUN|STATE|SKIPPED',
    'a-prune|global job|0 3 * * * (UTC)|in 5 hours|never|2',
    'backup|replicated job|0 3 * * * (UTC)|in 5 hours|3 hours ago|failed|2',
  ]);
  expect(cells((await shoal('job history backup')).out)).toEqual([
    'TRIGGER|STATE|STARTED|DURATION|COMPLETED|TASK|ERROR',
    'schedule|failed|3 hours ago|6 minutes|1|fourth|task: non-zero exit (3)',
    'schedule|complete|27 hours ago|6 minutes|2|first',
  ]);
});

test('run waits for its own run, and fails with the error of the task', async () => {
  const states = ['active', 'failed'];
  daemon
    .answer('POST /shoal/jobs/backup/run', { status: 201, json: { ID: 's1', Iteration: 7 } })
    .answer('GET /shoal/jobs/s1', () => ({
      json: { ...job(run(7, states.shift() ?? ''), run(8, 'complete')), Cron },
    }));
  expect(await shoal('job run --replace backup')).toEqual({
    code: 1,
    out: 'backup: a run has started\n',
    err: [
      'task fourth: failed: task: non-zero exit (3)',
      'job progress: 1 out of 2 complete',
      'the run of job backup failed: task: non-zero exit (3)\n',
    ].join('\n'),
  });
  expect(daemon.seen('POST /shoal/jobs/backup/run')[0].query).toEqual({ replace: 'true' });
});

test('service create waits for a job to complete, but not for a schedule', async () => {
  daemon
    .answer('POST /services/create', { status: 201, json: { ID: 's1' } })
    .answer('GET /shoal/jobs/s1', { json: job(run(6, 'complete')) });
  const create = 'service create --mode replicated-job --replicas 2 batch:1';
  expect(await shoal(create)).toEqual({
    code: 0,
    out: 's1\n',
    err: 'job progress: 2 out of 2 complete\njob complete\n',
  });
  expect(daemon.seen('POST /services/create')[0].body).toMatchObject({
    Mode: { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 2 } },
  });
  daemon.answer('GET /shoal/jobs/s1', { json: { ...job(), Cron } });
  daemon.answer('POST /services/create', { json: { ID: 's1', Warnings: [scheduledJobWarning] } });
  expect(await shoal(create)).toEqual({ code: 0, out: 's1\n', err: '' });
});

test('service scale changes the completions of a job and keeps its concurrency', async () => {
  daemon.answer('POST /services/s1/update', { json: {} });
  expect((await shoal('service scale -d s1=9')).code).toBe(0);
  expect(daemon.seen('POST /services/s1/update')[0].body).toMatchObject({
    Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 9 } },
  });
  expect(await shoal('service create --max-concurrent 2 web:1')).toMatchObject({
    code: 2,
    err: expect.stringContaining('--max-concurrent can only be used with mode replicated-job'),
  });
});
