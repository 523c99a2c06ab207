// A real PostgreSQL and real restic repositories around the product's log shipping. Processes stand in for the containers.
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { NodeClock } from '../../../../common/platform/clock.ts';
import { taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import * as jobs from '../../../../proto/gen/backups.ts';
import { newAssignment } from '../../../../proto/gen/dispatcher.ts';
import { newLogReplay, newLogState, newRepositoryDamage } from '../../../../proto/gen/objects.ts';
import { newContainerSpec, newTaskSpec } from '../../../../proto/gen/specs.ts';
import { runCheckJob } from '../../../../worker/backups/check-jobs.ts';
import { hostLogFiles } from '../../../../worker/backups/platform/log-files.ts';
import { Restic } from '../../../../worker/backups/platform/restic.ts';
import { ResticChecker } from '../../../../worker/backups/platform/restic-checker.ts';
import { ResticRunner } from '../../../../worker/backups/platform/restic-runner.ts';
import { ScratchSpace } from '../../../../worker/backups/platform/scratch-space.ts';
import { planReplay, readLog } from '../../../../worker/backups/rewind/replay.ts';
import { LogShippers } from '../../../../worker/backups/rewind/shippers.ts';
import { jobTags, openOrCreate } from '../../../../worker/backups/snapshots.ts';
import { diskOwner } from '../../../lib/disk-owner.ts';
import { freePort } from '../../../lib/sockets.ts';

const run = promisify(execFile);
const bin = process.env.SHOAL_TEST_POSTGRES ?? globSync('/usr/lib/postgresql/*/bin').at(-1);
const [uid, gid] = ['-u', '-g'].map((flag) => Number(execFileSync('id', [flag, 'postgres'])));

export class NativePostgres {
  readonly #stop = new AbortController();
  readonly signal = this.#stop.signal;
  root: string;
  /** The volume. */
  data: string;
  env: object;
  parts;
  shippers: LogShippers;
  #running: Promise<void>;
  #known;
  #damagedIds = [];

  static async start(): Promise<NativePostgres> {
    const rig = new NativePostgres();
    rig.root = await mkdtemp(join(tmpdir(), 'shoal-rewind-'));
    await chmod(rig.root, 0o777);
    rig.data = join(rig.root, '_data');
    const PATH = `${bin}:/usr/bin:/bin`;
    rig.env = { PATH, PGDATA: rig.data, POSTGRES_USER: 'app', PGPORT: await freePort() };
    await rig.sh('initdb -N -U app -A trust');
    await rig.startServer();
    rig.parts = rig.#parts();
    rig.restartDaemon();
    return rig;
  }

  async sh(script: string, env = {}): Promise<string> {
    const options = { uid, gid, env: { ...this.env, ...env }, cwd: this.root };
    return (await run('sh', ['-c', script], options)).stdout.trim();
  }

  startServer(flags = ''): Promise<string> {
    return this.sh(
      `pg_ctl -w -l server.log -o "-k ${this.root} -c listen_addresses=127.0.0.1 ${flags}" start`,
    );
  }

  sql(...statements: string[]): Promise<string> {
    const options = statements.map((_, at) => `-c "$SQL${at}"`).join(' ');
    const env = Object.fromEntries(statements.map((one, at) => [`SQL${at}`, one]));
    return this.sh(`psql -XAtq -v ON_ERROR_STOP=1 -h ${this.root} -U app postgres ${options}`, env);
  }

  /** The earlier shippers go on without effect, unless their job has ended them. */
  restartDaemon(): void {
    this.shippers = new LogShippers(this.parts);
    this.#running = this.shippers.run(this.signal);
  }

  access(name: string) {
    return jobs.newResticRepository({ location: join(this.root, name), password: 'secret' });
  }

  async ship(fields = {}) {
    const job = { name: 'data', path: this.data, log: this.access('log'), isUrgent: true };
    const value = jobs.newShipLogJob({ ...job, ...fields });
    const shipping = await this.shippers.serve(this.access('volume'), value, this.signal);
    this.#known = newLogState(shipping);
    return shipping;
  }

  /** Stores a base while the server's processes are stopped. */
  async backUp(): Promise<void> {
    const base = jobs.newLogBase(await this.ship());
    const pid = (await readFile(join(this.data, 'postmaster.pid'), 'utf8')).split('\n')[0];
    const all = `${pid} $(cat /proc/${pid}/task/${pid}/children)`;
    await this.sh(
      `kill -STOP ${pid}; kill -STOP ${all}; rm -rf copy; mkdir copy; cp -a _data copy; kill -CONT ${all}`,
    );
    const repository = this.parts.repository(this.access('volume'));
    await openOrCreate(repository, this.signal);
    const tag = ['shoal', ...jobTags(jobs.newBackUpVolumeJob({ base }))].join();
    const source = { directory: join(this.root, 'copy/_data'), tag, parentId: '', progress() {} };
    await repository.saveTree(source, this.signal);
  }

  plan(atMs?: number, snapshot = '') {
    const target = atMs === undefined ? undefined : newLogReplay({ atMs });
    const job = {
      log: this.access('log'),
      known: this.#known,
      target,
      snapshot,
      damagedIds: this.#damagedIds,
      command: 'restore',
    };
    const volume = this.parts.repository(this.access('volume'));
    return readLog(this.parts, volume, jobs.newReadLogJob(job), this.signal);
  }

  async #replay(atMs: number, snapshot: string) {
    const { snapshots, replay: target } = await this.plan(atMs, snapshot);
    const spec = newTaskSpec({ container: newContainerSpec({ image: 'postgres' }) });
    const services = [jobs.newOfflineService({ assignment: newAssignment({ spec }) })];
    const job = { log: this.access('log'), target, services, command: 'restore' };
    return { snapshots, replay: await planReplay(this.parts, snapshots[0], job, this.signal) };
  }

  /** Replays in the scratch space of `volume verify`, which a container would get as a mount. */
  async verify(atMs: number) {
    const { snapshots, replay } = await this.#replay(atMs, '');
    const log = {
      ...replay,
      run: async (target, signal) => {
        await run('chmod', ['755', target, `${target}/..`, `${target}/../..`]);
        return await replay.run(target, signal);
      },
    };
    const checker = this.#checker(this.access('volume'));
    return await checker.testRestore(snapshots[0], undefined, this.signal, log);
  }

  #checker(access) {
    const runner = new ResticRunner(access, { cacheDirectory: this.root });
    const scratch = new ScratchSpace(join(this.root, 'checks'), diskOwner());
    return new ResticChecker(runner, { scratch, corruptDirectory: this.root });
  }

  /** Checks the log as the leader does, for the newest base. */
  async check({ reads = false, remove = [] } = {}) {
    const access = this.access('log');
    const shipper = this.shippers.writingTo(access.location);
    const parts = { ...this.parts, shipper, checker: (one) => this.#checker(one) };
    const runJob = (kind, value) => runCheckJob(parts, access, { kind, value }, this.signal);
    const read = reads ? await runJob('readData', { part: 1, parts: 1 }) : undefined;
    const known = newRepositoryDamage({ corruptFiles: read?.suspectFiles ?? [] });
    const bases = this.access('volume');
    const expected = [(await this.parts.repository(bases).snapshots(this.signal)).at(-1).id];
    const job = jobs.newInspectRepositoryJob({ bases, expected, known, remove });
    const { inspection } = await runJob('inspect', job);
    this.#damagedIds = inspection.damage?.snapshots ?? [];
    return inspection;
  }

  /** Restores a copy, and returns what the query prints there. */
  async queryAt(atMs: number, query: string, snapshot = ''): Promise<string> {
    const { snapshots, replay } = await this.#replay(atMs, snapshot);
    const copy = join(this.root, 'restored');
    await rm(copy, { recursive: true, force: true });
    await mkdir(copy);
    await this.parts.repository(this.access('volume')).restore(snapshots[0].id, copy, this.signal);
    await chmod(copy, 0o755);
    await replay.run(copy, this.signal);
    const script = `rm -f $PGDATA/postmaster.pid; echo "$SQL" | postgres --single -c wal_level=logical postgres 2>/dev/null`;
    const text = await this.sh(script, { PGDATA: join(copy, '_data'), SQL: query });
    return [...text.matchAll(/ = "(.*)"/g)].map(([, value]) => value).join();
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#running.catch(() => undefined);
    await this.sh('pg_ctl stop -m immediate || true');
    await rm(this.root, { recursive: true, force: true });
  }

  #parts() {
    const scratch = new ScratchSpace(join(this.root, 'scratch'), diskOwner());
    const mounts = ['data'];
    const task = {
      containerId: 'db',
      isRunning: true,
      mounts,
      labels: { [taskLabels.taskId]: 't' },
    };
    return {
      clock: new NodeClock(),
      logFiles: hostLogFiles,
      scratch: (bytes, signal) => scratch.take(signal, bytes),
      repository: (access) => new Restic(access, { cacheDirectory: join(this.root, 'cache') }),
      isRead: () => false,
      copies: { host: { users: async () => [task] }, remappedRoot: async () => undefined },
      containers: { isHeld: () => false, output: (_, command) => this.#output(command) },
      offline: { run: (run, _, work) => this.#offline(run, work) },
    };
  }

  async *#output(command: string) {
    const child = spawn('sh', ['-c', command], { uid, gid, env: this.env, cwd: '/' });
    const closed = once(child, 'close');
    yield* child.stdout;
    if ((await closed)[0] !== 0) throw new ShoalError('failedPrecondition', 'the command failed');
  }

  async #offline({ service, directories }, work): Promise<void> {
    const [[path, directory]] = directories;
    const script = service.assignment.spec.container.command[2].replaceAll(path, directory);
    const ending = await this.sh(script, { PGPORT: await freePort() }).then(
      () => ({ code: 0, output: '' }),
      (error: unknown) => ({ code: error.code, output: error.stderr }),
    );
    await work({ ending: async () => ending });
  }
}
