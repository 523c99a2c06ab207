import type { ByteStream, StreamOpener } from '../../../common/ports/streams.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { newResticRepository, type CheckpointJob } from '../../../proto/gen/backups.ts';
import type { Checkpoint } from '../../../proto/gen/objects.ts';
import {
  arrival,
  asOutcome,
  readResult,
  NodeBackupClient,
} from '../../backups/repository/node-client.ts';
import type { NodeJobParts } from '../../backups/repository/node-jobs.ts';
import { naming } from '../../leader/node-step.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { storedText } from '../../backups/rules/backups.ts';

type Wanted = CheckpointJob & Partial<Pick<Checkpoint, 'isNeeded'>>;

/** Splits a checkpoint into the parts of its nodes, in the order of their ids. */
export function jobsByNode(
  streams: StreamOpener,
  checkpoint: Wanted,
): readonly { nodeId: string; client: NodeBackupClient; job: CheckpointJob }[] {
  const { id, volumes, isDemanded, isNeeded, pauseLimitMs } = checkpoint;
  const copyLimitMs = isNeeded ? Number.MAX_SAFE_INTEGER : checkpoint.copyLimitMs;
  const shared = { id, isDemanded, copyLimitMs, pauseLimitMs };
  return [...new Set(volumes.map(({ nodeId }) => nodeId))].toSorted().map((nodeId) => ({
    nodeId,
    client: new NodeBackupClient(streams, nodeId, newResticRepository()),
    job: { ...shared, volumes: volumes.filter((one) => one.nodeId === nodeId) },
  }));
}

/** Has the volumes' nodes copy them at one instant. @throws ShoalError, which names the node, unless all confirm their copies */
export async function takeCheckpoint(
  parts: NodeJobParts,
  job: Wanted,
  outer: AbortSignal,
): Promise<Pick<Checkpoint, 'volumes' | 'pausedMs'>> {
  // Its end closes all streams, so one node's failure ends the pauses of the others.
  await using group = new TaskGroup(outer);
  const { signal } = group;
  const opening = jobsByNode(parts.streams, job).map(async ({ nodeId, client, job: own }) => {
    const named = naming(nodeNameOf(parts.proposer.view, nodeId), signal);
    const stream = await client.checkpoint(own, signal).catch(named);
    await arrival(stream).catch(named);
    return <Result>(read: (from: ByteStream) => Promise<Result>): Promise<Result> =>
      stream
        .write(Uint8Array.of(0))
        .then(() => read(stream), asOutcome)
        .catch(named);
  });
  const advances = await Promise.all(opening);
  // A node serves one pause at a time. In a fixed order, two checkpoints cannot wait for each other.
  for (const advance of advances) await advance(arrival);
  await Promise.all(advances.map((advance) => advance(arrival)));
  const results = await Promise.all(advances.map((advance) => advance(readResult)));
  const pausedMs = Math.max(0, ...results.map((one) => one.pausedMs));
  const copied = results.flatMap((one) => one.copied);
  const volumes = job.volumes.map((volume) => {
    const copy = copied.find(({ name }) => name === volume.name);
    if (!copy) throw new ShoalError('internal', `no node has confirmed volume ${volume.name}`);
    const unsaved = copy.unsaved && storedText(copy.unsaved);
    return { ...volume, sizeBytes: copy.sizeBytes, unsaved };
  });
  return { volumes, pausedMs };
}
