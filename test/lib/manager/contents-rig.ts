import { hash } from 'node:crypto';

import { imageFileName } from '../../../common/ports/backup-stream.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { holdingChange } from '../../../manager/images/pushed/pushed-image.ts';
import { holderChange, uploadChange } from '../../../manager/stacks/files/tree-changes.ts';
import { newestLevel } from '../../../manager/store/levels.ts';
import { createOp } from '../../../manager/store/ops.ts';
import { backupRepositoryId } from '../../../manager/store/tables/backup-repositories.ts';
import { backUpCluster } from '../../../manager/backups/cluster/cluster-backup.ts';
import {
  decodeBackupJob,
  encodeBackupResult,
  newBackupResult,
  newBackupSnapshot,
} from '../../../proto/gen/backups.ts';
import * as objects from '../../../proto/gen/objects.ts';
import * as specs from '../../../proto/gen/specs.ts';
import { KeptLog } from '../fakes/kept-log.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';
import { StoreFixture } from './store-fixture.ts';

export const { signal } = new AbortController();
const platform = specs.newPlatform({ os: 'linux', architecture: 'amd64' });

/** A cluster with the nodes `broken`, whose jobs fail, `leader` and `worker`, and its location in memory. */
export class ContentsRig {
  readonly store = new StoreFixture();
  readonly clock = new VirtualClock({ wallStartMs: this.store.wallMs });
  /** Each job as `node kind location`, and its series if it has one. */
  readonly jobs: string[] = [];
  /** The leader's trees, by hash. */
  readonly archives = new Map();
  /** False if a node that loads an image cannot pass it on. */
  canSend = true;
  readonly location;
  readonly parts = {
    nodeId: 'leader',
    proposer: this.store,
    streams: { openStream: async (target) => this.#open(target) },
    clock: this.clock,
    log: new KeptLog(),
    takeBackup: async () => Uint8Array.of(1),
    trees: {
      read: (id) => [Buffer.from(this.archives.get(id))],
      putBack: async (id, archive) => {
        this.archives.set(id, Buffer.concat(await Array.fromAsync(archive)).toString());
        this.store.change(
          holderChange(this.store.view, { hash: id, nodeId: 'leader', isHeld: true }),
        );
      },
    },
  };
  #snapshots = 0;

  constructor(location = { '/b/cluster': [], '/b/images': [], '/b/trees': [] }) {
    this.location = location;
    const lifecycle = objects.newClusterLifecycle({ level: newestLevel });
    this.#create('cluster', objects.newCluster({ id: 'c', lifecycle }));
    const description = objects.newNodeDescription({
      platform,
      engineAvailable: true,
    });
    for (const id of ['broken', 'leader', 'worker'])
      this.store.node(id, {
        status: objects.newNodeStatus({ state: objects.NodeState.nodeReady, description }),
        lifecycle: objects.newNodeLifecycle({ managerAddress: id === 'leader' ? 'here' : '' }),
      });
    const spec = objects.newBackupRepositorySpec({ location: '/b', masterPassword: 'master' });
    this.#create('backupRepository', objects.newBackupRepository({ id: backupRepositoryId, spec }));
  }

  /** Adds a service with the pushed image `NAME:1`. */
  image(name, holders) {
    const imageId = `sha256:${hash('sha256', name)}`;
    const versions = [objects.newImageVersion({ imageId, holders, platform })];
    const spec = objects.newPushedImageSpec({ tag: `${name}:1`, versions });
    this.#create('pushedImage', objects.newPushedImage({ id: name, spec }));
    return this.#service(name, { image: `${name}:1@${imageId}`, pushedImage: true });
  }

  /** Adds a service that mounts a tree at `/conf`. The tree's content is the name. */
  tree(name, nodeId = 'leader') {
    const id = hash('sha256', name);
    if (nodeId === 'leader') this.archives.set(id, name);
    this.store.change(uploadChange(this.store.view, { hash: id, nodeId, wantedAtMs: 1 }));
    return this.#service(name, { trees: [specs.newTreeMount({ hash: id, target: '/conf' })] });
  }

  backUp() {
    this.jobs.length = 0;
    return backUpCluster(this.parts, { isManual: false }, signal);
  }

  #service(name, fields) {
    const task = specs.newTaskSpec({ container: specs.newContainerSpec(fields) });
    this.#create(
      'service',
      objects.newService({ id: name, spec: specs.newServiceSpec({ name, task }) }),
    );
    return this;
  }

  #create(kind, value) {
    this.store.change({ ops: [createOp({ kind, value })] });
  }

  #open({ nodeId, handler, request }) {
    if (nodeId === 'broken') throw new ShoalError('failedPrecondition', 'restic is not installed');
    const written = [];
    const answers = (handler === 'backup' ? [decodeBackupJob(request)] : [])
      .values()
      .map((job) => this.#answer(nodeId, job, Buffer.concat(written)));
    return {
      read: async () => answers.next().value,
      write: async (bytes) => written.push(bytes),
      end: () => undefined,
      [Symbol.dispose]: () => undefined,
    };
  }

  #answer(nodeId, { job: { kind, value }, repository: { location } }, bytes) {
    this.jobs.push(`${nodeId} ${kind} ${location} ${value.series ?? ''}`.trim());
    const snapshots = this.location[location];
    if (snapshots === undefined) throw new ShoalError('storageFailed', 'no answer');
    if (kind === 'dump') return snapshots.find(({ id }) => id === value.snapshot).bytes;
    if (kind === 'housekeeping')
      this.location[location] = snapshots.filter(({ id }) => !value.expiredIds.includes(id));
    if (kind === 'loadImage' && this.canSend)
      this.store.change(holdingChange(this.store.view, { ...value, nodeId, held: true }));
    if (!kind.startsWith('store')) return encodeBackupResult(newBackupResult({ snapshots }));
    const fileName = value.fileName ?? imageFileName(value.imageId);
    const id = `s${(this.#snapshots += 1)}`;
    snapshots.push({
      ...newBackupSnapshot({ ...value, id, fileName, timeMs: this.clock.wallMs() }),
      bytes,
    });
    return encodeBackupResult(newBackupResult({ snapshots: snapshots.slice(-1) }));
  }
}
