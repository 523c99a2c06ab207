import { onTestFinished } from 'vitest';

import { ShoalError } from '../../../common/pure/errors.ts';
import { operationErrorCode } from '../../../common/pure/cluster/older-texts.ts';
import { RestoreDriver } from '../../../manager/backups/cluster-restore/restore-driver.ts';
import { describeRestore } from '../../../manager/backups/cluster-restore/restore-plan.ts';
import { beginRestore } from '../../../manager/backups/cluster-restore/restore-record.ts';
import { takeOver } from '../../../manager/backups/cluster-restore/takeover.ts';
import { chooseState, surveyLocation } from '../../../manager/backups/cluster-restore/survey.ts';
import { takeBackup } from '../../../manager/backups/cluster/take-backup.ts';
import { seriesOf } from '../../../manager/store/tables/volumes.ts';
import {
  activeOperation,
  failOperation,
  putOperation,
} from '../../../manager/volumes/rules/changes.ts';
import { volumeRow } from '../../../manager/volumes/rules/users.ts';
import { createOp } from '../../../manager/store/ops.ts';
import { newBackupSnapshot } from '../../../proto/gen/backups.ts';
import {
  newAuthority,
  newAuthorityKeys,
  newBackupRepository,
  newBackupRepositorySpec,
  newVolumeCopy,
  newVolumeInventory,
  NodeState,
  Table,
  VolumeOperationState,
} from '../../../proto/gen/objects.ts';
import {
  MountType,
  newContainerSpec,
  newMount,
  NodeAvailability,
  NodeRole,
} from '../../../proto/gen/specs.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';
import { volumeSpec } from './homes-rig.ts';
import { ReleasesRig } from './releases-rig.ts';
import { setPlainHome } from '../../../manager/standby/rules/lost.ts';
import { backedUpRow } from '../../../manager/backups/rules/node-copies.ts';
import { volumeRepository } from '../../../manager/backups/repository/repositories.ts';

const { signal } = new AbortController();
const storage = { location: '/moved', masterPassword: 'pw', environment: new Map() };

/** A cluster of the manager n1 and the worker n2, which is backed up, lost, and restored on the node `new`. */
export class RestoreRig extends ReleasesRig {
  /** The snapshots in each folder of the location, or the error of listing it. */
  folders = {};
  /** What `restoreContents` returns. */
  missing = [];
  readonly #clock = new VirtualClock();
  #leader;
  #snapshots = 0;
  readonly #time = {
    sleep: async () => undefined,
    nowMs: () => 0,
    wallMs: () => this.fixture.wallMs,
  };
  readonly #blank = this.view.node('n1').status.description;
  /** Answers for a volume whose snapshot is a base. */
  readLog = async () => ({});

  constructor() {
    super();
    const spec = newBackupRepositorySpec({ location: '/old', masterPassword: 'pw' });
    this.fixture.change({
      ops: [
        createOp({
          kind: 'authority',
          value: newAuthority({ id: 'c1', keys: newAuthorityKeys() }),
        }),
        createOp({ kind: 'backupRepository', value: newBackupRepository({ id: 'default', spec }) }),
      ],
    });
    this.nodeRole('n1', NodeRole.manager);
    onTestFinished(() => this.#resign());
  }

  /** Deploys services whose `volumes` are names, and whose `on` is a constraint. */
  deployWith(services, method = 'deploy') {
    const names = Object.values(services).flatMap(({ volumes = [] }) => volumes);
    const full = Object.entries(services).map(([name, { volumes = [], on, ...rest }]) => [
      name,
      {
        volumes: volumes.map((source) => ({ type: 'volume', source, target: `/${source}` })),
        ...(on && { deploy: { placement: { constraints: [on] } } }),
        ...rest,
      },
    ]);
    const volumes = Object.fromEntries(names.map((name) => [name, { name }]));
    return this[method](Object.fromEntries(full), { volumes });
  }

  /** Starts a service whose only mount is the volume `NAME-data` at /data, with these driver options. */
  serveVolume(name, options, fields = {}) {
    const mount = newMount({
      type: MountType.volume,
      source: `${name}-data`,
      target: '/data',
      volumeDriverOptions: new Map(Object.entries(options)),
      ...fields,
    });
    const container = newContainerSpec({ image: 'db:1', mounts: [mount] });
    this.service(name, volumeSpec(name, { task: { container } }));
    this.run();
  }

  /** Has the node report a copy with the record of the volume's home. */
  reportCopy(nodeId, name, fields = {}) {
    const { lineage, generation } = this.volume(name).home;
    const copies = [newVolumeCopy({ name, record: { lineage, generation, state: 0 }, ...fields })];
    this.nodeDescription(nodeId, { volumes: newVolumeInventory({ copies }) });
  }

  volume(name) {
    return volumeRow(this.view, name);
  }

  /** The ids of snapshots are `11111111`, `22222222` and so on. */
  backUp(name, fields = {}) {
    const { location } = volumeRepository({ location: '/', masterPassword: '' }, name);
    this.#store(location.slice(1), { series: seriesOf(backedUpRow(this.view, name)), ...fields });
  }

  async backUpState(fields = {}) {
    const { fixture, proposer } = this;
    const bytes = await takeBackup({ store: fixture.store, proposer, clock: this.#time }, signal);
    this.#store('cluster', { series: 'c1', bytes, ...fields });
  }

  async planRestore(options = {}) {
    const { survey, setting } = await this.#order(options);
    return describeRestore(survey, setting);
  }

  /** Takes over the present state a day later. */
  async restore(options = {}) {
    await this.backUpState();
    const order = await this.#order(options);
    this.advance(86_400_000);
    const { fixture, view } = this;
    const self = {
      nodeId: 'new',
      raftId: 9,
      managerAddress: '192.0.2.9:2377',
      nodeAddress: '192.0.2.9',
      availability: NodeAvailability.active,
      incarnation: 2,
      wallMs: fixture.wallMs,
      newSetId: this.proposer.newSetId,
    };
    const apply = ({ data }) => ({ results: fixture.applyBytes(data) });
    takeOver(
      {
        store: { view, applied: fixture.store.applied, state: fixture.store.state, apply },
        cluster: view.cluster(),
      },
      self,
    );
    for (const ops of beginRestore(view, order, self)) if (ops.length > 0) fixture.change({ ops });
    this.nodeDescription('new', { ...this.#blank, hostname: 'new' });
    this.nodeState('new', NodeState.nodeReady);
    this.started.length = 0;
    await this.changeLeader();
  }

  join(id, hostname = id) {
    this.node(id, { address: id, description: { ...this.#blank, hostname } });
  }

  async changeLeader() {
    await this.#resign();
    this.newLeader();
    const { proposer } = this;
    const stop = new AbortController();
    const { subscribe, newSetId } = proposer;
    const clock = { ...this.#time, sleep: (ms, inner) => this.#clock.sleep(ms, inner) };
    const parts = {
      proposer,
      subscribe,
      newSetId,
      clock,
      restoreContents: async () => this.missing,
    };
    this.#leader = { stop, ended: new RestoreDriver(parts, this.fixture.term).run(stop.signal) };
    await this.pass(1);
  }

  async pass(seconds = 10) {
    for (let left = seconds; left > 0; left -= 1) {
      await this.#clock.advance(1000);
      this.run(1000);
    }
  }

  /** The active operations, as `VOLUME@NODE`. */
  restoring() {
    const rows = this.view.rows(Table.volumes).filter(activeOperation);
    return rows.map(({ id, operation }) => `${id}@${operation.toNodeId}`);
  }

  /** Ends a volume's operation as the keeper does. */
  async end(name, error?) {
    const row = this.volume(name);
    const { wallMs } = this.fixture;
    const done = { ...row.operation, state: VolumeOperationState.operationDone };
    const ops = error
      ? failOperation(row, { code: operationErrorCode(error), error }, wallMs)
      : [
          putOperation(name, done),
          setPlainHome(this.view, name, this.view.node(done.toNodeId), wallMs),
        ];
    this.fixture.change({ ops });
    await this.pass();
  }

  /** `Ended`, and each step as `STATE: DETAIL` by its name. */
  async progress() {
    const { Ended, Steps } = await this.api.clusterRestore.progress(this.caller.context);
    const steps = Steps.map(({ Name, State, Detail }) => [Name, `${State}: ${Detail}`]);
    return { Ended, ...Object.fromEntries(steps) };
  }

  async resume(fields = {}) {
    await this.api.clusterRestore.resume(this.caller.context, { Location: '/moved/', ...fields });
    await this.pass();
  }

  #store(folder, fields) {
    this.#snapshots += 1;
    const id = String(this.#snapshots).repeat(8);
    const snapshot = newBackupSnapshot({ id, timeMs: this.fixture.wallMs, sizeBytes: 1024 });
    this.folders[folder] = [...(this.folders[folder] ?? []), { ...snapshot, ...fields }];
  }

  async #order({ snapshot = '', ...given }) {
    const list = async ({ location }) => {
      const found = this.folders[location.split('/').at(-1)];
      if (found instanceof Error) throw found;
      return found;
    };
    const { readLog } = this;
    const reader = { storage, clock: this.#time, list, readLog, read: async (_, one) => one.bytes };
    const defaults = {
      nodes: 1,
      rehearse: false,
      answering: [],
      addresses: [],
      freeBytes: 2 ** 30,
      localVolumes: [],
    };
    const setting = { location: storage.location, ...defaults, ...given };
    const chosen = await chooseState(reader, snapshot, signal);
    return { storage, setting, survey: await surveyLocation(reader, chosen, signal) };
  }

  async #resign() {
    this.#leader?.stop.abort(new ShoalError('notLeader', 'deposed'));
    await this.#leader?.ended.catch((error) => {
      if (error.code !== 'notLeader') throw error;
    });
  }
}
