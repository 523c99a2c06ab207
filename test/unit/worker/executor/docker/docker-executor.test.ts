import { describe, expect, it, vi } from 'vitest';
import { limits } from '../../../../../common/pure/limits.ts';
import { ShoalError } from '../../../../../common/pure/errors.ts';
import { newTaskAddress } from '../../../../../proto/gen/objects.ts';
import { newHealthConfig, newPortConfig, PublishMode } from '../../../../../proto/gen/specs.ts';
import { drive } from '../../../../lib/drive.ts';
import {
  assignmentOf,
  type ExecutorWorld,
  failureOf,
  follow,
  ingress,
  makeWorld,
  onIngress,
  signal,
  silent,
} from '../../../../lib/worker/executor-world.ts';
import { engineFailure } from '../../../../lib/fakes/engine/failure.ts';
import { fakeWebImage, webImage } from '../../../../lib/fakes/engine/web-image.ts';
import { engineBackoffMsMax } from '../../../../../worker/executor/docker/engine-watch.ts';
import { enginePullSilenceMs } from '../../../../../common/platform/engine/limits.ts';
import { deadlines } from '../../../../../worker/deadlines.ts';
import { readImage } from '../../../../../common/platform/engine/decode.ts';

// Tests the executor over the fake engine: the engine calls of each operation, the failures that it
// survives, and its error messages.

describe('running a task', () => {
  it('goes from nothing to running, stopped and removed', async () => {
    const { executor, engine, run, launch } = makeWorld();
    const task = onIngress('t1', '10.0.0.7');
    expect(await run(executor.inspect('t1', signal))).toBeUndefined();
    await run(executor.prepare(task, silent, signal));
    expect(await run(executor.inspect('t1', signal))).toMatchObject({
      taskId: 't1',
      state: 'created',
    });
    await launch(task);
    const running = await run(executor.inspect('t1', signal));
    expect(running).toMatchObject({ state: 'running', health: 'none', exitCode: 0, error: '' });
    expect(running?.pid).toBeGreaterThan(0);
    expect(running?.startedAtMs).toBeGreaterThan(0);
    expect(engine.containers()[0]?.name).toBe('web.1.t1');
    expect(await run(executor.addresses('t1', signal))).toEqual([
      newTaskAddress({ networkId: ingress.id, address: '10.0.0.7/24' }),
    ]);
    await run(executor.stop('t1', 10_000, signal));
    expect(await run(executor.inspect('t1', signal))).toMatchObject({
      state: 'exited',
      exitCode: 0,
    });
    await run(executor.remove('t1', signal));
    expect(await run(executor.inspect('t1', signal))).toBeUndefined();
    expect(engine.containers()).toEqual([]);
  });

  it.each([
    ['traefik', { Labels: { 'traefik.enable': 'false', 'traefik.http.routers.a.rule': 'x' } }],
    ['nginx-proxy', { Env: ['VIRTUAL_HOST=a.test'] }],
  ])('refuses an image that configures %s where that is barred', async (kind, Config) => {
    const { executor, engine, run } = makeWorld();
    engine.inspectImage = () => Promise.resolve(readImage({ Config }, '1.41'));
    const prepare = (barred) =>
      run(executor.prepare({ ...assignmentOf('t1'), barredProxies: [barred] }, silent, signal));
    await expect(prepare(kind)).rejects.toThrow(`the grant proxy:${kind}`);
    expect(engine.containers()).toEqual([]);
    await prepare('caddy');
    expect(engine.containers()).toHaveLength(1);
  });

  it('costs one create and one start, one look at the image and one network, however many start', async () => {
    const { executor, engine, run } = makeWorld();
    const events = follow(executor);
    const tasks = Array.from({ length: 20 }, (_, index) =>
      onIngress(`t${index}`, `10.0.0.${index + 2}`),
    );
    await run(
      Promise.all(
        tasks.map(async (task) => {
          await executor.inspect(task.taskId, signal);
          await executor.prepare(task, silent, signal);
          await executor.start(task, signal);
        }),
      ),
    );
    expect(engine.containers().every((container) => container.status === 'running')).toBe(true);
    expect(engine.callCount('create')).toBe(20);
    expect(engine.callCount('start')).toBe(20);
    expect(engine.callCount('inspectImage')).toBe(1);
    expect(engine.callCount('createNetwork')).toBe(1);
    expect(engine.callCount('connect')).toBe(0);
    await run(events.stop());
  });

  it('asks nothing while nothing changes, once events are followed', async () => {
    const { executor, engine, clock, run, launch } = makeWorld();
    const events = follow(executor);
    await clock.settle();
    await launch(assignmentOf('t1'));
    await run(executor.inspect('t1', signal));
    await clock.settle();
    const inspects = engine.callCount('inspect');
    const lists = engine.callCount('list');
    for (let turn = 0; turn < 10; turn += 1) await run(executor.inspect('t1', signal));
    expect(await run(executor.inspect('unknown', signal))).toBeUndefined();
    expect(engine.callCount('inspect') - inspects).toBeLessThanOrEqual(1);
    expect(engine.callCount('list')).toBe(lists);
    engine.exitContainer('web.1.t1', 9);
    await clock.settle();
    expect(await run(executor.inspect('t1', signal))).toMatchObject({
      state: 'exited',
      exitCode: 9,
    });
    await events.stop();
  });

  it('does each call again without harm, with and without events', async () => {
    const { executor, engine, clock, run, launch } = makeWorld();
    const task = assignmentOf('t1');
    await launch(task);
    await launch(task);
    const events = follow(executor);
    await clock.settle();
    await launch(task);
    expect(engine.containers()).toHaveLength(1);
    for (let turn = 0; turn < 2; turn += 1) await run(executor.stop('t1', 0, signal));
    for (let turn = 0; turn < 2; turn += 1) await run(executor.remove('t1', signal));
    await run(executor.stop('t1', 0, signal));
    await events.stop();
  });

  it('takes a container whose creation was answered into the void for its own', async () => {
    const { executor, engine, run } = makeWorld();
    const task = assignmentOf('t1');
    engine.setFaults({ lostAnswers: 1 });
    expect(await run(failureOf(executor.prepare(task, silent, signal)))).toMatchObject({
      code: 'engineUnavailable',
    });
    engine.setFaults({ lostAnswers: 0.5 });
    for (let turn = 0; turn < 100; turn += 1) {
      const failure = await run(failureOf(executor.prepare(task, silent, signal)));
      if (failure.code === 'none') break;
      expect(failure.code).toBe('engineUnavailable');
    }
    engine.setFaults({ lostAnswers: 0 });
    await run(executor.start(task, signal));
    expect(engine.containers()).toMatchObject([{ name: 'web.1.t1', status: 'running' }]);
  });

  it('refuses a name that another container has, in the engine`s words', async () => {
    const { executor, engine, run } = makeWorld();
    await run(engine.createContainer('web.1.t1', { Image: webImage }, signal));
    const failure = await run(failureOf(executor.prepare(assignmentOf('t1'), silent, signal)));
    expect(failure.code).toBe('engineRefused');
    expect(failure.message).toContain('The container name "/web.1.t1" is already in use');
  });

  it('reports host ports as they were bound', async () => {
    const { executor, run, launch } = makeWorld();
    const port = newPortConfig({ targetPort: 80, publishMode: PublishMode.host });
    await launch(assignmentOf('t1', {}, { hostPorts: [port] }));
    const view = await run(executor.inspect('t1', signal));
    expect(view?.ports).toEqual([{ ...port, publishedPort: 49_153 }]);
  });

  it('gives an exit that the engine forced for memory a reason', async () => {
    const { executor, engine, run, launch } = makeWorld();
    await launch(assignmentOf('t1'));
    engine.exitContainer('web.1.t1', 137, true);
    expect(await run(executor.inspect('t1', signal))).toMatchObject({
      exitCode: 137,
      exitCause: 'the container ran out of memory',
    });
  });

  it.each([
    [404, 'network shoal_ingress not found'],
    [404, 'failed to set up container networking: network 4f2a not found'],
    [
      500,
      'failed to set up container networking: could not find a network matching network mode a: network a not found (try again)',
    ],
  ])('starts again after %i %s', async (statusCode, message) => {
    const { engine, launch } = makeWorld();
    vi.spyOn(engine, 'startContainer').mockRejectedValueOnce(engineFailure(statusCode, message));
    await launch(onIngress('t1', '10.0.0.7'));
    expect(engine.containers()).toMatchObject([{ status: 'running' }]);
  });
});

describe('a container that exited', () => {
  async function exited(): Promise<ExecutorWorld & { endedWithEngine(): Promise<boolean> }> {
    const world = makeWorld();
    await world.launch(assignmentOf('t1'));
    world.engine.exitContainer('web.1.t1', 0);
    const view = await world.run(world.executor.inspect('t1', signal));
    if (view === undefined) throw new Error('there is no container');
    await world.clock.advance(1000);
    // Ask through a new executor, as a daemon does after a reboot.
    const endedWithEngine = (): Promise<boolean> =>
      world.run(world.makeExecutor().endedWithEngine(view, signal));
    return { ...world, endedWithEngine };
  }

  it('ended with the engine if that has started since, unless it has live-restore', async () => {
    const world = await exited();
    expect(await world.endedWithEngine()).toBe(false);
    world.engine.stop();
    world.engine.start();
    expect(await world.endedWithEngine()).toBe(true);
    const info = await world.run(world.engine.info(signal));
    vi.spyOn(world.engine, 'info').mockResolvedValue({ ...info, LiveRestoreEnabled: true });
    expect(await world.endedWithEngine()).toBe(false);
  });

  it('did not end with an engine whose start is in the future of a clock that was set back', async () => {
    const world = await exited();
    world.engine.start();
    vi.spyOn(world.clock, 'wallMs').mockReturnValue(world.clock.wallMs() - 500);
    expect(await world.endedWithEngine()).toBe(false);
  });

  it('ended with an engine that has closed its socket, and is not judged by one that hangs', async () => {
    const world = await exited();
    world.engine.hang();
    expect(await failureOf(world.endedWithEngine())).toMatchObject({ code: 'engineUnavailable' });
    const closed = new ShoalError('engineUnavailable', 'closed', { fields: { isAbsent: true } });
    vi.spyOn(world.engine, 'ping').mockRejectedValue(closed);
    expect(await world.endedWithEngine()).toBe(true);
  });
});

describe('an image that the engine has', () => {
  const digest = `sha256:${'a'.repeat(64)}`;

  function worldWith(
    reference: string,
    repository?: string,
    pullMs = 0,
  ): ExecutorWorld & { pull(): Promise<void> } {
    const world = makeWorld();
    const repoDigests = repository === undefined ? [] : [`${repository}@${digest}`];
    world.engine.addImage({ ...fakeWebImage(), reference, repoDigests, pullMs });
    const task = assignmentOf('t1', { image: reference });
    return { ...world, pull: () => world.run(world.executor.pull(task, silent, signal)) };
  }

  it.each([
    ['reg:5000/app:latest', 'reg:5000/app', 2],
    ['docker.io/library/app', 'app', 2],
    ['app:latest', undefined, 0],
    ['app:latest', 'nginx', 0],
    [`app@${digest}`, 'app', 0],
  ])(
    'as %s from %s is pulled %i times for two tasks in a row',
    async (image, repository, pulls) => {
      const world = worldWith(image, repository);
      const pullImage = vi.spyOn(world.engine, 'pullImage');
      await world.pull();
      await world.pull();
      expect(pullImage).toHaveBeenCalledTimes(pulls);
    },
  );

  it('waits for a long download of its tag', async () => {
    const world = worldWith('app:1', 'app', 2 * deadlines.tagRefreshMs);
    const beganMs = world.clock.nowMs();
    await world.pull();
    expect(world.clock.nowMs() - beganMs).toBeGreaterThanOrEqual(2 * deadlines.tagRefreshMs);
  });

  it('is used when its registry refuses', async () => {
    const world = worldWith('app:1', 'app');
    world.engine.failPulls({ statusCode: 500, message: 'unauthorized' });
    await expect(world.pull()).resolves.toBeUndefined();
  });

  it('is used when its registry is silent, and the next task does not wait', async () => {
    const world = worldWith('app:1', 'app');
    vi.spyOn(world.engine, 'pullImage').mockImplementation(async function* (_image, _auth, inner) {
      await world.clock.sleep(enginePullSilenceMs, inner);
      yield { status: 'late', id: '', current: 0, total: 0 };
    });
    const beganMs = world.clock.nowMs();
    await world.pull();
    await world.pull();
    expect(world.clock.nowMs() - beganMs).toBeLessThan(2 * deadlines.tagRefreshMs);
  });
});

describe('images', () => {
  it('are pulled once for all who wait, and only when missing', async () => {
    const { executor, engine, clock, run } = makeWorld();
    engine.addImage({ reference: 'slow:1', isLocal: false, pullMs: 5000 });
    const words: string[] = [];
    const tasks = ['t1', 't2', 't3'].map((taskId) => assignmentOf(taskId, { image: 'slow:1' }));
    await run(
      Promise.all(
        tasks.map((task) => executor.prepare(task, (message) => words.push(message), signal)),
      ),
    );
    expect(engine.callCount('pull')).toBe(2); // Begin and end of one pull.
    expect(clock.nowMs()).toBe(5000);
    expect(words[0]).toBe('pulling image slow:1');
    await run(executor.prepare(assignmentOf('t4', { image: 'slow:1' }), silent, signal));
    expect(engine.callCount('pull')).toBe(2);
  });

  it('are not pulled for a task from the journal, which lacks its credentials', async () => {
    const { executor, engine, run } = makeWorld();
    engine.addImage({ reference: 'own:1', isLocal: false });
    const adopted = assignmentOf('t1', { image: 'own:1' }, { incomplete: true });
    expect(await run(failureOf(executor.prepare(adopted, silent, signal)))).toMatchObject({
      code: 'unavailable',
    });
    expect(engine.callCount('pull')).toBe(0);
    await run(executor.prepare(assignmentOf('t2', {}, { incomplete: true }), silent, signal));
    await run(executor.prepare({ ...adopted, incomplete: false }, silent, signal));
    expect(engine.containers()).toHaveLength(2);
  });

  it('that cannot be had are named together with what the registry said', async () => {
    const { executor, run } = makeWorld();
    const task = assignmentOf('t1', { image: 'none/such:1' });
    expect(await run(failureOf(executor.prepare(task, silent, signal)))).toEqual({
      code: 'notFound',
      message:
        "No such image: none/such:1: no such repository, or no access to it: pull access denied for none/such, repository does not exist or may require 'docker login': denied: requested access to the resource is denied",
    });
  });

  it('for another machine are named when their program fails', async () => {
    const { executor, engine, clock, run, launch } = makeWorld();
    await run(executor.describe(signal));
    for (const [reference, exitCode] of [
      ['arm:1', 1],
      ['emulated:1', 0],
    ] as const)
      engine.addImage({ reference, architecture: 'arm64', program: { exitAfterMs: 1, exitCode } });
    engine.addImage({ reference: 'own:1', program: { exitAfterMs: 1, exitCode: 1 } });
    const errors: string[] = [];
    for (const image of ['arm:1', 'emulated:1', 'own:1']) {
      await launch(assignmentOf(image.replace(':', ''), { image }));
      await clock.advance(10);
      errors.push((await run(executor.inspect(image.replace(':', ''), signal)))?.exitCause);
    }
    expect(errors).toEqual([
      'the image was built for arm64, this node is amd64',
      undefined,
      undefined,
    ]);
  });

  it("are not runnable if the runtime's error ends the log of a short run", async () => {
    const { executor, engine, clock, run, launch } = makeWorld();
    const error = 'exec /start.sh: no such file or directory';
    const programs = [
      { lines: [error], exitAfterMs: 1, exitCode: 255 },
      { lines: ['PHP Fatal error: connection refused'], exitAfterMs: 1, exitCode: 255 },
      { lines: [error], exitAfterMs: 5000, exitCode: 1 },
    ];
    const found = [];
    for (const [at, program] of programs.entries()) {
      engine.addImage({ reference: `app:${at}`, program });
      await launch(assignmentOf(`task${at}`, { image: `app:${at}` }));
      await clock.advance(5010);
      found.push((await run(executor.inspect(`task${at}`, signal)))?.isNotRunnable);
    }
    expect(found).toEqual([true, undefined, undefined]);
  });

  it('tell how far their pull is to all who wait, also to those who come later, and rarely', async () => {
    const { executor, engine, clock, run } = makeWorld();
    engine.addImage({ reference: 'slow:1', isLocal: false, pullMs: 5000 });
    const told: string[] = [];
    const first = executor.pull(
      assignmentOf('a', { image: 'slow:1' }),
      (text) => told.push(`a ${text}`),
      signal,
    );
    await clock.advance(4000);
    const second = executor.pull(
      assignmentOf('b', { image: 'slow:1' }),
      (text) => told.push(`b ${text}`),
      signal,
    );
    await run(Promise.all([first, second]));
    expect(engine.callCount('pull')).toBe(2);
    expect(told).toEqual([
      'a pulling image slow:1',
      'b pulling image slow:1',
      'a pulling image slow:1: Status: Downloaded newer image for slow:1',
      'b pulling image slow:1: Status: Downloaded newer image for slow:1',
    ]);
  });

  it('that vanished after they were seen are pulled again', async () => {
    const { executor, engine, run } = makeWorld();
    await run(executor.prepare(assignmentOf('t1'), silent, signal));
    engine.dropImage(webImage);
    await run(executor.prepare(assignmentOf('t2'), silent, signal));
    expect(engine.containers()).toHaveLength(2);
    expect(engine.callCount('pull')).toBe(2);
  });

  it('stop being pulled when nobody wants them any more', async () => {
    const { executor, engine, clock, run } = makeWorld();
    engine.addImage({ reference: 'slow:1', isLocal: false, pullMs: 60_000 });
    const ending = new AbortController();
    const reason = new Error('the task is to stop');
    const call = failureOf(
      executor.prepare(assignmentOf('t1', { image: 'slow:1' }), silent, ending.signal),
    );
    await clock.settle();
    ending.abort(reason);
    expect((await run(call)).message).toContain('the task is to stop');
    await clock.settle();
    expect(clock.nextDueMs()).toBeUndefined();
  });
});

describe('events', () => {
  it('begin with the engine and a resync, then name the tasks', async () => {
    const { executor, engine, clock, launch } = makeWorld();
    const events = follow(executor);
    await clock.settle();
    expect(events.seen).toEqual([{ kind: 'engine', available: true }, { kind: 'resync' }]);
    const healthcheck = newHealthConfig({ test: ['CMD', '/web', 'health'] });
    await launch(assignmentOf('t1', { healthcheck }));
    await clock.advance(200);
    events.seen.length = 0;
    engine.setHealth('web.1.t1', 'unhealthy');
    await clock.settle();
    expect(events.seen).toEqual([{ kind: 'container', taskId: 't1' }]);
    expect(await drive(clock, executor.inspect('t1', signal))).toMatchObject({
      health: 'unhealthy',
    });
    await events.stop();
  });

  it('say resync after a break, but not that the engine was gone when it was not', async () => {
    const { executor, engine, clock, launch } = makeWorld();
    const events = follow(executor);
    await clock.settle();
    await launch(assignmentOf('t1'));
    await clock.settle();
    events.seen.length = 0;
    engine.breakEvents();
    engine.exitContainer('web.1.t1', 1);
    await clock.advance(engineBackoffMsMax);
    expect(events.seen).toContainEqual({ kind: 'resync' });
    expect(events.seen.filter((event) => event.kind === 'engine')).toEqual([]);
    expect(await drive(clock, executor.inspect('t1', signal))).toMatchObject({ state: 'exited' });
    await events.stop();
  });

  it('say at once that the engine is gone, and when it is back', async () => {
    const { executor, engine, clock, launch } = makeWorld();
    const events = follow(executor);
    await clock.settle();
    await launch(assignmentOf('t1'));
    await clock.settle();
    events.seen.length = 0;
    engine.stop();
    await clock.settle();
    expect(events.seen).toEqual([{ kind: 'engine', available: false }]);
    expect(await failureOf(executor.inspect('t1', signal))).toMatchObject({
      code: 'engineUnavailable',
    });
    expect((await executor.describe(signal)).engineAvailable).toBe(false);
    await clock.advance(60_000);
    engine.start();
    await clock.advance(engineBackoffMsMax);
    expect(events.seen.slice(1)).toEqual([{ kind: 'engine', available: true }, { kind: 'resync' }]);
    await events.stop();
  });

  it('find out that the engine hangs though its stream is open', async () => {
    const { executor, engine, clock } = makeWorld();
    const events = follow(executor);
    await clock.settle();
    const first = executor.describe(signal);
    await clock.settle();
    await first;
    engine.hang();
    await clock.advance(3 * (limits.engineQuietMs + limits.enginePingMs));
    expect(events.seen.at(-1)).toEqual({ kind: 'engine', available: false });
    const impatient = new AbortController();
    const described = executor.describe(impatient.signal);
    await clock.advance(2000);
    impatient.abort(new ShoalError('timeout', 'deadline passed'));
    expect((await described).engineAvailable).toBe(false);
    engine.resume();
    await clock.advance(engineBackoffMsMax + limits.enginePingMs);
    // It counts as available again, although it is too slow to describe itself.
    engine.info = engine.version = () => Promise.reject(new ShoalError('timeout', 'too slow'));
    expect((await executor.describe(signal)).engineAvailable).toBe(true);
    expect(events.seen.at(-1)).toEqual({ kind: 'resync' });
    await events.stop();
    await clock.settle();
    expect(clock.nextDueMs()).toBeUndefined();
  });

  it('keep the truth while calls are slow, fail and events come late', async () => {
    const { executor, engine, clock, run, launch } = makeWorld();
    const events = follow(executor);
    await clock.settle();
    for (let index = 0; index < 10; index += 1) await launch(assignmentOf(`t${index}`));
    engine.setFaults({ callMsMax: 200, refusedCalls: 0.2, lostAnswers: 0.1, eventMsMax: 500 });
    for (let index = 0; index < 10; index += 1) {
      if (index % 3 === 0) engine.exitContainer(`web.1.t${index}`, index);
      if (index % 4 === 0) engine.breakEvents();
      await clock.advance(100);
      await run(failureOf(executor.inspect(`t${index}`, signal)));
    }
    engine.setFaults({ callMsMax: 0, refusedCalls: 0, lostAnswers: 0, eventMsMax: 0 });
    await clock.advance(60_000);
    for (let index = 0; index < 10; index += 1) {
      const view = await run(executor.inspect(`t${index}`, signal));
      expect(view?.state).toBe(index % 3 === 0 ? 'exited' : 'running');
    }
    await events.stop();
  });
});

describe('adoption', () => {
  it('finds what an earlier executor of this node made, and nothing else', async () => {
    const { makeExecutor, engine, clock, run, launch } = makeWorld();
    await launch(assignmentOf('t1'));
    await launch(assignmentOf('t2', { env: ['EXIT_AFTER_MS=0', 'EXIT_CODE=3'] }));
    await run(engine.createContainer('else', { Image: webImage }, signal));
    await clock.advance(1);
    const next = makeExecutor();
    const found = await run(next.list(signal));
    expect(found.toSorted((a, b) => (a.taskId < b.taskId ? -1 : 1))).toMatchObject([
      { taskId: 't1', state: 'running' },
      { taskId: 't2', state: 'exited', exitCode: 3 },
    ]);
    await run(next.prepare(assignmentOf('t1'), silent, signal));
    await run(next.start(assignmentOf('t1'), signal));
    expect(engine.callCount('create')).toBe(3);
    await run(next.remove('t2', signal));
    expect(await run(next.list(signal))).toHaveLength(1);
  });
});

describe('the description of the node', () => {
  it('says what the engine says, and keeps it while the engine is gone', async () => {
    const { executor, engine, run } = makeWorld();
    const before = await run(executor.describe(signal));
    expect(before).toMatchObject({
      hostname: 'alpha',
      platform: { architecture: 'x86_64', os: 'linux' },
      nanoCpus: 4_000_000_000,
      engineVersion: '20.10.24',
      engineAvailable: true,
    });
    expect(before.plugins.map(({ type, name }) => `${type}/${name}`)).toEqual([
      'Log/json-file',
      'Log/local',
      'Network/bridge',
      'Network/host',
      'Network/null',
      'Network/overlay',
      'Volume/local',
    ]);
    engine.stop();
    expect(await run(executor.describe(signal))).toEqual({ ...before, engineAvailable: false });
  });

  it('lists the managed plugins that are enabled', async () => {
    const { executor, engine, run } = makeWorld();
    const plugin = (Name: string, kind: string, Enabled = true) => {
      return { Name, Enabled, Config: { Interface: { Types: [`docker.${kind}/1.0`] } } };
    };
    engine.listPlugins = () =>
      Promise.resolve([
        plugin('nfs:latest', 'volumedriver'),
        plugin('off:latest', 'volumedriver', false),
        plugin('loki:2', 'logdriver'),
        plugin('weave:2', 'networkdriver'),
      ]);
    const { plugins } = await run(executor.describe(signal));
    const names = plugins.map(({ type, name }) => `${type}/${name}`);
    expect(names.filter((name) => name.includes(':'))).toEqual([
      'Log/loki:2',
      'Network/weave:2',
      'Volume/nfs:latest',
    ]);
  });

  it('uses the late response of a slow engine, and does not ask again meanwhile', async () => {
    const { engine, executor, clock } = makeWorld();
    const info = engine.info.bind(engine);
    let requests = 0;
    engine.info = async (waiting) => {
      requests += 1;
      await clock.sleep(4500, waiting);
      return await info(waiting);
    };
    const cpus = [];
    for (let round = 0; round < 3; round += 1) {
      const described = executor.describe(signal);
      await clock.advance(2000);
      cpus.push((await described).nanoCpus / 1e9);
    }
    expect({ cpus, requests }).toEqual({ cpus: [0, 0, 4], requests: 1 });
  });

  it('is told by the version of an engine whose info waits for a slow registry', async () => {
    const { engine, executor, run } = makeWorld();
    engine.info = async (waiting) => {
      await new Promise((_, reject) => {
        waiting.addEventListener('abort', () => {
          reject(waiting.reason as Error);
        });
      });
      throw new Error('it was aborted');
    };
    const brief = await run(executor.describe(signal));
    expect(brief).toMatchObject({ hostname: 'alpha', engineAvailable: true, nanoCpus: 0 });
    expect(brief.platform?.os).toBe('linux');
  });
});
