import { onTestFinished } from 'vitest';

import { systemCalendar } from '../../../common/platform/calendar.ts';
import { sha256 } from '../../../manager/ca/signer/public-key.ts';
import { ControlApi } from '../../../manager/api.ts';
import { leadVolumes } from '../../../manager/volumes/cluster-volumes.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import {
  BackupPass,
  decodeBackupJob,
  encodeBackupResult,
  newBackupResult,
  newBackupSnapshot,
  newLogShipping,
} from '../../../proto/gen/backups.ts';
import { newCopyRecord } from '../../../proto/gen/objects.ts';
import { context, ControlRig } from './control-rig.ts';
import { fakeInspection } from './fake-inspection.ts';
import { HomesRig, volumeSpec } from './homes-rig.ts';
import { KeptLog } from '../fakes/kept-log.ts';
import { noCa } from '../fakes/no-signer.ts';
import { StoreProposer } from './store-proposer.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';

export const admin = { ...context, role: 'admin' };
export const operator = { ...context, role: 'operator' };

const passNames = {
  0: 'pause',
  1: 'warm',
  2: 'stopped',
  3: 'command',
  330: 'flush',
  331: 'standby',
};

/** Housekeeping is `forget` with a retention, and else `prune`, which only the hooks see. */
function stepOf({ kind, value }) {
  if (kind === 'housekeeping') return value.keep ? 'forget' : 'prune';
  return kind === 'backUp' ? passNames[value.pass] : kind;
}

const backgroundSteps = new Set(['prune', 'inspect', 'readData', 'checkSwap', 'shipLog']);

/** A leader with its deciders and its control API on n1, and nodes whose restic jobs are scripted. It starts at midnight UTC. */
export class BackupsRig extends HomesRig {
  readonly clock = new VirtualClock({ wallStartMs: this.fixture.wallMs });
  readonly proposer = new StoreProposer(this.fixture);
  /** Each job as `KIND@NODE`, or for a backup as `PASS@NODE`. Prunes and checks are left out. */
  steps = [];
  /** The jobs in full, with the tasks of `db` that ran when each began. */
  jobs = [];
  /** Runs before a job of that kind or pass, and may throw or wait. */
  hooks = {};
  /** What a node reports of a backup's pause. */
  pause = {};
  /** What the nodes add to the result of a backup. */
  reported = {};
  /** Why a pause cannot save a volume, by its name. */
  stopReasons = {};
  /** What a node finds at the end of the log. */
  logEnd = {};
  /** What a home reports of a database's log, given the job. */
  shipping = (): object => ({
    chain: 'a',
    position: 8,
    untilMs: this.clock.wallMs(),
    isCurrent: true,
  });
  isAppendOnly = false;
  /** By location. */
  readonly repositories = new Map();
  readonly streams = { openStream: async (target, signal) => this.#open(target, signal) };
  /** Responds to a call of `NodeVolumes`, given the node's id and the request. */
  onCall = (): object => {
    throw new ShoalError('unavailable', 'the node does not respond');
  };
  readonly api = new ControlApi({
    ...new ControlRig().parts,
    ca: { ...noCa, signer: { ...noCa.signer, sha256 }, clock: this.clock },
    nodeId: 'n1',
    proposer: this.proposer,
    streams: this.streams,
    calls: { channelTo: (id) => ({ unary: async (_, request) => this.onCall(id, request) }) },
    wallMs: () => this.clock.wallMs(),
    newSetId: this.proposer.newSetId,
    newServiceId: () => `s${(this.#ids += 1)}`,
  });
  readonly backups = this.api.volumeBackups;
  #ids = 0;
  #term;

  constructor(level?) {
    super(level);
    this.#lead();
    onTestFinished(() => this.resign());
  }

  async resign() {
    this.#term.stop.abort(new ShoalError('notLeader', 'deposed'));
    await this.#term.ended.catch((error) => {
      if (error.code !== 'notLeader') throw error;
    });
  }

  /** Ends the term, lets `withoutLeaderMs` pass, and begins the next. */
  async changeLeader(withoutLeaderMs = 0) {
    await this.resign();
    await this.clock.advance(withoutLeaderMs);
    this.fixture.term += 1;
    this.#lead();
    await this.pass();
  }

  /** Lets the leader, the deciders and the nodes work for `durationMs`. */
  async pass(durationMs = 0) {
    const endMs = this.clock.nowMs() + durationMs;
    do {
      for (let seen; seen !== this.view.revision; await this.clock.settle()) {
        seen = this.view.revision;
        this.advance(this.clock.wallMs() - this.fixture.wallMs);
        this.run();
      }
      const nextMs = Math.min(this.clock.nextDueMs() ?? Infinity, endMs);
      if (nextMs === this.clock.nowMs() && this.clock.nextDueMs() !== nextMs) break;
      await this.clock.advance(nextMs - this.clock.nowMs());
    } while (this.clock.nowMs() <= endMs);
  }

  setRepository(fields = {}) {
    return this.backups.setRepository(admin, { Location: 's3:host/bucket', ...fields });
  }

  /** Creates or updates a service whose `shoal.backup.*` labels are `backup`. Returns the warnings. */
  async deploy(backup, { name = 'db', as = admin, rollback = false, ...options } = {}) {
    const own = Object.entries(backup).map(([key, value]) => [`shoal.backup.${key}`, value]);
    const labels = { ...options.labels, ...Object.fromEntries(own) };
    const spec = volumeSpec(name, { constraints: ['node.id!=n1'], ...options, labels });
    const row = this.serviceNamed(name);
    const { warnings } = await (row === undefined
      ? this.api.createService(as, spec)
      : this.api.updateService(as, name, row.current.version, spec, { rollback }));
    await this.pass();
    return warnings;
  }

  /** Lets the volume's home report data. */
  async fill(name, fields = {}) {
    const { nodeId, lineage, generation } = this.volume(name).home;
    this.copy(nodeId, name, { record: newCopyRecord({ lineage, generation }), ...fields });
    await this.pass();
  }

  async backUp(name = 'data') {
    await this.backups.request(operator, name);
    await this.pass();
    return await this.backups.status(operator, name);
  }

  async restore(fields = {}) {
    const request = { Name: 'data', Snapshot: '', To: '', DryRun: false, ...fields };
    const response = await this.backups.restore(admin, request);
    await this.pass();
    return response;
  }

  /** Returns the steps since the last call. */
  takeSteps() {
    return this.steps.splice(0);
  }

  #lead() {
    const stop = new AbortController();
    const { proposer, clock, streams } = this;
    const parts = {
      proposer,
      clock,
      streams,
      calendar: systemCalendar,
      nodeId: 'n1',
      images: { fetchForMove: async () => undefined },
      takeBackup: async () => new Uint8Array(1),
      subscribe: proposer.subscribe,
      newSetId: proposer.newSetId,
      channelTo: () => ({ unary: async () => ({}) }),
      log: new KeptLog(),
    };
    this.#term = { stop, ended: leadVolumes(parts, this.fixture.term, stop.signal) };
  }

  #open({ nodeId, request }, signal) {
    const { repository, job } = decodeBackupJob(request);
    const step = stepOf(job);
    const running = this.serviceNamed('db') && this.running('db');
    if (!backgroundSteps.has(step)) this.steps.push(`${step}@${nodeId}`);
    if (step !== 'prune') this.jobs.push({ step, nodeId, repository, running, ...job.value });
    const stopReason = step === 'pause' && this.stopReasons[job.value.name];
    let isRead = false;
    // A job that shares its pause waits for an answer at each of three points.
    let points = job.value.sharesPause && !this.reported.stopReason && !stopReason ? 3 : 0;
    let answer;
    const read = async () => {
      await answer?.promise;
      if (points > 0) {
        points -= 1;
        answer = Promise.withResolvers();
        return Uint8Array.of(0);
      }
      if (isRead) return undefined;
      isRead = true;
      await this.hooks[step]?.(signal);
      if (stopReason) return encodeBackupResult(newBackupResult({ stopReason }));
      if (step === 'dump') return new TextEncoder().encode(`dump of ${job.value.snapshot[0]}`);
      return encodeBackupResult(newBackupResult(this.#result(nodeId, repository, job)));
    };
    return {
      read,
      write: async () => answer?.resolve(),
      end: () => undefined,
      [Symbol.dispose]: () => undefined,
    };
  }

  #result(nodeId, { location, password }, { kind, value }) {
    const stored = this.repositories.get(location) ?? { password, snapshots: [] };
    if (kind === 'shipLog') return { shipping: newLogShipping(this.shipping(value)) };
    if (kind === 'readLog')
      return {
        snapshots: stored.snapshots.slice(-1),
        replay: value.target && { ...value.target, ...this.logEnd },
      };
    if (kind === 'housekeeping')
      return { isAppendOnly: this.isAppendOnly, snapshots: stored.snapshots };
    if (stored.password !== password) throw new ShoalError('permissionDenied', 'wrong password');
    if (kind === 'check' || kind === 'backUp') this.repositories.set(location, stored);
    if (kind === 'readData') return { suspectFiles: stored.corruptFiles ?? [] };
    if (kind === 'inspect') return { inspection: fakeInspection(stored, value) };
    if (kind !== 'backUp' && kind !== 'storeFile') return { snapshots: stored.snapshots };
    if (value.pass === BackupPass.passFlush) return { ...this.reported, repositoryId: 'repo' };
    if (value.pass === BackupPass.passWarm) return { warmSnapshotId: 'warm' };
    const snapshot = newBackupSnapshot({
      id: `${stored.snapshots.length + 1}`.padEnd(64, 'a'),
      timeMs: this.clock.wallMs(),
      hostname: nodeId,
      series: value.series,
      base: value.base,
      set: value.set ?? '',
      partners: value.partners ?? [],
      fileName: value.pass === BackupPass.passCommand ? 'dump' : '',
    });
    stored.snapshots.push(snapshot);
    return { ...this.reported, snapshots: [snapshot], ...this.pause };
  }
}
