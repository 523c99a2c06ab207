import { systemCalendar } from '../../../../common/platform/calendar.ts';
import { takeBackup } from '../../../../manager/backups/cluster/take-backup.ts';
import { ReleaseDecider } from '../../../../manager/stacks/release/release-decider.ts';
import { parseBackup } from '../../../../manager/store/backup.ts';
import { PendingView } from '../../../../manager/store/pending-view.ts';
import { SnapshotInstaller } from '../../../../manager/store/snapshot-installer.ts';
import { Store } from '../../../../manager/store/store.ts';
import { describe, expect, it } from 'vitest';
import { imageUsers } from '../../../../manager/images/pushed/rules/image-users.ts';
import { deadlines } from '../../../../manager/deadlines.ts';
import { clusterSamples } from '../../../../manager/reports/metrics/cluster-samples.ts';
import { releaseFindings } from '../../../../manager/reports/problems/releases.ts';
import { steadyMs } from '../../../../manager/specs/tasks/serving.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import {
  newImageVersion,
  newPushedImage,
  newPushedImageSpec,
  Table,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const healthcheck = { test: ['CMD', 'true'] };
const on = (condition, more = {}) => ({ condition: `service_${condition}`, ...more });
const secrets = (content) => ({ secrets: { key: { name: 'shop_key', content } } });
const data = {
  service: { volumes: [{ type: 'volume', source: 'data', target: '/data' }] },
  volumes: { data: { name: 'shop_data' } },
};

/** A database, a migration that waits for it, and an application that waits for the migration. */
function shop({ migrate = '1', web = '1', ...others } = {}) {
  return {
    web: {
      image: `web:${web}`,
      secrets: [{ source: 'key' }],
      depends_on: { migrate: on('completed_successfully') },
    },
    migrate: { image: `migrate:${migrate}`, depends_on: { db: on('healthy') } },
    db: { healthcheck },
    ...others,
  };
}

/** Updates the service `web` without a release. */
async function setImage(rig, image) {
  const { id, current } = rig.named('web');
  const { spec, version } = current;
  const task = { ...spec.task, container: { ...spec.task.container, image } };
  await rig.api.updateService(context, id, version, { ...spec, task });
  rig.run();
}

describe.each([false, true])('a release (a new leader at every step: %s)', (losesLeaders) => {
  async function deployed() {
    const rig = Object.assign(new ReleasesRig(), { losesLeaders });
    expect(await rig.deploy(shop(), secrets('one'))).toMatchObject({
      Number: 1,
      State: 'succeeded',
    });
    return rig;
  }

  it('starts the services in the order of their dependencies, and waits until they are steady', async () => {
    const rig = await deployed();
    expect(rig.started).toEqual(['db db:1', 'migrate migrate:1', 'web web:1']);
    const { StartedAt, EndedAt, Services } = await rig.status(1);
    expect(Date.parse(EndedAt) - Date.parse(StartedAt)).toBe(steadyMs);
    expect(Services.map(({ State }) => State)).toEqual(['ready', 'done', 'ready']);
  });

  it('rolls only the service of an edited secret, and runs no job again', async () => {
    const rig = await deployed();
    const { Plan, State } = await rig.deploy(shop(), secrets(''));
    expect(State).toBe('succeeded');
    expect(Plan.Services.map(({ Changes }) => Changes)).toEqual([[], [], ['secrets ~shop_key']]);
    expect(rig.started.slice(3)).toEqual(['web web:1']);
    expect(rig.view.secrets().map(({ content }) => content.data.length)).toEqual([3, 0]);
  });

  it('leaves the application alone when a migration fails, and restores the job without running it', async () => {
    const rig = await deployed();
    const { spec } = rig.named('migrate').current;
    const { State, Failure } = await rig.deploy(
      shop({ migrate: 'crash', web: '2' }),
      secrets('two'),
    );
    expect(State).toBe('rolled-back');
    expect(Failure).toMatchObject({
      Service: 'migrate',
      Cause: 'migrate failed: its task exited with code 1',
    });
    expect(Failure.TaskIDs.map((id) => rig.view.task(id).exitCode)).toEqual([1]);
    expect(rig.started.slice(3)).toEqual(['migrate migrate:crash']);
    expect(rig.named('migrate').current.spec).toEqual(spec);
    expect(rig.names('secrets')).toHaveLength(1);
    const again = await rig.deploy(shop(), secrets('one'));
    expect(again.Plan.Services.map(({ Action }) => Action)).toEqual([
      'unchanged',
      'restart',
      'unchanged',
    ]);
    expect(rig.started.slice(4)).toEqual(['migrate migrate:1']);
  });

  it('rolls back whole: what it changed, added and replaced returns, and nothing is pruned', async () => {
    const rig = await deployed();
    await rig.deploy(shop({ old: {}, agent: {} }), secrets('one'));
    const specs = () =>
      rig.view
        .services()
        .map(({ current }) => current.spec)
        .toSorted((a, b) => a.name.localeCompare(b.name));
    const before = specs();
    const running = rig.running();
    const next = shop({
      web: 'crash',
      db: { image: 'db:2', healthcheck },
      cache: { networks: { back: null } },
      agent: { deploy: { mode: 'global' } },
    });
    const networks = { default: { name: 'shop_default' }, back: { name: 'shop_back' } };
    const options = { Prune: true, Answers: ['replace/agent'] };
    const { State, Failure } = await rig.deploy(next, { ...secrets('two'), networks, options });
    expect([State, Failure.Cause]).toEqual([
      'rolled-back',
      expect.stringContaining(
        'web failed: a new task exited with code 1 beside the old one. Look for the cause in its log. Only if',
      ),
    ]);
    expect(rig.started).toEqual(expect.arrayContaining(['db db:2', 'cache cache:1']));
    expect([specs(), rig.running()]).toEqual([before, running]);
    expect(rig.names('networks')).toEqual(['ingress', 'shop_default']);
    expect(rig.names('secrets')).toHaveLength(1);
  });

  it('restores every replica when old ones die while the failed update is paused', async () => {
    const rig = new ReleasesRig();
    const project = (tag) => ({
      migrate: { image: `migrate:${tag === 'crash' ? 2 : 1}`, restart: 'no' },
      web: {
        image: `web:${tag}`,
        depends_on: { migrate: on('completed_successfully') },
        deploy: { replicas: 3, update_config: { parallelism: 1 } },
      },
    });
    await rig.deploy(project(1));
    rig.onReport = () => {
      if (rig.started.at(-1) !== 'web web:crash') return;
      for (const task of rig.tasks(rig.named('web').id))
        if (task.reportedState === TaskState.running) rig.report(task, TaskState.failed);
    };
    const { State } = await rig.deploy(project('crash'));
    rig.run(60_000);
    expect([State, rig.running()]).toEqual(['rolled-back', Array(3).fill('web web:1')]);
    expect(rig.started.filter((one) => one === 'web web:crash')).toHaveLength(1);
    rig.report(rig.tasks(rig.named('web').id).findLast(isLive), TaskState.failed);
    rig.run(60_000);
    expect(rig.running()).toHaveLength(3);
  });

  it('returns to an earlier release without running its jobs', async () => {
    const rig = await deployed();
    await rig.deploy(shop({ migrate: '2', web: '2', cache: {} }), secrets('two'));
    rig.started.length = 0;
    expect(await rig.rollBack()).toMatchObject({
      Number: 3,
      State: 'succeeded',
      RollbackTo: 1,
      Current: true,
    });
    expect([rig.started, rig.running()]).toEqual([['web web:1'], ['db db:1', 'web web:1']]);
    expect((await rig.plan(shop(), secrets('one'))).Unchanged).toBe(true);
  });
});

describe('the verdict', () => {
  it('writes nothing and asks no registry for an unchanged project', async () => {
    const rig = new ReleasesRig();
    await rig.deploy(shop({ once: { image: 'once:exit' } }), secrets('one'));
    const { revision } = rig.view;
    const lookups = rig.lookups.length;
    rig.registryGeneration += 1;
    const { Plan, Release } = await rig.start(
      shop({ once: { image: 'once:exit' } }),
      secrets('one'),
    );
    expect([Plan.Unchanged, Release]).toEqual([true, undefined]);
    expect([rig.view.revision, rig.lookups.length]).toEqual([revision, lookups]);
  });

  it('leaves a first release that fails in place, as often as it fails', async () => {
    const rig = new ReleasesRig();
    const broken = { db: {}, web: { image: 'web:crash' } };
    expect(await rig.deploy(broken)).toMatchObject({
      State: 'failed',
      Failure: { Cause: 'web failed: its task keeps ending, and exited with code 1' },
    });
    expect(await rig.deploy(broken)).toMatchObject({ Number: 2, State: 'failed' });
    expect(rig.running()).toEqual(['db db:1']);
    expect(await rig.deploy({ db: {}, web: {} })).toMatchObject({ State: 'succeeded' });
  });

  it('rolls back to a failed first release that someone has repaired', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ web: { image: 'web:crash' } });
    await setImage(rig, 'web:1');
    expect((await rig.deploy({ web: { image: 'web:crash' } })).State).toBe('rolled-back');
    expect(rig.running()).toEqual(['web web:1']);
  });

  it('fails at the deadline, and keeps a new service long enough to read its logs', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ web: {} });
    const slow = {
      web: { image: 'web:2', depends_on: { db: on('healthy') } },
      db: { image: 'db:hang', healthcheck },
    };
    const start = await rig.start(slow, { options: { TimeoutSeconds: 30 } });
    rig.run(29_000);
    expect((await rig.status(2)).Services.map(({ Message }) => Message)).toEqual([
      '0 of 1 task running; its health check has not passed',
      'waits for db to be healthy',
    ]);
    rig.run(2000);
    const { State, Failure } = await rig.status(2);
    expect([State, Failure.Service, Failure.TimedOut]).toEqual(['rolling-back', 'db', true]);
    expect(rig.view.task(Failure.TaskIDs[0]).reportedState).toBe(TaskState.starting);
    expect((await rig.finish(start)).State).toBe('rolled-back');
    expect([rig.named('db'), rig.started]).toEqual([undefined, ['web web:1', 'db db:hang']]);
  });

  it('releases a service whose dependency has only started, or is optional and has failed', async () => {
    const rig = new ReleasesRig();
    const depends_on = { seed: on('completed_successfully', { required: false }) };
    expect((await rig.deploy({ web: { depends_on }, seed: { image: 'seed:crash' } })).State).toBe(
      'succeeded',
    );
    await rig.start({
      api: { depends_on: { db: on('started') } },
      db: { image: 'db:hang', healthcheck },
    });
    rig.run();
    expect(rig.running()).toContain('api api:1');
  });

  it('restarts a service with its dependency if it asks for that', async () => {
    const rig = new ReleasesRig();
    const project = (image) => ({
      db: { image },
      web: { depends_on: { db: on('started', { restart: true }) } },
      api: { depends_on: { db: on('started') } },
    });
    await rig.deploy(project('db:1'));
    await rig.deploy(project('db:2'));
    expect(rig.started.slice(3)).toEqual(['db db:2', 'web web:1']);
    expect((await rig.plan(project('db:2'))).Unchanged).toBe(true);
  });

  it('counts a changed one-shot service that exits with 0 as done', async () => {
    const rig = new ReleasesRig();
    const project = (value) => ({ once: { image: 'once:exit', environment: { A: value } } });
    await rig.deploy(project('1'));
    expect(await rig.deploy(project('2'))).toMatchObject({
      State: 'succeeded',
      Services: [{ State: 'done' }],
    });
    expect(rig.started).toHaveLength(2);
    rig.run(10_000);
    expect(
      (await rig.api.problems.list(context)).filter(({ Subject }) => Subject.Type === 'service'),
    ).toEqual([]);
    // A series of missing replicas would fire `ShoalServiceDown`.
    expect([...clusterSamples(rig.fixture.view)].filter(({ labels }) => labels.mode)).toEqual([]);
  });

  it('puts the volumes that services share on a node that suits them all', async () => {
    const rig = new ReleasesRig();
    const mounting = (...names) => ({
      volumes: names.map((source) => ({ type: 'volume', source, target: `/${source}` })),
    });
    const deploy = { placement: { constraints: ['node.hostname==n2'] } };
    const both = {
      ...mounting('x', 'y'),
      deploy,
      depends_on: { a: on('healthy'), b: on('healthy') },
    };
    const volumes = { x: { name: 'x' }, y: { name: 'y' } };
    const { State } = await rig.deploy({ a: mounting('x'), b: mounting('y'), both }, { volumes });
    expect([State, rig.view.tasksOfNode('n2').length]).toEqual(['succeeded', 3]);
  });

  it('hands a port from one service to another, and back after a failure', async () => {
    const rig = new ReleasesRig();
    const ports = [{ target: 80, published: '8080' }];
    await rig.deploy({ a: {}, b: { ports } });
    const { State } = await rig.deploy({ a: { ports }, b: {}, c: { image: 'c:crash' } });
    expect([State, rig.view.claimOwner('port/tcp', '8080')]).toEqual([
      'rolled-back',
      rig.named('b').id,
    ]);
  });

  it('is not stored if a step that was still in flight is lost', async () => {
    const rig = new ReleasesRig();
    await rig.start({ web: { scale: 0 } });
    const decider = new ReleaseDecider({ calendar: systemCalendar }, {});
    const now = { nowMs: 0, clusterMs: rig.view.clusterMs };
    const next = (of = view) =>
      decider.decide(of, 'stack/shop', now, { spend: () => true }).sets[0];
    expect(rig.try(next(rig.view))).toBe(true);
    const view = new PendingView(rig.fixture.store);
    view.add({ ...next(), id: 'lost', minLevel: 0 });
    const verdict = next();
    expect([verdict.reason, rig.try(verdict)]).toEqual([
      'release 1 of stack shop succeeded',
      false,
    ]);
  });

  it('does not overwrite a service that someone changes before its turn', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ web: {} });
    const start = await rig.start({ web: { image: 'web:2' } });
    const { id, current } = rig.named('web');
    const labels = new Map([...current.spec.labels, ['by', 'hand']]);
    await rig.api.updateService(context, id, current.version, { ...current.spec, labels });
    expect((await rig.finish(start)).Failure.Cause).toContain('updated by someone else');
    expect(rig.named('web').current.spec.labels.get('by')).toBe('hand');
  });

  it('does not succeed with a service that someone has rolled back', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ web: {}, db: {} });
    const started = await rig.start({
      web: { image: 'web:hang', healthcheck },
      db: { image: 'db:2' },
    });
    rig.run();
    const { id, current } = rig.named('web');
    await rig.api.updateService(context, id, current.version, current.spec, { rollback: true });
    const { State, Failure } = await rig.finish(started);
    expect([State, Failure?.Cause, rig.running()]).toEqual([
      'rolled-back',
      'web failed: someone rolled it back during the release',
      ['db db:1', 'web web:1'],
    ]);
  });

  it('says so when the old spec does not run either', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ web: {} });
    await setImage(rig, 'old:crash');
    expect(await rig.deploy({ web: { image: 'web:crash' } })).toMatchObject({
      State: 'rollback-failed',
      RollbackFailure: { Service: 'web' },
    });
  });

  it('is a problem when it is stuck or has failed, and reads as sentences in the timeline', async () => {
    const rig = new ReleasesRig();
    const causes = () =>
      releaseFindings({ view: rig.view, nowMs: rig.fixture.wallMs }).map(({ cause }) => cause);
    await rig.deploy({ web: {} });
    await rig.start({ web: { image: 'web:hang' } });
    rig.run(300_000);
    expect(causes()).toEqual(['release 2 of stack shop still waits for web: 0 of 1 task running']);
    await rig.rollBack();
    expect(causes()).toEqual(['release 2 of stack shop was rolled back: user:root stopped it']);
    const { Entries } = await rig.api.timeline(context, { service: '' });
    expect(Entries.map(({ Message }) => Message).filter((text) => text.includes('release')))
      .toMatchInlineSnapshot(`
        [
          "release 1 of stack shop started for web",
          "service shop_web was created by release 1 with image web:1 and 1 replica",
          "release 1 of stack shop succeeded",
          "release 2 of stack shop started for web",
          "service shop_web was updated by release 2: image web:1 → web:hang",
          "release 2 of stack shop failed and is being rolled back: user:root stopped it",
          "service shop_web was rolled back because release 2 failed: image web:hang → web:1",
          "release 2 of stack shop was rolled back: user:root stopped it",
        ]
      `);
    await rig.deploy({ web: { image: 'web:2' } });
    expect(causes()).toEqual([]);
  });
});

describe('staging', () => {
  it('refuses a second release while one runs, and a request from a stale plan', async () => {
    const rig = new ReleasesRig();
    const { Basis } = await rig.plan({ web: {} });
    const [first, second] = await Promise.allSettled([
      rig.start({ web: {} }),
      rig.start({ api: {} }),
    ]);
    expect(second.reason).toMatchObject({ code: 'conflict' });
    await expect(rig.start({ api: {} })).rejects.toThrow('release 1 of stack shop is in progress');
    await rig.finish(first.value);
    await expect(rig.start({ api: {} }, { options: { Basis } })).rejects.toThrow(
      'has changed since the plan',
    );
    expect(rig.running()).toEqual(['web web:1']);
  });

  it('stores a project that exceeds one change set', async () => {
    const rig = new ReleasesRig();
    const environment = { LONG: 'x'.repeat(8000) };
    const services = Object.fromEntries(
      Array.from({ length: 57 }, (_, index) => [`s${index}`, { environment, healthcheck }]),
    );
    expect((await rig.deploy(services)).State).toBe('succeeded');
    expect(
      Math.max(
        ...rig.proposer.requests.map((set) => rig.fixture.encode([{ ...set, actor: '' }]).length),
      ),
    ).toBeLessThan(20_000);
  });

  it('keeps the lock of a request whose writes are slow', async () => {
    const rig = new ReleasesRig();
    for (const share of [0.5, 0.3, 0.3])
      rig.proposer.answerOnce((set) => {
        rig.run(deadlines.stackLockMs * share);
        return rig.proposer.commit(set);
      });
    await expect(rig.start(shop(), secrets('one'))).resolves.toBeDefined();
  });

  it.each([2, 3, 4, 6])(
    'cleans up after a manager that dies before its write %d',
    async (writes) => {
      const rig = new ReleasesRig();
      for (let index = 1; index < 10; index += 1)
        rig.proposer.answerOnce((set) =>
          index < writes ? rig.proposer.commit(set) : new Promise(() => undefined),
        );
      void rig.start(shop(), secrets('one'));
      await expect.poll(() => rig.proposer.requests.length).toBeGreaterThanOrEqual(writes);
      rig.run(deadlines.stackLockMs - 1000);
      expect(rig.view.rows(Table.stacks)).toHaveLength(1);
      rig.run(1000);
      expect(
        ['stacks', 'releaseParts', 'secrets', 'services'].flatMap((table) =>
          rig.view.rows(Table[table]),
        ),
      ).toEqual([]);
      expect(rig.names('networks')).toEqual(['ingress']);
    },
  );

  it('frees the stack at once when a write fails', async () => {
    const rig = new ReleasesRig();
    rig.proposer.answerOnce((set) => rig.proposer.commit(set));
    rig.proposer.answerOnce({ kind: 'dropped', reason: 'tooBusy' });
    await expect(rig.start({ web: {} })).rejects.toMatchObject({ code: 'tooBusy' });
    expect((await rig.deploy({ web: {} })).State).toBe('succeeded');
  });
});

describe('history and removal', () => {
  it('keeps the secrets and images of the current release and five before it', async () => {
    const rig = new ReleasesRig();
    const value = newPushedImage({ id: 'p1', spec: newPushedImageSpec({ tag: 'web:1' }) });
    rig.fixture.change({ ops: [createOp({ kind: 'pushedImage', value })] });
    const versions = [];
    for (let number = 1; number <= 8; number += 1) {
      versions.unshift(newImageVersion({ imageId: `sha256:${String(number).repeat(64)}` }));
      rig.fixture.change({
        ops: [putValue('p1', { kind: 'pushedImageSpec', value: { ...value.spec, versions } })],
      });
      await rig.deploy(shop(), secrets(`secret ${number}`));
    }
    const { Releases } = await rig.api.stacks.get(context, 'shop');
    expect(Releases.filter(({ Kept }) => Kept).map(({ Number }) => Number)).toEqual([
      8, 7, 6, 5, 4, 3,
    ]);
    expect(
      [...imageUsers(rig.view).keys()]
        .map((image) => image.at(-1))
        .toSorted((a, b) => a - b)
        .join(''),
    ).toBe('345678');
    expect(rig.names('secrets')).toHaveLength(6);
    await expect(rig.rollBack({ To: 2 })).rejects.toThrow('kept are 3, 4, 5, 6, 7, 8');
    await rig.rollBack({ To: 3 });
    const {
      image,
      secrets: [{ id }],
    } = rig.named('web').current.spec.task.container;
    expect([image.at(-1), Buffer.from(rig.view.secret(id).content.data).toString()]).toEqual([
      '3',
      'secret 3',
    ]);
  });

  it('is in a backup, also in mid-release', async () => {
    const rig = new ReleasesRig();
    await rig.deploy(shop(), secrets('one'));
    await rig.start(shop({ web: 'hang' }), secrets('two'));
    rig.run();
    const clock = { sleep: async () => undefined, wallMs: () => 0 };
    const backup = await takeBackup(
      { store: rig.fixture.store, clock, proposer: rig.proposer },
      context.signal,
    );
    const restored = new Store();
    const installer = new SnapshotInstaller();
    installer.feed(parseBackup(backup).snapshot);
    while (installer.step(100));
    restored.replace(installer.finish());
    for (const table of [Table.stacks, Table.releaseParts])
      expect(restored.view.rows(table)).toEqual(rig.view.rows(table));
    expect(restored.view.rows(Table.releaseParts)).toHaveLength(6);
  });

  it('forgets the releases of a stack that `docker stack rm` has removed', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ web: {} });
    await rig.api.removeService(context, 'shop_web');
    rig.run(60_000);
    expect(rig.names('releaseParts')).toEqual(['web']);
    await rig.api.removeNetwork(context, 'shop_default');
    rig.newLeader();
    rig.run();
    expect([rig.view.rows(Table.stacks), rig.names('releaseParts')]).toEqual([[], []]);
  });

  it.each([
    ['tls', (route) => route.tlsSecretId],
    ['auth', (route) => route.guards.authSecretId],
  ])(
    "gives a route's %s the project's own secret, and keeps that for a rollback",
    async (key, idOf) => {
      const rig = new ReleasesRig();
      const route = { host: 'shop.example.com', port: 80, tls: 'off', [key]: 'secret:key' };
      const deploy = (content) => rig.deploy({ web: { 'x-shoal': { route } } }, secrets(content));
      const served = () => {
        const id = idOf(rig.named('web').current.spec.route);
        return Buffer.from(rig.view.row(Table.secrets, id).content.data).toString();
      };
      await deploy('ann:one');
      await deploy('ann:two');
      expect([served(), rig.started]).toEqual(['ann:two', ['web web:1']]);
      await rig.rollBack({ Answers: ['open/web'] });
      expect(served()).toBe('ann:one');
    },
  );

  it('prunes no more services than one change set holds', async () => {
    const rig = new ReleasesRig();
    const idle = (from, length) =>
      Object.fromEntries(
        Array.from({ length }, (_, at) => [`s${from + at}`, { scale: 0, networks: {} }]),
      );
    await rig.deploy(idle(0, 1));
    const { spec } = rig.named('s0').current;
    for (const name of Object.keys(idle(1, 200)))
      await rig.api.createService(context, { ...spec, name: `shop_${name}` });
    const options = { Prune: true };
    expect((await rig.plan({ web: {} }, { options })).Errors).toEqual([
      {
        Message:
          'a release may remove at most 200 services: first remove some with "shoal service rm"',
      },
    ]);
    await rig.deploy(idle(0, 1), { options });
    expect(rig.view.services()).toHaveLength(1);
  });

  it('prunes only when asked', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ web: {}, old: {} });
    expect((await rig.deploy({ web: {} })).Plan).toMatchObject({
      Unchanged: true,
      Services: [{}, { Name: 'old', Action: 'orphan' }],
    });
    await rig.deploy({ web: {} }, { options: { Prune: true } });
    expect(rig.running()).toEqual(['web web:1']);
  });

  it('takes over a stack that has no release, and can roll back to what ran', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db: data.service }, { volumes: data.volumes });
    const parts = rig.view.rows(Table.releaseParts).map(({ id }) => [Table.releaseParts, id]);
    const ops = [[Table.stacks, 'shop'], ...parts].map(([table, key]) => ({
      op: { kind: 'delete', value: { table, key } },
    }));
    rig.fixture.change({ ops });
    const { id } = rig.named('db');
    const { home } = rig.view.row(Table.volumes, 'shop_data');
    const { Number, State, Plan } = await rig.deploy(
      { db: { ...data.service, image: 'db:crash' } },
      { volumes: data.volumes },
    );
    expect([Number, State, Plan.Services[0].Node]).toEqual([1, 'rolled-back', home.nodeId]);
    expect([rig.named('db').id, rig.running()]).toEqual([id, ['db db:1']]);
  });

  it('removes a stack in mid-release, and remembers its volumes and path classes', async () => {
    const rig = new ReleasesRig();
    const more = {
      ...secrets('one'),
      volumes: data.volumes,
      options: { PathClasses: { './data': 'data' } },
    };
    await rig.deploy(shop({ store: data.service }), more);
    await rig.start(shop({ store: data.service, web: 'hang' }), more);
    rig.run();
    expect(await rig.api.stacks.remove(rig.caller, 'shop', false)).toEqual({
      Services: ['db', 'migrate', 'store', 'web'],
      KeptVolumes: ['shop_data'],
      RemovedVolumes: [],
      Warnings: [],
      Interrupted: 'release 2 of stack shop',
    });
    rig.run(1000);
    expect([
      rig.running(),
      rig.names('secrets'),
      rig.names('releaseParts'),
      rig.names('networks'),
    ]).toEqual([[], [], ['db', 'migrate', 'store', 'web'], ['ingress']]);
    expect(await rig.api.stacks.list(context)).toEqual([]);
    expect(await rig.api.stacks.get(context, 'shop')).toMatchObject({
      Releases: [
        { Number: 2, State: 'failed', Kept: false, Checkpoint: { State: 'kept', Release: 1 } },
        { Number: 1, Kept: false },
      ],
      Volumes: ['shop_data'],
      PathClasses: { './data': 'data' },
    });
  });
});
