// Releases in which several tasks write to one directory, or to copies of it.
import { describe, expect, it } from 'vitest';
import { volumeProblems } from '../../../../manager/reports/problems/volume-problems.ts';
import { withReplicas } from '../../../../manager/store/replicas.ts';
import {
  newAcceptedRisk,
  newRiskAcceptance,
  newFileTree,
  newFileTreeSpec,
  newSeenDatabase,
  newTaskStatus,
  TaskState,
  newVolumeCopy,
  newVolumeInventory,
} from '../../../../proto/gen/objects.ts';
import { admit } from '../../../lib/manager/admission.ts';
import { readProject } from '../../../../node/httpapi/shapes/release-reader.ts';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { isDeclared } from '../../../../manager/volumes/rules/users.ts';
import { ReleasesRig, requestOf } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { formatTreeReference } from '../../../../common/pure/stacks/tree-mounts.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { treeFindings } from '../../../../manager/reports/problems/file-trees.ts';

const pgdata = '/var/lib/postgresql/data';
const nfs = { name: 'shop_nfs', driver_opts: { type: 'nfs', device: ':/export' } };
const project = { volumes: { data: { name: 'shop_data' }, nfs } };
const at = (target, more = {}) => ({
  volumes: [{ type: 'volume', source: 'data', target, ...more }],
});
const db = { ...at(pgdata), image: 'postgres:17' };
const policy = (volumes) => ({ 'x-shoal': { volumes } });
const startFirst = { deploy: { update_config: { order: 'start-first' } } };
const text = (notes) => notes.map(({ Message }) => Message).join('\n');
const errors = async (rig, services, more = project) =>
  text((await rig.plan(services, more)).Errors);
const problems = (rig) => text(volumeProblems(rig.view, 0));

function report(rig, node, fields) {
  const copies = [newVolumeCopy({ name: 'shop_data', ...fields })];
  rig.nodeDescription(node, { volumes: newVolumeInventory({ copies }) });
}

function scale(rig, name, replicas) {
  const {
    id: ref,
    current: { version, spec },
  } = rig.named(name);
  return admit(rig.view, { kind: 'update', ref, version, spec: withReplicas(spec, replicas) });
}

function update(rig, name, change) {
  const {
    id: ref,
    current: { version, spec },
  } = rig.named(name);
  const task = { ...spec.task, container: { ...spec.task.container, ...change } };
  return admit(rig.view, { kind: 'update', ref, version, spec: { ...spec, task } });
}

/** Leaves the service as 0.3.0 stored it when its policy was a default. */
function forgetChoice(rig, name) {
  const {
    id,
    current: { spec },
  } = rig.named(name);
  const value = { ...spec, volumes: { ...spec.volumes, isDeclared: false } };
  rig.fixture.change({ ops: [putValue(id, { kind: 'serviceSpec', value })] });
  rig.run();
}

describe('a known database', () => {
  it.each([
    ['two replicas', { ...db, scale: 2 }, '2 replicas would all write to the PostgreSQL data'],
    ['PGDATA', { ...db, ...at('/x'), environment: { PGDATA: '/x/pg' }, scale: 2 }, 'PostgreSQL'],
    ['an own image', { ...at(pgdata), scale: 2 }, '2 replicas would all write to the PostgreSQL'],
    ['its image', { ...at('/data'), image: 'host:5000/redis:7', scale: 2 }, 'Redis'],
    [
      'a host path',
      { ...at('/var/lib/mysql', { type: 'bind', source: '/srv/a' }), image: 'mariadb', scale: 2 },
      'MySQL',
    ],
    [
      'an anonymous volume',
      { ...at('/data/db', { source: undefined }), image: 'mongo', scale: 2 },
      'MongoDB',
    ],
    ['autoscaling', { ...db, scale: 2, 'x-shoal': { scale: { max: 4, cpu: '50%' } } }, 'up to 4'],
    ['the global mode', { ...db, deploy: { mode: 'global' } }, 'separate copies'],
    ['start-first on NFS', { ...db, ...at(pgdata, { source: 'nfs' }), ...startFirst }, 'two tasks'],
  ])('is refused with %s until the project sets a policy', async (_, service, cause) => {
    const rig = new ReleasesRig();
    expect(await errors(rig, { db: service })).toContain(cause);
    const allowed = { ...service, labels: { 'shoal.volumes': 'per-node' } };
    expect(await errors(rig, { db: allowed })).toBe('');
  });

  it.each([
    ['readers', { ...at(pgdata, { read_only: true }), scale: 2 }],
    ['its socket', { ...at('/var/run/postgresql'), scale: 2 }],
    ['start-first on an exclusive volume', { ...db, ...startFirst }],
  ])('is not refused for %s', async (_, service) => {
    expect(await errors(new ReleasesRig(), { db: service })).toBe('');
  });

  it('is recognised by its files, also by a scale and a rollback', async () => {
    const rig = new ReleasesRig();
    const app = { ...at('/data'), scale: 2 };
    const { Plan } = await rig.deploy({ app }, project);
    expect(text(Plan.Warnings)).toBe(
      '2 replicas share /data (volume shop_data), so they run on one node',
    );
    report(rig, 'n1', { database: 'SQLite', databaseFile: 'db/app.db' });
    expect(() => scale(rig, 'app', 3)).toThrow('3 replicas would all write to the SQLite data');
    expect(() => scale(rig, 'app', 1)).not.toThrow();
    await rig.deploy({ app: at('/data') }, project);
    await expect(rig.rollBack()).rejects.toThrow('SQLite');
    const beside = { ...at('/data', { volume: { subpath: 'files' } }), scale: 2 };
    expect(await errors(rig, { app: beside })).not.toContain('SQLite');
  });

  it('keeps the replicas of 0.3.0 as a problem, until the project allows them', async () => {
    const rig = new ReleasesRig();
    const two = { ...db, scale: 2 };
    const allowed = { ...db, scale: 2, ...policy('shared') };
    await rig.deploy({ db: allowed }, project);
    forgetChoice(rig, 'db');
    expect(problems(rig)).toMatch(/^several replicas .* can destroy its PostgreSQL data$/);
    expect(await rig.plan({ db: two }, project)).toMatchObject({ Unchanged: true });
    expect(await errors(rig, { db: { ...two, scale: 3 } })).toContain('3 replicas');
    await rig.deploy({ db: allowed }, project);
    expect([problems(rig), rig.started.length]).toEqual(['', 2]);
    expect(scale(rig, 'db', 3).spec.volumes.isDeclared).toBe(true);
  });

  it('gets no second server from another service or stack', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db }, project);
    expect(await errors(rig, { db, backup: at('/backup') })).toBe('');
    const cause = 'the service shop_db also writes to the PostgreSQL data';
    expect(await errors(rig, { db, twin: db })).toContain(cause);
    const holder = { ...db, image: 'busybox' };
    expect(await errors(rig, { db, holder })).toBe('');
    expect(await errors(rig, { db }, { ...project, name: 'crm' })).toContain(cause);
    expect(await errors(rig, { db, twin: { ...db, ...policy('shared') } })).toBe('');
    expect(await errors(rig, { renamed: db }, { ...project, options: { Prune: true } })).toBe('');
  });
});

describe('evidence', () => {
  const store = { ...at('/store'), image: 'store:1' };
  const preview = { ...project, name: 'pr' };
  const redis = { database: 'Redis', path: '/store', isServer: true };
  const verdict = async (rig, services, more = project) => {
    const { Errors, Questions } = await rig.plan(services, more);
    return text(Errors) + Questions.map(({ ID, Consent }) => `${ID} ${Consent}`).join();
  };
  async function running(service, seen) {
    const rig = new ReleasesRig();
    await rig.deploy({ db: service }, project);
    const [{ id: taskId, nodeId }] = rig.view.tasks();
    const databases = seen ? [newSeenDatabase({ taskId, ...seen })] : [];
    const copies = [newVolumeCopy({ name: 'shop_data' })];
    rig.nodeDescription(nodeId, { volumes: newVolumeInventory({ databases, copies }) });
    return rig;
  }

  it.each([
    ['chown', { ...db, command: ['sh', '-c', 'mkdir -p x && chown -R postgres .'] }, /^$/],
    [
      'a client',
      { ...db, command: ['pg_receivewal', '-h', 'postgres', '-U', 'postgres'] },
      /^server\S+ explicit$/,
    ],
    ['an unknown program', at(pgdata), /^server\/other\/shop_data explicit$/],
    [
      'chown before the server',
      { ...db, command: ['sh', '-c', 'chown 1 .; postgres'] },
      /also writes/,
    ],
  ])('decides about %s beside a server', async (_, other, expected) => {
    expect(await verdict(await running(db), { db, other })).toMatch(expected);
  });

  it('lets replicas of file tools mount the path of a database', async () => {
    const tools = { ...at(pgdata), command: ['sleep', '1d'], scale: 2 };
    expect(await verdict(new ReleasesRig(), { tools })).toBe('');
  });

  it('asks about a possible second server once, and refuses it outside a release', async () => {
    const rig = await running(db);
    await rig.deploy({ db, other: at('/backup') }, project);
    const mounts = rig.named('db').current.spec.task.container.mounts;
    expect(() => update(rig, 'other', { mounts })).toThrow('run a server on');
    const options = { Answers: ['server/third/shop_data'] };
    await rig.deploy({ db, other: at('/backup'), third: at(pgdata) }, { ...project, options });
    expect(await verdict(rig, { db, third: { ...at(pgdata), user: 'other' } })).toBe('');
  });

  it('keeps other stacks and replicas off a server that a node has seen', async () => {
    const rig = await running(store, redis);
    for (const services of [{ db: { ...store, image: 'built:2' } }, { renamed: store }])
      expect(await verdict(rig, services, preview)).toContain('also writes to the Redis data');
    expect(await verdict(rig, { db: { ...store, scale: 2 } })).toContain('all write to the Redis');
    expect(await verdict(rig, { backup: at('/backup') }, preview)).toBe('');
  });

  it("lets stacks share a volume until it has a server's files", async () => {
    const rig = await running(store);
    report(rig, 'n1', { database: 'SQLite', databaseFile: 'app.db' });
    expect(await verdict(rig, { db: store }, preview)).toBe('');
    report(rig, 'n1', { database: 'Redis', databaseFile: 'dump.rdb' });
    expect(await verdict(rig, { db: store }, preview)).toContain('also writes');
    expect(await verdict(rig, { db: store, worker: store })).toBe('');
  });

  it('lets servers use different subdirectories', async () => {
    const [a, b] = ['/store/a', '/store/b'].map((DIR) => ({ ...store, environment: { DIR } }));
    expect(await verdict(await running(a, { ...redis, path: '/store/a' }), { db: a, b })).toBe('');
  });

  it('names a database in a container, and asks before that is replaced', async () => {
    const rig = await running({}, { database: 'SQLite', path: '/app/a.db' });
    expect(text((await rig.plan({ db: {} })).Warnings)).toContain('outside every volume');
    expect(await verdict(rig, { db: { image: 'db:2' } })).toBe('container/db//app/a.db explicit');
    expect(await verdict(rig, { db: { scale: 0 } })).toBe('container/db//app/a.db explicit');
    expect(await verdict(rig, { db: { scale: 2 } })).toBe('fork/db//app/a.db explicit');
    const disposable = { image: 'db:2', 'x-shoal': { mounts: { '/app': 'disposable' } } };
    expect(await verdict(rig, { db: disposable })).toBe('');
    const spec = newRiskAcceptance({ instance: rig.named('db').id });
    const value = newAcceptedRisk({ id: 'database-no-volume:shop_db', spec });
    rig.fixture.change({ ops: [createOp({ kind: 'acceptedRisk', value })] });
    expect(await verdict(rig, { db: { image: 'db:2' } })).toBe('');
  });

  it('asks before a container with a database is recreated, or must leave its node', async () => {
    const rig = await running({}, { database: 'SQLite', path: '/app/a.db' });
    const elsewhere = { deploy: { placement: { constraints: ['node.id==other'] } } };
    expect(await verdict(rig, { db: elsewhere })).toContain('container/db//app/a.db');
    const Services = requestOf({ db: {} }).Services.map((one) => ({ ...one, Recreate: true }));
    expect(await verdict(rig, { db: {} }, { options: { Services } })).toContain(
      'container/db//app/a.db',
    );
  });

  it('keeps a container with a database from a change outside a release', async () => {
    const rig = await running({}, { database: 'SQLite', path: '/app/a.db' });
    expect(() => update(rig, 'db', { env: ['A=1'] })).toThrow('shop_db will LOSE the SQLite data');
    expect(() => scale(rig, 'db', 0)).toThrow('shoal risk accept database-no-volume:shop_db');
    expect(() => scale(rig, 'db', 2)).toThrow('each replica would have its own');
  });

  it('keeps a container with a database from a removal that keeps the volumes', async () => {
    const rig = await running({}, { database: 'SQLite', path: '/app/a.db' });
    const refusal = /nothing was removed.*shoal risk accept database-no-volume:shop_db/;
    const down = { Verb: 'down', Waves: [[rig.named('db').id]] };
    await expect(rig.api.stacks.command(rig.caller, 'shop', down)).rejects.toThrow(refusal);
    await expect(rig.api.stacks.remove(rig.caller, 'shop', false)).rejects.toThrow(refusal);
    await expect(rig.api.removeService(rig.caller.context, 'shop_db')).rejects.toThrow(refusal);
    expect((await rig.api.stacks.remove(rig.caller, 'shop', true)).Services).toEqual(['db']);
  });

  it('does not ask before a rollback returns to several replicas', async () => {
    const rig = new ReleasesRig();
    for (const count of [2, 1]) await rig.deploy({ db: { scale: count } }, project);
    const { id: taskId, nodeId } = [...rig.view.tasks()].find(({ slot }) => slot === 1);
    const databases = [newSeenDatabase({ taskId, database: 'SQLite', path: '/app/a.db' })];
    rig.nodeDescription(nodeId, { volumes: newVolumeInventory({ databases }) });
    expect(await verdict(rig, { db: { scale: 2 } })).toContain('fork/db/');
    const { Plan } = await rig.api.stacks.rollBack(rig.caller, 'shop', { PlanOnly: true });
    expect(Plan.Questions).toEqual([]);
  });

  it('names a RocksDB by its directory, and says when the new mount may have the data', async () => {
    const rig = await running({}, { database: 'RocksDB', path: '/app/queue/MANIFEST-000006' });
    expect((await rig.plan({ db: at('/app') }, project)).Questions).toMatchObject([
      { ID: 'container/db//app/queue', Text: expect.stringContaining('unless you have copied') },
    ]);
  });

  it('spares the volumes that down has kept in a prune', async () => {
    const rig = await running(store);
    await rig.api.stacks.remove(rig.caller, 'shop', false);
    rig.run(1000);
    expect(['shop_data', 'other'].map((name) => isDeclared(rig.view, name))).toEqual([true, false]);
  });

  it('lets a SQLite file move into a mounted directory without a false alarm', async () => {
    const rig = await running(at('/data/a.db'), { database: 'SQLite', path: '/data/a.db' });
    const next = { db: at('/data', { source: 'dir' }) };
    const plan = await rig.plan(next, { volumes: { dir: { name: 'shop_dir' } } });
    expect(plan.Questions[0].Text).toContain('unless you have copied it into the mount at /data');
    expect(text(plan.Warnings)).not.toContain('write-ahead log');
  });

  const expiring = { ...preview, options: { ExpiresSeconds: 3600 } };
  const borrowing = { ...expiring, volumes: { data: { name: 'shop_data', external: true } } };
  it.each(['scaled to 0', 'down'])('keeps a preview off a database that is %s', async (how) => {
    const rig = await running(store);
    if (how === 'down') await rig.api.stacks.remove(rig.caller, 'shop', false);
    else await rig.deploy({ db: { ...store, scale: 0 } }, project);
    rig.run(1000);
    expect(await verdict(rig, { db: store }, borrowing)).toBe('');
    report(rig, 'n1', { database: 'Redis', databaseFile: 'dump.rdb' });
    expect(await verdict(rig, { db: store }, borrowing)).toContain('Redis data of the stack shop');
    expect(await verdict(rig, { db: store }, { ...project, name: 'heir' })).toBe('');
  });

  it('says to remove a preview that has the database', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db }, expiring);
    expect(await verdict(rig, { db })).toContain('remove the preview stack pr');
  });

  it('shows commits that a node has set aside', () => {
    const rig = new ReleasesRig();
    rig.nodeDescription('n1', {
      volumes: newVolumeInventory({ databasesSetAside: ['/x/a.db', '/x/b.log'] }),
    });
    expect(problems(rig)).toContain('only in the copy /x/a.db on n1');
    expect(problems(rig)).toContain('only in the write-ahead log /x/b.log on n1');
  });
});

describe("replicas with a writable copy of the project's files", () => {
  const hash = 'a'.repeat(64);
  const web = { ...at('/uploads', { type: 'bind', source: '/p/uploads' }), scale: 2 };
  const shipping = (facts) => ({
    projectMount: () => ({
      mount: { Type: 'volume', Source: 'shop_data', Target: '/uploads' },
      labels: { 'shoal.files': formatTreeReference({ hash, target: '/uploads', writable: true }) },
      hasHome: false,
      ...facts,
    }),
  });
  const uploads = shipping({ dataCopy: 'shop_data' });
  const nodes = (rig) => new Set([...rig.view.tasks()].map(({ nodeId }) => nodeId)).size;
  const withTree = () => {
    const rig = new ReleasesRig();
    const value = newFileTree({
      id: hash,
      spec: newFileTreeSpec({ wantedAtMs: rig.fixture.wallMs }),
    });
    rig.fixture.change({ ops: [createOp({ kind: 'fileTree', value })] });
    return rig;
  };

  it('advises to stop first and to mount a directory if a SQLite file conflicts', async () => {
    const rig = withTree();
    await rig.deploy({ web: { ...web, scale: 1 } }, uploads);
    const [{ id: taskId, nodeId }] = rig.view.tasks();
    const value = newTaskStatus({ state: TaskState.running, notice: 'not updated: /uploads' });
    rig.fixture.change({ ops: [putValue(taskId, { kind: 'taskStatus', value })] });
    const databases = [newSeenDatabase({ taskId, database: 'SQLite', path: '/uploads' })];
    rig.nodeDescription(nodeId, { volumes: newVolumeInventory({ databases }) });
    const { remedy } = treeFindings({ view: rig.view, isReachable: () => true }).at(-1);
    expect(remedy).toMatch(/^stop the service.*mount that directory.*--accept/);
  });

  it('share one that may hold data', async () => {
    const rig = withTree();
    const { Plan } = await rig.deploy({ web }, uploads);
    expect([nodes(rig), text(Plan.Warnings)]).toEqual([
      1,
      expect.stringContaining('share /uploads'),
    ]);
    expect(await rig.plan({ web }, uploads)).toMatchObject({ Unchanged: true });
  });

  it('go on sharing it when a CLI of 0.3.0 deploys the project', async () => {
    const rig = withTree();
    await rig.deploy({ web }, uploads);
    const request = requestOf({ web }, uploads);
    delete request.Services[0].Volumes;
    const old = readProject(new JsonFields(request), String);
    expect(await rig.api.stacks.plan(rig.caller, 'shop', old)).toMatchObject({ Unchanged: true });
  });

  it('are refused if the files are a database', async () => {
    const seeded = shipping({ database: { Volume: 'shop_data', Name: 'SQLite' } });
    expect(await errors(withTree(), { web }, seeded)).toContain('SQLite');
  });

  it('keep separate copies, which are a problem once they are written to', async () => {
    const rig = withTree();
    await rig.deploy({ web }, shipping());
    report(rig, 'n1', {});
    expect([nodes(rig), problems(rig)]).toEqual([2, '']);
    expect(await rig.plan({ web }, uploads)).toMatchObject({ Unchanged: true });
    report(rig, 'n2', { hasOwnFiles: true });
    expect(problems(rig)).toMatch(/separate copies of volume shop_data on n1, n2$/);
    await rig.deploy({ web: { ...web, ...policy('per-node') } }, uploads);
    expect([problems(rig), rig.started.length]).toEqual(['', 2]);
  });
});
