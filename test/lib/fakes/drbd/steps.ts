// What each `CopyStep` does to the model. Like DRBD, it allows much that loses data.
import { ShoalError } from '../../../../common/pure/errors.ts';
import { justCreated, type ModelCopy } from './copy.ts';

export function demand(condition: unknown, message: string): void {
  if (!condition) throw new ShoalError('failedPrecondition', message);
}

function up(copy: ModelCopy): void {
  const rivals = [...copy.host.stored.values()].filter((other) => other !== copy && other.kernel);
  demand(!rivals.some(({ spec }) => spec.minor === copy.spec.minor), 'the minor is in use');
  copy.start();
  if (copy.hasDisk) return;
  const { kernel, meta, peer } = copy;
  demand(!copy.isBroken, 'cannot read the metadata');
  demand(peer || !(kernel.session || kernel.isPrimary), 'can only attach to current data');
  // See `CopyFiles.doubtResync`.
  if (meta.wasLinked) meta.isPeerOutdated = false;
  if (copy.isUnflushed) {
    meta.needsFullSync = true;
    if (meta.ids[1] === 0) meta.disk = 'Inconsistent';
  }
  Object.assign(kernel, { disk: meta.disk, hasCrashed: meta.wasPrimary });
  if (peer) {
    if (!copy.host.network.meet(copy, peer)) kernel.disk = 'Diskless';
  } else if (meta.isPeerOutdated)
    copy.set({ peerDisk: 'Outdated', disk: meta.disk === 'Consistent' ? 'UpToDate' : meta.disk });
}

function primary(copy: ModelCopy, { isForced }): void {
  const { kernel, peer } = copy;
  if (kernel.isPrimary) return;
  demand(!kernel.isPeerPrimary, 'multiple primaries are not allowed');
  demand(peer || !kernel.session, 'the peer does not answer');
  const isForcing = isForced && copy.hasDisk && kernel.disk !== 'UpToDate';
  demand(copy.content || isForcing || kernel.disk === 'Consistent', 'need access to UpToDate data');
  // The handler's word is enough to make a `Consistent` copy current.
  if (kernel.peerDisk === 'DUnknown') {
    demand(kernel.hasPermit || isForced, 'the peer is not outdated');
    kernel.peerDisk = 'Outdated';
  }
  copy.set({
    isPrimary: true,
    discardsData: false,
    cached: [],
    disk: peer ? kernel.disk : 'UpToDate',
  });
  if (!peer?.hasDisk) copy.diverge(isForcing);
  else if (!copy.hasDisk) peer.diverge();
}

function disconnect(copy: ModelCopy): void {
  const { peer } = copy;
  copy.loseLink('StandAlone');
  peer?.loseLink('Connecting');
}

/** A disk error, with the handler `stay_apart` of the host's script. */
export function failDisk(copy: ModelCopy): void {
  copy.isBroken = true;
  if (!copy.hasDisk) return;
  copy.loseVolatile();
  copy.detach();
  if (copy.kernel.isSuspended) disconnect(copy);
}

/** `drbdadm disconnect` without `--force`: the secondary becomes outdated, and no handler runs. */
export function disconnectPolitely(copy: ModelCopy): void {
  const first = [copy, copy.peer].find((end) => end?.kernel?.isPrimary);
  if (first?.kernel.disk === 'UpToDate' && first.peer?.kernel.disk === 'UpToDate') {
    first.peer.set({ disk: 'Outdated' });
    first.set({ peerDisk: 'Outdated' });
  }
  if (copy.kernel) disconnect(copy);
}

function growFileSystem(copy: ModelCopy): void {
  demand(copy.kernel.isPrimary && copy.content, 'cannot write to the device');
  for (const end of [copy, copy.peer]) if (end) end.fileSystemBytes = copy.deviceBytes;
}

export const steps = {
  up,
  primary,
  disconnect,
  grow: growFileSystem,
  flush: (copy) => copy.kernel.disk === 'UpToDate' && copy.flush(),
  detach: (copy) => copy.detach(),
  'resume-io': (copy) => copy.release(),
  'kill-users': (copy) => copy.kernel.writers.clear(),
  'permit-alone': (copy) => (copy.kernel.hasPermit = true),
  'forbid-alone': (copy) => (copy.kernel.hasPermit = false),
  reserve: (copy, _, spec) => (copy.spec = spec),
  connect(copy, { link, discardsData }) {
    demand(!discardsData || !copy.kernel.isPrimary, 'a primary cannot discard its data');
    if (copy.kernel.connection === 'StandAlone')
      copy.set({ connection: 'Connecting', link, discardsData });
  },
  'skip-sync'(copy) {
    demand(
      copy.peer?.hasDisk && copy.hasDisk && copy.meta.ids[0] === justCreated,
      'not two new copies',
    );
    const id = copy.host.network.newId();
    for (const end of [copy, copy.peer]) {
      end.meta.ids = [id, 0, 0, 0];
      end.set({ disk: 'UpToDate', peerDisk: 'UpToDate' });
    }
  },
  format(copy) {
    growFileSystem(copy);
    for (const end of [copy, copy.peer]) end?.data.clear();
    copy.isFormatted = true;
  },
  mount(copy) {
    demand(copy.kernel.isPrimary && copy.content && copy.fileSystemBytes > 0, 'cannot mount');
    copy.kernel.mount ??= { isReadOnly: false };
  },
  unmount({ kernel }) {
    demand(kernel.writers.size === 0, 'the target is busy');
    kernel.mount = undefined;
  },
  secondary(copy) {
    demand(!copy.kernel.mount, 'the device is held open');
    copy.set({ isPrimary: false });
    copy.peer?.set({ cached: [] });
  },
  resize(copy) {
    demand(copy.peer, 'need a connection');
    copy.deviceBytes = Math.min(copy.spec.sizeBytes, copy.peer.spec.sizeBytes);
    copy.peer.deviceBytes = copy.deviceBytes;
  },
  down(copy) {
    demand(!copy.kernel.mount, 'the device is held open');
    copy.set({ isPrimary: false });
    disconnectPolitely(copy);
    if (copy.hasDisk) copy.flush();
    copy.stop();
  },
};
