import { expect, it } from 'vitest';

import { buildAndPlan } from '../../../../cli/commands/stacks/build-and-plan.ts';
import { systemCalendar } from '../../../../common/platform/calendar.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { previewLabel } from '../../../../common/pure/stacks/previews.ts';
import { admitService } from '../../../../manager/controlapi/services/admission.ts';
import { CronDecider } from '../../../../manager/orchestrator/job/cron.ts';
import { serviceKey } from '../../../../manager/orchestrator/slot/keys.ts';
import { restoreJob } from '../../../../manager/backups/volume-restore/restore-runner.ts';
import { activeOperation, putOperation } from '../../../../manager/volumes/rules/changes.ts';
import {
  Impairment,
  newVolumeCopy,
  newVolumeInventory,
  NodeState,
  Table,
  VolumeOperationState,
} from '../../../../proto/gen/objects.ts';
import { latestRelease } from '../../../../manager/stacks/rules/stack.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { endpointSetOf } from '../../../../manager/agents/dispatcher/endpoint-set.ts';
import { putMemory } from '../../../../manager/stacks/release/staging.ts';
import { newRouteSettings } from '../../../../proto/gen/specs.ts';
import { proxyRoutes } from '../../../../worker/dataplane/http/proxy-routes.ts';

const data = { type: 'volume', source: 'data', target: '/files' };
const app = { volumes: [data] };
const bind = (source, read_only = false) => ({
  volumes: [data, { type: 'bind', source, target: '/host', read_only }],
});
const copying = { DataFrom: 'shop' };
const staging = (options = {}, more = {}) => ({
  name: 'staging',
  volumes: { data: { name: 'staging_data' } },
  options: { Checkpoint: 'off', ...options },
  ...more,
});
const textOf = (notes) => notes.map(({ Message }) => Message).join('\n');

/** Plays the leader's restores. */
class Rig extends ReleasesRig {
  jobs = [];
  failsAt = 0;

  override run(durationMs) {
    super.run(durationMs);
    for (const row of this.view.rows(Table.volumes).filter(activeOperation)) {
      const end =
        this.jobs.push(restoreJob(this.view, row, row.operation)) === this.failsAt
          ? { state: VolumeOperationState.operationFailed, error: 'the disk is full' }
          : { state: VolumeOperationState.operationDone };
      this.fixture.change({ ops: [putOperation(row.id, { ...row.operation, ...end })] });
    }
  }

  own(name) {
    return this.view.services().find(({ current }) => current.spec.name === `staging_${name}`);
  }

  homeOf(name) {
    return this.view.row(Table.volumes, name).home.nodeId;
  }
}

async function production(services = { app }, volume = { name: 'shop_data' }) {
  const rig = new Rig();
  rig.imageVolumes = { 'db:1': ['/var/db'] };
  rig.hostPaths = { n1: { '/srv/up': 'files' } };
  expect((await rig.deploy(services, { volumes: { data: volume } })).State).toBe('succeeded');
  return rig;
}

it('starts nothing until all volumes come from one checkpoint, also after a failure', async () => {
  const services = { app, db: {} };
  const rig = await production(services, { name: 'live-files' });
  Object.assign(rig, { failsAt: 2, losesLeaders: true });
  const { Plan, Failure } = await rig.deploy(
    services,
    staging({ ...copying, ExpiresSeconds: 3600 }),
  );
  expect(textOf(Plan.Warnings)).toMatch(/REAL data of shop, with the passwords/);
  expect(Failure.Cause).toMatch(/was not copied to staging_.*disk is full/);
  expect(textOf((await rig.plan({ app }, staging({ OneOff: {} }))).Errors)).toContain(
    'not complete',
  );
  expect(rig.started).toHaveLength(2);

  expect((await rig.deploy(services, staging())).State).toBe('succeeded');
  const ids = rig.jobs.map(({ checkpointId }) => checkpointId);
  expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 0, 2, 2]);
  for (const { name, sourceName, labels } of rig.jobs) {
    expect(name).toBe(sourceName.replace('shop', 'staging').replace('live-files', 'staging_data'));
    expect(rig.homeOf(name)).toBe(rig.homeOf(sourceName));
    expect(labels.get(previewLabel)).toBeTruthy();
  }
  const again = await rig.plan(services, staging({ ...copying, ExpiresSeconds: 3600 }));
  expect(again).toMatchObject({ Unchanged: true, Copy: { Volumes: [] } });
  expect(textOf((await rig.plan(services, staging(copying))).Errors)).toContain('already has data');
});

it('does not count a long copy against the default timeout', async () => {
  const rig = await production();
  const started = await rig.start({ app }, staging(copying));
  for (let minute = 0; minute < 12; minute += 1) {
    rig.advance(60_000);
    ReleasesRig.prototype.run.call(rig, 1000);
  }
  expect((await rig.finish(started)).State).toBe('succeeded');
});

it('extends the timeout for a copy by at most six hours', async () => {
  const rig = await production();
  await rig.start({ app }, staging(copying));
  for (let minute = 0; minute < 480; minute += 5) {
    rig.advance(299_000);
    ReleasesRig.prototype.run.call(rig, 1000);
  }
  const { extensions, startedAtMs, failure } = latestRelease(rig.view.row(Table.stacks, 'staging'));
  expect(Math.round((extensions[0].atMs - startedAtMs) / 3_600_000)).toBe(6);
  expect(failure.cause).toContain('--timeout');
});

it.each([
  ['an explicit timeout', { TimeoutSeconds: 60 }, Impairment.unimpaired],
  ['the default timeout on a stalled disk', {}, Impairment.diskStalled],
])(
  'a copy that hangs fails at %s, and the next deploy repeats it',
  async (_, options, impairment) => {
    const rig = await production();
    await rig.start({ app }, staging({ ...copying, ...options }));
    ReleasesRig.prototype.run.call(rig, 5000);
    rig.nodeDescription(rig.homeOf('shop_data'), { impairment });
    for (let minute = 0; minute < 11; minute += 1) {
      rig.advance(60_000);
      ReleasesRig.prototype.run.call(rig, 1000);
    }
    const { failure } = latestRelease(rig.view.row(Table.stacks, 'staging'));
    expect(failure.cause).toMatch(/not copied to staging_data.*--timeout/);
    rig.nodeDescription(rig.homeOf('shop_data'), { impairment: Impairment.unimpaired });
    expect((await rig.deploy({ app }, staging())).State).toBe('succeeded');
    expect(rig.jobs).toHaveLength(2);
  },
);

it('shows no next run of a scheduled job until the copy allows cron', async () => {
  const rig = await production();
  const mail = {
    deploy: { mode: 'replicated-job', labels: { 'shoal.cron.schedule': '* * * * *' } },
  };
  const hasNextRun = async (options) => {
    await rig.deploy({ app, mail }, staging(options));
    const { id } = rig.own('mail');
    rig.apply(rig.ask(new CronDecider(systemCalendar), serviceKey(id)).sets);
    const listed = await rig.api.listServices(context, new Map([['id', [id]]]), false);
    const views = [...listed, await rig.api.getService(context, id)];
    return views.map(({ job }) => job.nextRunAtMs > 0);
  };
  expect(await hasNextRun(copying)).toEqual([false, false]);
  expect(await hasNextRun({ Allow: ['cron'] })).toEqual([true, true]);
});

it('stays isolated over updates, rollbacks and a removal, until each limit is lifted', async () => {
  const rig = await production();
  const networks = {
    default: { name: 'staging_default' },
    live: { name: 'shop_default', external: true },
  };
  const mail = {
    deploy: { mode: 'replicated-job', labels: { 'shoal.cron.schedule': '* * * * *' } },
  };
  const services = { app: { ...app, networks: { default: null, live: null } }, mail };
  const deploy = (options, more = {}) =>
    rig.deploy({ ...services, ...more }, staging(options, { networks }));
  const state = () => {
    for (const _ of ['schedule', 'run']) {
      rig.advance(61_000);
      rig.apply(rig.ask(new CronDecider(systemCalendar), serviceKey(rig.own('mail').id)).sets);
    }
    const { task } = rig.own('app').current.spec;
    return {
      outbound: !task.isIsolated,
      networks: task.networks.length > 1,
      cron: rig.own('mail').job.runs.length > 0,
    };
  };
  const expected = { outbound: false, networks: false, cron: false };
  await deploy(copying);
  await deploy({}, { extra: {} });
  await rig.finish(await rig.api.stacks.rollBack(rig.caller, 'staging', {}));
  expect(state()).toEqual(expected);

  const {
    id: ref,
    current: { spec, version },
  } = rig.own('app');
  expect(spec.task.isIsolated).toBe(true);
  const update = (change) =>
    admitService(
      rig.view,
      { kind: 'update', ref, version, spec: { ...spec, task: { ...spec.task, ...change } } },
      { calendar: systemCalendar },
    );
  expect(update({ isIsolated: false }).spec.task.isIsolated).toBe(true);
  expect(() => update({ networks: rig.named('app').current.spec.task.networks })).toThrow(
    '--allow networks',
  );

  await rig.api.stacks.remove(rig.caller, 'staging', false);
  rig.run(1000);
  await deploy({});
  expect(state()).toEqual(expected);
  for (const what of Object.keys(expected)) {
    await deploy({ Allow: [what] });
    expected[what] = true;
    expect(state()).toEqual(expected);
  }
});

const route = (path) => ({
  'x-shoal': { route: { host: 'shop.test', port: 80, path, tls: 'off' } },
});
const port = { ports: [{ published: '81', target: 80, mode: 'host' }] };

it.each([
  ['share the volume shop_data', {}, {}, { volumes: { data: { name: 'shop_data' } } }],
  ['share the writable host path /srv/up/a', bind('/srv/up/a')],
  ['share the host shop.test', route('/admin')],
  [
    'share the host shop.test',
    { 'x-shoal': { route: [{ host: 'own.test' }, { host: 'shop.test', path: '/admin' }] } },
  ],
  ['share port 81', port],
  ["the host's sockets", bind('/var/run/docker.sock', true)],
  ['only overlay networks', { network_mode: 'host' }],
  ['only overlay networks', { network_mode: 'bridge' }],
  ['only with its own containers', { network_mode: 'container:shop-app-1' }],
  ['no data of its own that this project mounts', { volumes: [] }],
  ['shpo is not deployed', {}, { DataFrom: 'shpo' }],
  ['its own name', {}, { DataFrom: 'staging' }],
  ['not "mail"', {}, { Allow: ['mail'] }],
  ['staging is none', {}, { DataFrom: '', Allow: ['cron'] }],
])('refuses a copy with "%s"', async (text, service, options = {}, more = {}) => {
  const rig = await production({ app: { ...bind('/srv/up'), ...route('/'), ...port } });
  const start = rig.start(
    { app: { ...app, ...service } },
    staging({ ...copying, ...options }, more),
  );
  await expect(start).rejects.toThrow(text);
});

it('refuses a target that exists or has data, and a source whose node is down', async () => {
  const rig = await production();
  const start = () => rig.start({ app }, staging(copying));
  await rig.deploy({ app }, staging());
  await expect(start()).rejects.toThrow('starts only a new one');
  await rig.api.stacks.remove(rig.caller, 'staging', false);
  await expect(start()).rejects.toThrow('volume staging_data exists');
  rig.nodeState(rig.homeOf('shop_data'), NodeState.nodeDown);
  await expect(start()).rejects.toThrow(/shop_data is on n., which is down/);
});

it("needs a token's grant for the source, and an operator's right to its volumes", async () => {
  const rig = await production();
  const errors = async (options) => textOf((await rig.plan({ app }, staging(options))).Errors);
  rig.caller.authorizeSpec = async ({ task }) => {
    if (task.container.mounts[0].source === 'shop_data')
      throw new ShoalError('permissionDenied', 'guarded');
  };
  expect(await errors(copying)).toBe('--data-from: guarded');
  const scope = { stacks: ['staging'], grants: [] };
  Object.assign(rig.caller.context, { role: 'operator', scope });
  expect(await errors(copying)).toContain('needs the grant data:shop');
  scope.grants = ['data:shop'];
  expect((await rig.deploy({ app }, staging(copying))).State).toBe('succeeded');
  scope.grants = [];
  expect(await errors({})).toBe('');
  expect(await errors({ Allow: ['outbound'] })).toContain('needs the grant data:shop');
});

it('copies for a project that requires checkpoints', async () => {
  const body = { ...copying, Checkpoint: 'required' };
  const plan = await (await production()).plan({ app }, staging(body));
  const images = { decide: () => undefined, withPending: (one) => one };
  const planning = {
    name: 'staging',
    project: { model: {} },
    body: { ...body, Services: [] },
    prepared: { paths: [] },
    images,
    isPlanOnly: true,
  };
  const call = ({ path }) => (path === '/shoal/node-versions' ? [] : plan);
  expect((await buildAndPlan({ api: { call } }, planning)).Errors).toEqual([]);
});

it("neither takes its source's traffic nor reaches its services on an allowed network", async () => {
  const labels = { 'traefik.http.routers.a.rule': 'Host(`shop.test`)' };
  const rig = await production({ app: { ...app, labels } });
  const networks = { default: { name: 'shop_default', external: true } };
  const deploy = (services) =>
    rig.deploy(services, staging({ ...copying, Allow: ['networks'] }, { networks }));
  await expect(deploy({ app, migrate: {} })).rejects.toThrow('share the network shop_default');
  await expect(deploy({ app: { ...app, labels } })).rejects.toThrow('share the proxy rule Host');
  await deploy({ app });
  expect(rig.own('app').current.spec.task.networks).toMatchObject([{ aliases: [] }]);
});

it("warns of data that is filed under the source's host name", async () => {
  const services = { app: { volumes: [{ ...data, target: '/var/lib/rabbitmq' }] } };
  const rig = await production(services);
  const copies = [newVolumeCopy({ name: 'shop_data', databaseFile: 'mnesia/rabbit@shop-app-1' })];
  rig.nodeDescription(rig.homeOf('shop_data'), { volumes: newVolumeInventory({ copies }) });
  expect(textOf((await rig.plan(services, staging(copying))).Warnings)).toContain(
    'set hostname: "shop-app-1"',
  );
});

it('a refused copy gets no misleading advice or changes', async () => {
  const services = {
    app: { ...app, image: 'postgres:17', ports: [{ target: 5432, published: '5433' }] },
  };
  const rig = await production(services);
  expect(textOf((await rig.plan(services, staging())).Errors)).toContain('Publish another port');
  const itself = { volumes: { data: { name: 'shop_data' } }, options: copying };
  expect((await rig.plan(services, itself)).Services[0].Action).toBe('unchanged');
});

const site = (name, published, image = 'app:1') => ({
  app: {
    ...app,
    image,
    ports: [{ target: 80, published, host_ip: '0.0.0.0' }],
    'x-shoal': {
      route: [
        { host: `${name}.example`, port: 80 },
        { host: `admin.${name}.example`, port: 81, allow: ['10.0.0.0/8'] },
      ],
    },
  },
});
const visit = (rig) => {
  const set = endpointSetOf(rig.view, rig.own('app').id, 1);
  const served = proxyRoutes([set], newRouteSettings()).routes.filter((one) => !one.maintenance);
  return [...served.flatMap(({ hosts }) => hosts), ...set.ports.map((one) => one.publishedPort)];
};
const guardedOnly = ['admin.staging.example'];
const everything = ['staging.example', 'admin.staging.example', 8081];

it('serves only the guarded routes of a copy, until visitors are allowed', async () => {
  const rig = await production(site('shop', '8080'));
  const { Plan } = await rig.deploy(site('staging', '8081'), staging(copying));
  expect(textOf(Plan.Warnings)).toContain(
    'no unguarded routes or open ports until --allow visitors',
  );
  expect(visit(rig)).toEqual(guardedOnly);
  const next = site('staging', '8081', 'app:2');
  await rig.deploy(next, staging({ Allow: ['outbound', 'networks'] }));
  await rig.finish(await rig.api.stacks.rollBack(rig.caller, 'staging', {}));
  expect(visit(rig)).toEqual(guardedOnly);
  await rig.deploy(next, staging({ Allow: ['visitors'] }));
  expect(visit(rig)).toEqual(everything);
  await rig.finish(await rig.api.stacks.rollBack(rig.caller, 'staging', {}));
  expect(visit(rig)).toEqual(everything);
});

it('asks before it closes a copy of 0.7.0, and a failed release does not reopen it', async () => {
  const rig = await production(site('shop', '8080'));
  await rig.deploy(site('staging', '8081'), staging({ ...copying, Allow: ['visitors'] }));
  const stack = rig.view.row(Table.stacks, 'staging');
  rig.fixture.change({ ops: [putMemory(stack, { copy: { ...stack.memory.copy, allowed: [] } })] });
  expect(visit(rig)).toEqual(everything);
  const next = site('staging', '8081', 'app:crash');
  await expect(rig.deploy(next, staging())).rejects.toThrow('--accept close-copy');
  expect((await rig.plan(next, staging({ Allow: ['visitors'] }))).Questions).toEqual([]);
  expect((await rig.deploy(next, staging({ Answers: ['close-copy'] }))).State).toBe('rolled-back');
  expect(visit(rig)).toEqual(guardedOnly);
});
