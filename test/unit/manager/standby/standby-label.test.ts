import { describe, expect, it } from 'vitest';
import { renderPlan } from '../../../../cli/commands/stacks/render/stacks.ts';
import { withStandbys } from '../../../../manager/controlapi/services/standby-labels.ts';
import { unmetStandbys } from '../../../../manager/standby/placement/unmet-standbys.ts';
import { latestRelease, putRelease } from '../../../../manager/stacks/rules/stack.ts';
import {
  CheckpointState,
  newCheckpoint,
  newCheckpointVolume,
  NodeState,
  Table,
} from '../../../../proto/gen/objects.ts';
import {
  MountType,
  newContainerSpec,
  newMount,
  newServiceSpec,
  newTaskSpec,
} from '../../../../proto/gen/specs.ts';
import {
  db,
  gib,
  mount,
  sized,
  StandbyLabelRig as Rig,
} from '../../../lib/manager/standby-label-rig.ts';
import { systemCalendar as calendar } from '../../../../common/platform/calendar.ts';
import { admitService } from '../../../../manager/controlapi/services/admission.ts';
import { withLabelLines } from '../../../../cli/commands/stacks/label-errors.ts';
import { loadSample } from '../../../lib/cli/compose-projects.ts';
import { requestOf } from '../../../lib/manager/releases-rig.ts';

const both = { ...db, volumes: [mount('data'), mount('logs')] };
const pinned = { ...db, deploy: { placement: { constraints: ['node.id==n2'] } } };
const errorsOf = async (rig, service = db, more = sized('1G')) =>
  (await rig.plan({ db: service }, more)).Errors.map(({ Message }) => Message).join('\n');
const stateOf = async (rig, { Release }) => (await rig.status(Release)).State;

function fileWith(label, service = 'volumes: [data:/data]') {
  const text = `name: shop\nservices:\n  db: {image: db, ${service}}\nvolumes:\n  data:\n    labels:\n      ${label}\n`;
  return loadSample({ files: { 'compose.yaml': text } });
}

function specOf(size, source = 'shop_data') {
  const volumeLabels = new Map([['shoal.standby', size]]);
  const mounts = [newMount({ type: MountType.volume, source, target: '/data', volumeLabels })];
  const task = newTaskSpec({ container: newContainerSpec({ image: 'db:1', mounts }) });
  const mode = { mode: { kind: 'replicated', value: { replicas: 1 } } };
  return newServiceSpec({ name: source.replaceAll(/\W/g, '') || 'db', mode, task });
}

describe('a deploy with shoal.standby', () => {
  it('creates the pair where the plan says before the first task, and succeeds once it is in sync', async () => {
    const rig = new Rig();
    const start = await rig.start({ db }, sized('20G'));
    expect(renderPlan(start.Plan)).toContain(
      '+ volume shop_data on n2, standby on n3: reserves 20GiB on each',
    );
    rig.run(5000);
    expect(rig.row().home).toMatchObject({
      nodeId: 'n2',
      standby: { nodeId: 'n3', sizeBytes: 20 * gib },
    });
    expect(rig.started).toEqual([]);
    rig.endConversions();
    rig.reportPairs({ isResyncing: true });
    rig.run(30_000);
    expect([rig.started, await stateOf(rig, start)]).toEqual([['db db:1'], 'running']);
    rig.reportPairs();
    expect((await rig.finish(start)).State).toBe('succeeded');
    expect((await rig.plan({ db }, sized('20G'))).Unchanged).toBe(true);
  });

  it('announces the stop of a conversion, and outlasts its timeout while that copies', async () => {
    const rig = new Rig();
    await rig.deployPlain();
    const start = await rig.start({ db }, { ...sized('1G'), options: { TimeoutSeconds: 20 } });
    expect(renderPlan(start.Plan)).toContain(
      'its data is copied, and shop_db stops for the last pass',
    );
    expect(renderPlan(start.Plan)).not.toContain('no downtime');
    rig.run(60_000);
    rig.endConversions();
    rig.run(5000);
    rig.reportPairs();
    expect((await rig.finish(start)).State).toBe('succeeded');
  });

  it('promises no checkpoint that its conversion would lose', async () => {
    const rig = new Rig();
    await rig.deployPlain();
    const next = { db: { ...db, image: 'db:2' } };
    const demand = { ...sized('1G'), 'x-shoal': { checkpoint: 'required' } };
    expect(await errorsOf(rig, next.db, demand)).toContain('shop_data loses its checkpoints');
    const automatic = await rig.plan(next, sized('1G'));
    expect([automatic.Checkpoint.State, automatic.Errors]).toEqual(['skipped', []]);
    await rig.deployPaired();
    expect((await rig.plan(next, demand)).Checkpoint.State).toBe('planned');
  });

  it('names the checkpoint that its conversion sets aside', async () => {
    const rig = new Rig();
    await rig.deployPlain();
    const warnings = async () => JSON.stringify((await rig.plan({ db }, sized('1G'))).Warnings);
    expect(await warnings()).not.toContain('checkpoint');
    const stack = rig.view.row(Table.stacks, 'shop');
    const volumes = [newCheckpointVolume({ ...rig.row().home, name: 'shop_data' })];
    const checkpoint = newCheckpoint({ id: 'c1', state: CheckpointState.checkpointKept, volumes });
    rig.fixture.change({ ops: [putRelease(stack, { ...latestRelease(stack), checkpoint })] });
    expect(await warnings()).toContain('no longer return to its checkpoint from before release 1');
  });

  it('fails with the cause of a failed conversion, and the next one tries again at once', async () => {
    const rig = new Rig();
    await rig.deployPlain();
    const start = await rig.start({ db }, sized('1G'));
    rig.run(2000);
    rig.endConversions('no loop device');
    expect((await rig.finish(start)).Failure.Cause).toContain(
      'did not get its standby: no loop device',
    );
    expect((await rig.deployPaired()).State).toBe('succeeded');
  });

  it('grows without a restart, and neither a rollback nor a file without the label undoes anything', async () => {
    const rig = new Rig();
    await rig.deployPaired();
    const start = await rig.start({ db }, sized('2G'));
    rig.run(30_000);
    expect(await stateOf(rig, start)).toBe('running');
    rig.reportPairs();
    expect((await rig.finish(start)).State).toBe('succeeded');
    expect(renderPlan((await rig.rollBack()).Plan)).toContain('keeps its 2GiB');
    expect(renderPlan((await rig.deploy({ db }, sized())).Plan)).toContain('keeps its standby');
    expect([rig.row().home.standby.sizeBytes, rig.started]).toEqual([2 * gib, ['db db:1']]);
  });

  it('releases a fix while the standby is down, and says so', async () => {
    const rig = new Rig();
    await rig.deployPaired();
    rig.nodeState('n3', NodeState.nodeDown);
    const { Plan, State } = await rig.deploy({ db: { ...db, image: 'db:2' } }, sized('1G'));
    expect([State, renderPlan(Plan)]).toEqual(['succeeded', expect.stringContaining('n3 is down')]);
    expect(await errorsOf(rig, db, sized('2G'))).toContain(
      'cannot grow: on the standby, n3: it is down',
    );
  });

  it('gives a later volume the same nodes, and numbers that nothing else uses', async () => {
    const rig = new Rig();
    rig.host('n3', { foreignMinors: ['256'], foreignPorts: ['258'] });
    await rig.deployPaired();
    expect(await errorsOf(rig, both)).toContain('shop_logs at /logs has no standby');
    const ports = [{ target: 80, published: '257', protocol: 'tcp' }];
    expect(await errorsOf(rig, { ...db, ports })).toContain('port 257 is taken');
    expect(await errorsOf(rig, pinned, sized())).toContain('fewer than two nodes with DRBD');
    expect((await rig.deployPaired({ db: both }, sized('1G', '1G'))).State).toBe('succeeded');
    expect([rig.row(), rig.row('shop_logs')].map(({ home }) => home.standby)).toMatchObject([
      { nodeId: 'n3', minor: 257, port: 257 },
      { nodeId: 'n3', minor: 259, port: 259 },
    ]);
  });

  it('fails when the image turns out to declare another volume', async () => {
    const rig = new Rig();
    rig.imageVolumes = { 'db:1': ['/data', '/config'] };
    const text = '/config, a VOLUME of its image, has no standby';
    expect((await rig.deployPaired()).Failure.Cause).toContain(text);
    expect(unmetStandbys(rig.view)[0].reason).toContain(text);
    expect(await errorsOf(rig)).toContain(text);
    const fixed = { ...db, 'x-shoal': { mounts: { '/config': 'disposable' } } };
    expect((await rig.deployPaired({ db: fixed })).State).toBe('succeeded');
  });

  it('reserves nothing for an operator or a preview', async () => {
    const rig = new Rig();
    await rig.deployPaired();
    rig.caller.context.role = 'operator';
    expect((await rig.deploy({ db: { ...db, image: 'db:2' } }, sized('1G'))).State).toBe(
      'succeeded',
    );
    expect(await errorsOf(rig, db, sized('2G'))).toContain('needs the admin role');
    const volumes = { data: { ...sized('1G').volumes.data, name: 'pr_data' } };
    const { Plan, State } = await rig.deploy(
      { db },
      { name: 'pr', volumes, options: { ExpiresSeconds: 3600 } },
    );
    expect(renderPlan(Plan)).toContain('pr_data gets no standby in a preview');
    expect([State, rig.row('pr_data').home.standby]).toEqual(['succeeded', undefined]);
  });
});

describe('the plan', () => {
  it.each(['20g', '20GB', '20 GiB', ' 20480M\r'])('reads %j', async (size) => {
    expect((await new Rig().plan({ db }, sized(size))).Standbys[0].Size).toBe(20 * gib);
  });

  it.each(['true', '20', '', '-1G', '2T'])('refuses the size %j', async (size) => {
    expect(await errorsOf(new Rig(), db, sized(size))).toMatch(
      /of volume shop_data: must be a size .* such as 20G/,
    );
  });

  it.each([
    ['no effect on a service', { ...db, labels: { 'shoal.standby': '1G' } }, {}],
    ['did you mean shoal.standby?', db, { labels: { 'shoal.stanby': '1G' } }],
    ['such as an NFS share', db, { driver_opts: { type: 'nfs', device: ':/x' } }],
    ['separate volume shop_data on each node', { ...db, 'x-shoal': { volumes: 'per-node' } }, {}],
    ['instead of global', { ...db, deploy: { mode: 'global' } }, {}],
    [
      'host path /srv/x',
      { volumes: [mount('data'), { type: 'bind', source: '/srv/x', target: '/x' }] },
      {},
    ],
    ['no other node fits; n3, n1: excluded by the constraint node.id==n2 of shop_db', pinned, {}],
    [
      'fits; n2, n3: it has 50GiB of free disk space, and needs 60.13GiB; n1: the module',
      db,
      { labels: { 'shoal.standby': '60G' } },
    ],
  ])('refuses with "%s"', async (text, service, volume) => {
    const volumes = { data: { ...sized('1G').volumes.data, ...volume } };
    expect(await errorsOf(new Rig(), service, { volumes })).toContain(text);
  });

  it('suggests a move from a home without DRBD, if two other nodes have it', async () => {
    const rig = new Rig();
    await rig.deployPlain();
    rig.host('n2', { error: 'the module drbd is missing' });
    expect(await errorsOf(rig)).toMatch(/on the home, n2: the module drbd is missing$/);
    rig.host('n1', { error: '', freeBytes: 50 * gib });
    expect(await errorsOf(rig)).toContain('"shoal volume move shop_data n1"');
  });

  it.each(['shoal.standby: 100', 'shoal.standy: 1G', '- shoal.standby=yes'])(
    'cites the line of %j',
    async (label) => {
      const { project } = fileWith(label);
      const plan = await new Rig().plan({ db }, { volumes: project.model.volumes });
      expect(withLabelLines(plan, project).Errors).toEqual([
        { Message: expect.stringMatching(/^compose.yaml:7: volumes.data: /) },
      ]);
    },
  );

  it('warns of a labelled volume that no service of any profile mounts', () => {
    const warnings = (service) => fileWith('shoal.standby: 1G', service).warnings.join('');
    expect(warnings('restart: always')).toContain('volumes.data: no service mounts this volume');
    expect(warnings('profiles: [other], volumes: [data:/data]')).toBe('');
  });

  it('warns of a host port, whose address changes in a failover', async () => {
    const planOf = async (mode) => {
      const ports = [{ target: 80, published: '8080', protocol: 'tcp', mode }];
      return renderPlan(await new Rig().plan({ db: { ...db, ports } }, sized('1G')));
    };
    expect(await planOf('host')).toContain(
      '(8080) is open only on n2, and after a failover only on n3',
    );
    expect(await planOf('ingress')).not.toContain('failover');
  });

  it('names a label that an older release stored, and applies it with --force-recreate', async () => {
    const rig = new Rig();
    const services = { db: { ...db, deploy: { placement: { constraints: ['node.id!=n1'] } } } };
    await rig.deploy(services, sized());
    const { id, current } = rig.named('db');
    const { task } = current.spec;
    const volumeLabels = (one) => new Map([...one.volumeLabels, ['shoal.standby', '1G']]);
    const mounts = task.container.mounts.map((one) => ({
      ...one,
      volumeLabels: volumeLabels(one),
    }));
    const spec = { ...current.spec, task: { ...task, container: { ...task.container, mounts } } };
    rig.fixture.change(admitService(rig.view, { kind: 'restore', id, spec }, { calendar }));
    rig.run();
    const warning = 'label shoal.standby of volume shop_data was stored by an older version';
    expect(renderPlan(await rig.plan(services, sized('1G')))).toContain(warning);
    const Services = [{ ...requestOf(services, sized('1G')).Services[0], Recreate: true }];
    const plan = await rig.plan(services, { ...sized('1G'), options: { Services } });
    expect(plan.Errors).toEqual([]);
    expect(plan.Standbys).toHaveLength(1);
    expect(renderPlan(plan)).not.toContain(warning);
  });

  it('refuses too few managers, a size below the data, and sizes that fit only one by one', async () => {
    expect(await errorsOf(new Rig(['n1']))).toContain('needs 3 managers, and the cluster has 1');
    const rig = new Rig();
    const { Errors } = await rig.plan(
      { db, log: { volumes: [mount('logs')] } },
      sized('30G', '30G'),
    );
    expect(Errors[0].Message).toContain('it has 20GiB of free disk space');
    await rig.deployPlain();
    rig.dataBytes = gib;
    expect(await errorsOf(rig)).toContain('do not fit into 1GiB: give it at least 2G');
  });
});

describe("a mount's volume label", () => {
  it('gets a home with DRBD, and is retried ever more slowly while it is a problem', async () => {
    const rig = new Rig();
    await rig.api.createService(rig.caller.context, specOf('1G'));
    rig.run();
    for (const pauseMs of [60_000, 240_000]) {
      rig.endConversions('no loop device');
      rig.run(pauseMs - 5000);
      expect(unmetStandbys(rig.view)[0].reason).toContain('no loop device');
      rig.run(10_000);
      expect([rig.row().home.nodeId, unmetStandbys(rig.view), rig.started]).toEqual(['n2', [], []]);
    }
    rig.endConversions();
    rig.reportPairs();
    rig.run(1000);
    expect(rig.running()).toHaveLength(1);
  });

  it.each([
    ['60G', 'data', 'free disk space'],
    ['1G', 'data-{{.Task.Slot}}', 'is a template'],
    ['1G', '', 'anonymous'],
  ])('of %s on %j is refused', async (size, source, text) => {
    const rig = new Rig();
    await expect(rig.api.createService(rig.caller.context, specOf(size, source))).rejects.toThrow(
      text,
    );
  });

  it('stays dormant if an older release stored it', () => {
    expect(withStandbys(new Rig().view, specOf('yes'), specOf('yes'))).toEqual(specOf('yes'));
  });
});
