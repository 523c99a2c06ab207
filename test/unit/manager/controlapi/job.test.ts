// Shows what the API stores for jobs, which cron labels it refuses, and when it starts a run on request.
import { beforeEach, describe, expect, test } from 'vitest';
import { JobRunState, JobTrigger } from '../../../../proto/gen/objects.ts';
import { newServiceSpec, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import { context, ControlRig } from '../../../lib/manager/control-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';

let rig: ControlRig;

beforeEach(() => {
  rig = new ControlRig();
});

function spec(options: Readonly<Record<string, string>> = {}): ServiceSpec {
  const words = { mode: 'replicated-job', image: 'batch:1', ...options };
  return newServiceSpec({ name: 'batch', ...parseServiceSpec(new Map(Object.entries(words))) });
}

async function update(next: ServiceSpec, rollback = false): Promise<void> {
  const { meta } = await rig.api.getService(context, 'batch');
  await rig.api.updateService(context, 'batch', meta.version, next, { rollback });
}

async function runs(): Promise<readonly object[] | undefined> {
  return (await rig.api.getService(context, 'batch')).job?.runs;
}

describe('cron labels', () => {
  test.each([
    [{ schedule: 'nightly' }, 'schedule="nightly" must be five fields'],
    [{ schedule: ' ' }, 'schedule=" " must be five fields'],
    [{ schedule: '0 0 3 * * *' }, 'schedule="0 0 3 * * *" must be five fields'],
    [{ schedule: '@reboot' }, 'schedule="@reboot" must be five fields'],
    [
      { schedule: '61 * * * *' },
      'schedule="61 * * * *" cannot be parsed: Invalid value for minute',
    ],
    [{ schedule: '0 0 31 2 *' }, 'schedule="0 0 31 2 *" never fires'],
    [{ schedule: `${'1,'.repeat(300)}1 * * * *` }, '," must be at most 500 characters'],
    [{ schedule: '@daily', timezone: 'Mars/Olympus' }, 'timezone="Mars/Olympus" is not a known'],
    [{ schedule: '@daily', timezone: 'BST' }, 'is an ambiguous abbreviation, read as Asia/Dhaka'],
    [{ schedule: '@daily', timezone: 'est' }, 'timezone="est" is an ambiguous abbreviation'],
    [{ schedule: '@daily', overlap: 'queue' }, 'overlap="queue" must be skip, replace or allow'],
    [{ timezone: 'UTC' }, 'timezone="UTC" needs the label shoal.cron.schedule'],
    [{ schedule: '@daily', mode: 'replicated' }, 'label shoal.cron.schedule="@daily" needs a job'],
  ])('%j is refused at create and update', async (options, text) => {
    const refusal = { code: 'invalidSpec', message: expect.stringContaining(text) as string };
    await expect(rig.create(spec(options))).rejects.toMatchObject(refusal);
    await rig.create(spec('mode' in options ? { mode: options.mode } : {}));
    await expect(update(spec(options))).rejects.toMatchObject(refusal);
  });

  test('spaces, line ends and case do not matter', async () => {
    const labels = {
      schedule: ' 0  3\t* * mon-FRI\r\n',
      timezone: ' Asia/Tokyo ',
      overlap: 'Allow ',
    };
    await rig.create(spec(labels));
    expect(await rig.api.getService(context, 'batch')).toMatchObject({
      cron: { pattern: '0 3 * * mon-FRI', timeZone: 'Asia/Tokyo', overlap: 'allow' },
      job: { runs: [] },
    });
  });

  test.each([
    ['BST', 'read as Asia/Dhaka'],
    ['Etc/GMT+2', 'means UTC-2'],
  ])('the stored time zone %s keeps its meaning, with a warning', async (timezone, text) => {
    rig.proposer.fixture.service('batch', { spec: spec({ schedule: '@daily', timezone }) });
    const { meta } = await rig.api.getService(context, 'batch');
    const next = spec({ schedule: '@weekly', timezone });
    expect(await rig.api.updateService(context, 'batch', meta.version, next)).toMatchObject({
      warnings: [expect.stringContaining(text)],
    });
    expect((await rig.api.getService(context, 'batch')).cron?.timeZone).toBe(timezone);
  });

  test('a service that got one from an older release can still be updated', async () => {
    const old = spec({ mode: 'replicated', schedule: 'sometimes' });
    rig.proposer.fixture.service('old', { spec: old });
    const { meta } = await rig.api.getService(context, 'old');
    await rig.api.updateService(context, 'old', meta.version, old);
    expect((await rig.api.getService(context, 'old')).meta.version).toBeGreaterThan(meta.version);
  });
});

test('an update and a rollback each start a run, and report no rolling update', async () => {
  await rig.create(spec());
  await update(spec({ image: 'batch:2' }));
  await update(spec(), true);
  const { lifecycle, job } = await rig.api.getService(context, 'batch');
  expect(lifecycle).toBeUndefined();
  expect(job?.runs.map(({ state }) => state)).toEqual([
    JobRunState.runReplaced,
    JobRunState.runReplaced,
    JobRunState.runActive,
  ]);
});

describe('a run on request', () => {
  const run = (replace = false) => rig.api.runJob(context, 'batch', { replace });

  test('leaves the version alone, so that it cannot make a deploy fail', async () => {
    await rig.create(spec({ schedule: '@daily' }));
    const { meta } = await rig.api.getService(context, 'batch');
    expect(await run()).toEqual({ id: meta.id, iteration: 0 });
    await rig.api.updateService(context, 'batch', meta.version, spec({ schedule: '@hourly' }));
    expect(await runs()).toMatchObject([
      { trigger: JobTrigger.byUser, state: JobRunState.runActive },
    ]);
  });

  test('is refused while a run is active, unless it replaces that', async () => {
    await rig.create(spec());
    await expect(run()).rejects.toThrow('a run of job batch is still active');
    await run(true);
    expect(await runs()).toMatchObject([
      { state: JobRunState.runReplaced },
      { state: JobRunState.runActive },
    ]);
  });

  test('overlaps with up to 19 others where the label allows it', async () => {
    await rig.create(spec({ schedule: '@daily', overlap: 'allow' }));
    for (let count = 0; count < 20; count += 1) await run();
    await expect(run()).rejects.toMatchObject({ code: 'conflict' });
    expect(await runs()).toHaveLength(20);
  });

  test('is refused for a service that is not a job', async () => {
    await rig.create(spec({ mode: 'global' }));
    await expect(run()).rejects.toThrow('service batch is not a job');
  });
});
