import type { ByteStream, StreamOpener } from '../../../common/ports/streams.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { newResticRepository, type CheckpointJob } from '../../../proto/gen/backups.ts';
import type { Checkpoint } from '../../../proto/gen/objects.ts';
import { asOutcome, readResult, NodeBackupClient, readJob } from './node-client.ts';
import type { NodeJobParts } from './node-jobs.ts';
import { naming } from '../../leader/node-step.ts';
import { nodeNameOf } from '../../reports/timeline/names.ts';
import { storedUnsaved } from '../rules/unsaved-data.ts';

const slowPauseMs = 3000;

/** Splits a checkpoint into the parts of its nodes, in the order of their ids. */
export function jobsByNode(
  streams: StreamOpener,
  { id, volumes, isDemanded, copyLimitMs, pauseLimitMs }: CheckpointJob,
): readonly { nodeId: string; client: NodeBackupClient; job: CheckpointJob }[] {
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
  job: CheckpointJob,
  outer: AbortSignal,
): Promise<Pick<Checkpoint, 'volumes' | 'pausedMs'>> {
  // Its end closes all streams, so one node's failure ends the pauses of the others.
  await using group = new TaskGroup(outer);
  const { signal } = group;
  const jobs = jobsByNode(parts.streams, job);
  const opening = jobs.map(async ({ nodeId, client, job: own }) => {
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
  const askedMs = parts.clock.nowMs();
  let slowest = 0;
  await Promise.all(advances.map((advance, at) => advance(arrival).then(() => (slowest = at))));
  const name = nodeNameOf(parts.proposer.view, jobs[slowest]?.nodeId ?? '');
  const results = await Promise.all(advances.map((advance) => advance(readResult))).catch(
    namingSlowest(name, jobs.length > 1 ? parts.clock.nowMs() - askedMs : 0),
  );
  const pausedMs = Math.max(0, ...results.map((one) => one.pausedMs));
  const copied = results.flatMap((one) => one.copied);
  const volumes = job.volumes.map((volume) => {
    const copy = copied.find(({ name }) => name === volume.name);
    if (!copy) throw new ShoalError('internal', `no node has confirmed volume ${volume.name}`);
    const unsaved = storedUnsaved(parts.proposer.view, copy.unsaved);
    return { ...volume, sizeBytes: copy.sizeBytes, unsaved };
  });
  return { volumes, pausedMs };
}

/** A node that gives up waiting for the others' pauses does not know which of them was late. */
function namingSlowest(name: string, waitedMs: number): (cause: unknown) => never {
  return (cause) => {
    if (!isShoalError(cause, 'conflict') || waitedMs < slowPauseMs) throw cause;
    const text = `${cause.message}; node ${name} paused only after ${Math.round(waitedMs / 1000)} s`;
    throw new ShoalError(cause.code, text, { cause, fields: cause.fields });
  };
}

async function arrival(stream: ByteStream): Promise<void> {
  if ((await readJob(stream))?.length !== 1)
    throw new ShoalError('internal', 'the job ended early');
}
