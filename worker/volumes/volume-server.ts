import type { Clock } from '../../common/ports/clock.ts';
import type { VolumeUser, EngineApi } from '../../common/ports/engine-api.ts';
import type { ServerCall } from '../../common/ports/rpc.ts';
import type { VolumeContents, HostVolume, TreeUsage } from '../../proto/ports/volume-host.ts';
import { isShoalError, refused, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { RecentResults } from '../../common/run/recent-results.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import { CopyState, newCopyRecord, type CopyRecord } from '../../proto/gen/objects.ts';
import {
  newCopyDetails,
  newCopyUsage,
  newInspectVolumesResponse,
  newMarkVolumeResponse,
  newRemoveVolumeResponse,
  type ChecksumCopyRequest,
  type ChecksumCopyResponse,
  type CopyUsage,
  type InspectVolumesRequest,
  type InspectVolumesResponse,
  type LeavePairRequest,
  type LeavePairResponse,
  type MarkVolumeRequest,
  type MarkVolumeResponse,
  type PullImageRequest,
  type PullImageResponse,
  type RemoveKeptRequest,
  type RemoveKeptResponse,
  type RemoveReplacedRequest,
  type RemoveReplacedResponse,
  type RemoveVolumeRequest,
  type RemoveVolumeResponse,
} from '../../proto/gen/volumes.ts';
import type { NodeVolumesServer } from '../../proto/rpc/volumes.ts';
import { mayLeaveVolumes } from '../task/image-volumes.ts';
import type { BackupFiles } from '../backups/port.ts';
import { digestsOf } from './digests.ts';
import { bounded, describeCopies } from './inventory.ts';
import { isLiveAt, liveRecord, usedBy, type LocalCopies } from './local-copies.ts';
import { SlowWalks, walkKey } from './slow-walks.ts';
import { isHostPath, isTaskOf, mounts } from './users.ts';
import { previewLabel } from '../../common/pure/stacks/previews.ts';
import { unlessCode } from '../../common/run/failures.ts';
import type { NodePairs } from './node-pairs.ts';
import type { LogKeeper } from '../../common/ports/log-keeper.ts';

/** How long a node walks its volumes for one request. Sizes that take longer are left out. */
export const volumeMeasureMs = 5_000;

/** How long a measurement is reused. */
const usageKeepMs = 2_000;
/** Walks that one call runs at once, so that one large volume does not hide the sizes of the others. */
const walkWidth = 2;
/** Encoded size of the copies in one response. The rest of `limits.nodeCallBytes` is for their usage. */
const listedBytes = limits.nodeCallBytes / 8;

export interface VolumeServerParts {
  readonly nodeId: string;
  readonly copies: LocalCopies;
  readonly files?: Pick<BackupFiles, 'removeReplaced'> | undefined;
  readonly pairs?: Pick<NodePairs, 'leave' | 'removeKept' | 'checksums'> | undefined;
  readonly engine: Pick<EngineApi, 'removeContainer'>;
  readonly logKeeper?: Pick<LogKeeper, 'keep'> | undefined;
  /** Pulls a task's image, as the executor does before it creates the container. */
  readonly pull: (assignment: Assignment, signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
}

/** Serves the managers' calls that inspect, mark and remove this node's copies. */
export class VolumeServer implements NodeVolumesServer {
  /** The caller runs it in the background. */
  readonly slowWalks: SlowWalks;
  readonly #parts: VolumeServerParts;
  readonly #recent: RecentResults<TreeUsage>;

  constructor(parts: VolumeServerParts) {
    this.#parts = parts;
    this.slowWalks = new SlowWalks(parts.copies.host, parts.clock);
    this.#recent = new RecentResults(() => parts.clock.nowMs(), usageKeepMs);
  }

  async inspectVolumes(
    { names, measure, digest, wantedBytes, contents }: InspectVolumesRequest,
    { signal }: ServerCall,
  ): Promise<InspectVolumesResponse> {
    const { copies, nodeId, clock } = this.#parts;
    const { host } = copies;
    const volumes = names.length === 0 ? await host.list(signal) : await this.#find(names, signal);
    const { kept } = bounded(await describeCopies({ host, nodeId }, volumes, signal), listedBytes);
    const replaced = new Map(volumes.map((volume) => [volume.name, replacedTrees(volume)]));
    const previews = new Map(volumes.map(({ name, labels }) => [name, labels[previewLabel]]));
    const usages = await this.#usages(
      measure ? [volumes, ...replaced.values()].flat() : [],
      signal,
    );
    const digests = await digestsOf({ host, clock }, digest ? volumes : [], signal);
    const found = new Map<string, VolumeContents | undefined>();
    for (const volume of contents ? volumes : [])
      found.set(volume.name, await host.contents?.(volume, signal));
    return newInspectVolumesResponse({
      ...(await copies.storageFor(wantedBytes, signal)),
      copies: kept.map((copy) =>
        newCopyDetails({
          copy: { ...copy, ...found.get(copy.name) },
          previewId: previews.get(copy.name) ?? '',
          usage: usages.get(copy.name),
          digest: digests.get(copy.name),
          activity: copies.activityOf(copy.name),
          replaced: (replaced.get(copy.name) ?? []).map(({ id, name }) => ({
            id,
            usage: usages.get(name),
          })),
        }),
      ),
    });
  }

  async markVolume(home: MarkVolumeRequest, { signal }: ServerCall): Promise<MarkVolumeResponse> {
    const { copies } = this.#parts;
    const { name } = home;
    const unmarked = async (): Promise<HostVolume | undefined> => {
      const volume = await copies.host.find(name, signal);
      if (volume === undefined || volume.pairId !== (home.pairId || undefined))
        throw new ShoalError('notFound', `this node has no volume ${name}`);
      const owner = await copies.formerOwner(volume, home, signal);
      if (owner !== undefined) throw usedBy(name, owner);
      return isLiveAt(volume, home) ? undefined : volume;
    };
    // The leader has an outdated inventory if it asks for a record that is there.
    if ((await unmarked()) === undefined) copies.refresh();
    else
      await copies.hold(
        name,
        { activity: 'recording which node has the data', preempt: false },
        signal,
        async () => {
          const volume = await unmarked();
          if (volume !== undefined) await copies.host.writeRecord(volume, liveRecord(home), signal);
        },
      );
    return newMarkVolumeResponse({});
  }

  /** A copy that is already gone is not an error, so a request can be repeated. */
  async removeVolume(
    { name, onlyStale, onlyRecord, onlyPreviewId, pairId }: RemoveVolumeRequest,
    { signal }: ServerCall,
  ): Promise<RemoveVolumeResponse> {
    const { copies } = this.#parts;
    const preempt = copies.activityOf(name)?.isBackup === true && !onlyStale && !onlyPreviewId;
    if (!preempt) this.#requireIdle(name);
    const options = { activity: 'removing', preempt };
    return await copies.hold(name, options, signal, async (hold) => {
      const volume = await copies.host.find(name, hold.signal);
      if (volume === undefined && (onlyStale || !isHostPath(name)))
        return newRemoveVolumeResponse({});
      // An outdated request is refused before it can disturb a starting task.
      if (volume && onlyStale) await this.#requireStale(volume, onlyStale, hold.signal);
      if (volume && onlyRecord) requireRecord(volume, onlyRecord);
      if (onlyPreviewId && !(await this.#isOfPreview(name, volume, onlyPreviewId, hold.signal)))
        return newRemoveVolumeResponse({ kept: true });
      await hold.excludeContainers();
      // A task that has just ended may have written since the first check.
      if (volume && onlyStale) await this.#requireStale(volume, onlyStale, hold.signal);
      const leftovers = isHostPath(name) ? [] : await this.#endedTasks(name, hold.signal);
      if (pairId) return newRemoveVolumeResponse({});
      const freedBytes = volume && (await this.#sizeOf(volume, onlyStale, hold.signal));
      for (const user of leftovers) await this.#removeContainer(user, hold.signal);
      hold.signal.throwIfAborted();
      // The engine cannot cancel a removal, so a task that preempts this job waits for its end.
      await copies.host.remove(name, signal);
      return newRemoveVolumeResponse({ freedBytes: isHostPath(name) ? 0 : (freedBytes ?? 0) });
    });
  }

  async removeReplaced(
    { name, ids }: RemoveReplacedRequest,
    { signal }: ServerCall,
  ): Promise<RemoveReplacedResponse> {
    const { copies, files } = this.#parts;
    if (files === undefined) throw new ShoalError('notImplemented', 'the node runs no restores');
    this.#requireIdle(name);
    await copies.hold(name, { activity: 'pruning', preempt: false }, signal, async (hold) => {
      const volume = await copies.host.find(name, hold.signal);
      if (volume?.replaced === undefined) return;
      for (const { id } of volume.replaced.filter((one) => ids.includes(one.id))) {
        hold.signal.throwIfAborted();
        await files.removeReplaced(volume, id);
      }
    });
    return {};
  }

  async removeKept(request: RemoveKeptRequest, call: ServerCall): Promise<RemoveKeptResponse> {
    await this.#pairs().removeKept(request, call.signal);
    return {};
  }

  async checksumCopy(
    request: ChecksumCopyRequest,
    call: ServerCall,
  ): Promise<ChecksumCopyResponse> {
    return { checksums: await this.#pairs().checksums(request, call.signal) };
  }

  async leavePair(request: LeavePairRequest, call: ServerCall): Promise<LeavePairResponse> {
    await this.#pairs().leave(request, call.signal);
    return {};
  }

  async pullImage({ assignment }: PullImageRequest, call: ServerCall): Promise<PullImageResponse> {
    if (assignment !== undefined) await this.#parts.pull(assignment, call.signal);
    return {};
  }

  #pairs(): NonNullable<VolumeServerParts['pairs']> {
    const { pairs } = this.#parts;
    if (pairs === undefined) throw new ShoalError('notImplemented', 'the node has no standbys');
    return pairs;
  }

  #requireIdle(name: string): void {
    const activity = this.#parts.copies.activityOf(name);
    if (activity !== undefined)
      throw refused(`volume ${name} is busy: ${activity.text}; try again when that has ended`);
  }

  async #find(names: readonly string[], signal: AbortSignal): Promise<readonly HostVolume[]> {
    const found: HostVolume[] = [];
    for (const name of new Set(names)) {
      // A volume of another kind is no copy.
      const volume = await unlessCode(
        'failedPrecondition',
        this.#parts.copies.host.find(name, signal),
      );
      if (volume !== undefined) found.push(volume);
    }
    return found;
  }

  /** Measures the volumes, and leaves out those whose walk fails or does not end in time. A later call gets the latter. */
  async #usages(
    volumes: readonly HostVolume[],
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, CopyUsage>> {
    const { copies, clock } = this.#parts;
    const usages = new Map<string, CopyUsage>();
    // A pair has a size even without a walk.
    for (const { name, usedBytes } of volumes)
      if (usedBytes !== undefined) usages.set(name, newCopyUsage({ sizeBytes: usedBytes }));
    const waiting = volumes.values();
    const walk = async (inner: AbortSignal): Promise<void> => {
      for (const volume of waiting) {
        const measure = (own: AbortSignal): Promise<TreeUsage> => copies.host.measure(volume, own);
        try {
          const usage =
            this.slowWalks.resultFor(volume) ??
            (await this.#recent.run(walkKey(volume), measure, inner));
          usages.set(volume.name, usageOf(volume, usage));
        } catch (error) {
          if (inner.aborted && !signal.aborted) this.slowWalks.request(volume);
          if (inner.aborted) return;
          if (!isShoalError(error)) throw error;
        }
      }
    };
    await withDeadline({ clock, durationMs: volumeMeasureMs, signal }, (inner) =>
      Promise.all(Array.from({ length: walkWidth }, () => walk(inner))),
    );
    signal.throwIfAborted();
    return usages;
  }

  /** True if the preview has created the copy, and only tasks mount it. */
  async #isOfPreview(
    name: string,
    volume: HostVolume | undefined,
    id: string,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { copies, nodeId } = this.#parts;
    const users = (await copies.host.users(signal)).filter((user) => mounts(user, name));
    return volume?.labels[previewLabel] === id && users.every((user) => isTaskOf(user, nodeId));
  }

  async #requireStale(volume: HostVolume, request: CopyRecord, signal: AbortSignal): Promise<void> {
    const { record } = volume;
    if (record?.lineage !== request.lineage)
      throw notStale(volume, 'no move of this volume has left it');
    const isLive = record.state === CopyState.copyLive;
    if (isLive && !(await this.#parts.copies.isReplaceable(volume, signal)))
      throw notStale(volume, 'tasks may have written to it');
    if (record.generation > request.generation)
      throw notStale(volume, 'it is newer than the request');
  }

  /** The size of a copy that is about to be removed. @throws ShoalError if it must be stale and has diverged */
  async #sizeOf(
    volume: HostVolume,
    onlyStale: CopyRecord | undefined,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    if (onlyStale === undefined || volume.record?.state !== CopyState.copySealed)
      return (await this.#usages([volume], signal)).get(volume.name)?.sizeBytes;
    const usage = usageOf(volume, await this.#parts.copies.host.measure(volume, signal));
    if (usage.changedSinceSeal) throw notStale(volume, 'it has changed since the move');
    return usage.sizeBytes;
  }

  /**
   * The ended tasks' containers, which keep the engine from removing the volume.
   * @throws ShoalError `failedPrecondition` if any other container mounts it
   */
  async #endedTasks(name: string, signal: AbortSignal): Promise<readonly VolumeUser[]> {
    const { copies, nodeId } = this.#parts;
    const users = (await copies.host.users(signal)).filter((user) => mounts(user, name));
    const other = users.find((user) => user.isRunning || user.isCreated || !isTaskOf(user, nodeId));
    if (other !== undefined) throw usedBy(name, other.containerName);
    return users;
  }

  async #removeContainer({ containerId, labels }: VolumeUser, signal: AbortSignal): Promise<void> {
    await this.#parts.logKeeper?.keep(containerId, 'awaited', signal);
    const options = { force: false, volumes: !mayLeaveVolumes(labels) };
    await unlessCode('notFound', this.#parts.engine.removeContainer(containerId, options, signal));
  }
}

/** The volume's replaced contents, in the form in which they can be measured. */
function replacedTrees({
  name,
  pairId,
  replaced = [],
}: HostVolume): readonly (HostVolume & { readonly id: string })[] {
  const plain = {
    labels: {},
    record: undefined,
    isEmpty: false,
    ...(pairId !== undefined && { pairId }),
  };
  return replaced.map((tree) => ({ ...plain, ...tree, name: `${name}/${tree.id}` }));
}

function usageOf({ record }: HostVolume, usage: TreeUsage): CopyUsage {
  const { sizeBytes, files, changedAtMs, fingerprint } = usage;
  const changedSinceSeal =
    record?.state === CopyState.copySealed && record.sealedFingerprint !== fingerprint;
  return newCopyUsage({ sizeBytes, files, changedAtMs, changedSinceSeal });
}

function requireRecord({ name, record }: HostVolume, expected: CopyRecord): void {
  const { lineage, generation, state } = record ?? newCopyRecord();
  if (
    lineage === expected.lineage &&
    generation === expected.generation &&
    state === expected.state
  )
    return;
  const text = `the copy of volume ${name} on this node has changed its role since it was listed`;
  throw refused(text);
}

function notStale({ name }: HostVolume, reason: string): ShoalError {
  const text = `the copy of volume ${name} on this node is not stale: ${reason}`;
  return refused(text);
}
