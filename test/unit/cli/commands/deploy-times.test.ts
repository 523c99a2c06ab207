// The last line of a deploy, on virtual time.
import { hash } from 'node:crypto';
import { describe, expect, test } from 'vitest';

import { CliError, DaemonError } from '../../../../cli/commands/context.ts';
import { runDeploy } from '../../../../cli/commands/stacks/deploy.ts';
import { awaitSchedule, followRelease } from '../../../../cli/commands/stacks/follow.ts';
import { withTimer } from '../../../../cli/commands/stacks/timed-deploy.ts';
import { StacksRig } from '../../../lib/stacks-rig.ts';

const { signal } = new AbortController();

/** Each poll takes a second, and gets the next of `statuses`. An answer to a question takes a minute. */
function scripted(statuses) {
  let nowMs = 0;
  return withTimer({
    api: {
      call: async () => ({ State: 'running', StartedAt: '', Services: [], ...statuses.shift() }),
    },
    clock: { nowMs: () => nowMs, sleep: async () => void (nowMs += 1000) },
    startedAtMs: -400,
    openScreen: () => undefined,
    out: () => undefined,
    err: () => undefined,
    readLine: async () => String((nowMs += 60_000)),
  });
}

const started = { stack: 'shop', number: 2 };
const ended = { State: 'succeeded', EndedAt: '2026-01-01T00:00:00Z' };

test("a release's time is split by what it does", async () => {
  const taking = { Checkpoint: { State: 'taking' } };
  const undoing = { State: 'rolling-back', Awaits: 'a job to exit' };
  const undone = { ...ended, State: 'rolled-back', Failure: { Cause: 'web failed', TaskIDs: [] } };
  const context = scripted([{ Awaits: 'a move' }, taking, taking, {}, {}, {}, undoing, undone]);
  await expect(followRelease(context, started, {}, signal)).rejects.toThrow('was rolled back');
  expect(context.timer.line()).toBe(
    'the deploy took 7.4 s: plan 0.4 s, waiting 1.0 s, checkpoint 2.0 s, start 3.0 s, rollback 1.0 s',
  );
});

test("neither a person's answer nor another release counts as the deploy's work", async () => {
  const context = scripted([{ Checkpoint: { State: 'taking' } }, {}, ended, {}, ended]);
  await awaitSchedule(context, { Stack: 'shop', AwaitedRelease: 1 }, signal);
  await context.readLine(signal);
  await context.clock.sleep();
  await followRelease(context, started, {}, signal);
  expect(context.timer.line()).toBe(
    'the deploy took 64.4 s: plan 1.4 s, questions 60.0 s, waiting 2.0 s, start 1.0 s',
  );
});

describe('a deploy to a cluster', () => {
  /** Each request takes 0.1 s. */
  async function deploy(rig, image, flags = {}, fails = (_path) => false) {
    const printed = { out: '', err: '' };
    const call = async ({ method, path, query, body }) => {
      rig.settle(100);
      if (fails(path)) throw new CliError('the connection was lost');
      const target = `${path}?${new URLSearchParams(query)}`;
      const options = { body: body && JSON.parse(JSON.stringify(body)) };
      const { status, json } = await rig.http.ask(method, target, options);
      if (status >= 400) throw new DaemonError(status, json.message);
      return json;
    };
    const context = {
      api: { call, stream: async () => [] },
      out: (text) => void (printed.out += text),
      err: (text) => void (printed.err += text),
      clock: {
        wallMs: () => 0,
        nowMs: () => rig.cluster.nowMs,
        sleep: async () => rig.settle(1000),
      },
      openScreen: () => undefined,
      sinks: { out: {}, err: {} },
      terminal: { isInteractive: () => false },
    };
    const host = {
      directory: '/shop',
      variable: () => undefined,
      isFile: (path) => path === '/shop/compose.yaml',
      read: () => Buffer.from(JSON.stringify({ services: { web: { image, restart: 'always' } } })),
    };
    const disk = {
      origin: () => undefined,
      realPath: (path) => path,
      umask: () => 0o022,
      sha256: (bytes) => hash('sha256', bytes),
    };
    const startMs = rig.cluster.nowMs;
    const error = await runDeploy(
      context,
      { flags: { verbose: true, ...flags }, host, disk, docker: {} },
      signal,
    ).then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    const last = /^the deploy took (\S+) s: (.*)\n$(?![^])/m.exec(printed.err);
    if (last) expect(Number(last[1])).toBeCloseTo((rig.cluster.nowMs - startMs) / 1000);
    return { ...printed, error, phases: last?.[2].match(/\w{2,}(?= \d)/g) };
  }

  test('ends standard error with its whole time, and standard output with the verdict', async () => {
    const { out, phases } = await deploy(new StacksRig(), 'shell:1');
    expect(out).toMatch(/release 1 of shop succeeded in \S+ s\n$/);
    expect(phases).toEqual(['plan', 'start', 'other']);
  });

  test('without --verbose prints the plan, each service once, and the verdict', async () => {
    const { out, err } = await deploy(new StacksRig(), 'shell:1', { verbose: false });
    expect(out).toMatch(/^\+ web .*\n\+ network .*\nrelease 1 of shop succeeded.*\n$/);
    expect(err).toBe('web: ready\n');
  });

  test('with --detach has no start, and with --json the same verdict', async () => {
    const { out, phases } = await deploy(new StacksRig(), 'shell:1', { detach: true, json: true });
    expect(JSON.parse(out)).toMatchObject({ Outcome: 'started' });
    expect(phases).toEqual(['plan']);
  });

  test('also ends so if its release fails, and keeps its exit code', async () => {
    const rig = new StacksRig();
    await deploy(rig, 'shell:1');
    const Descriptor = { digest: `sha256:${hash('sha256', 'hang')}` };
    rig.http.engine.json('/distribution/shell:hang/json', { Descriptor, Platforms: [] });
    const { error, phases } = await deploy(rig, 'shell:hang', { timeout: '5s' });
    expect(error).toMatchObject({ exitCode: 3 });
    expect(phases).toEqual(expect.arrayContaining(['plan', 'start']));
  });

  test('has no such line for a plan, without a change, or without a verdict', async () => {
    const rig = new StacksRig();
    expect(await deploy(rig, 'shell:1', { plan: true })).toMatchObject({
      error: undefined,
      err: '',
    });
    const lost = await deploy(rig, 'shell:1', {}, (path) => path.endsWith('/releases/1'));
    expect(lost).toMatchObject({ error: expect.any(CliError), phases: undefined });
    rig.settle(60_000);
    const again = await deploy(rig, 'shell:1');
    expect(again).toMatchObject({ out: expect.stringContaining('shop is up to date'), err: '' });
  });
});
