// Says in a plan whether its checkpoint is expected, and refuses the release that needs one in vain. The release asks the nodes again.
import type { StreamOpener } from '../../../common/ports/streams.ts';
import { unsavedAdvice } from '../../../common/pure/volumes/data-advice.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { deadlines } from '../../deadlines.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { jobsByNode } from './take-checkpoint.ts';
import type { Nodes } from '../plan/local-images.ts';
import { withRefusal } from './plan-checkpoint.ts';
import type { Planned } from '../plan/plan.ts';

export async function expectCheckpoint(
  nodes: Nodes,
  streams: StreamOpener | undefined,
  planned: Planned,
): Promise<Planned> {
  const { view, signal } = nodes;
  const { checkpoint, plan } = planned;
  if (!streams || !checkpoint || !plan.Checkpoint || plan.Errors.length > 0) return planned;
  const error = (): Error => new ShoalError('timeout', 'the node gave no estimate');
  const limit = { ...nodes, durationMs: deadlines.checkpointEstimateMs, error };
  const notSaved: string[] = [];
  const asked = jobsByNode(streams, checkpoint).map(async ({ nodeId, client, job }) => {
    try {
      const { obstacle, copied } = await withDeadline(limit, (timed) =>
        client.estimateCheckpoint(job, timed),
      );
      for (const { name, unsaved } of copied)
        if (unsaved) notSaved.push(unsavedAdvice(name, unsaved));
      return obstacle && `node ${nodeNameOf(view, nodeId)}: ${obstacle}`;
    } catch (cause) {
      if (signal.aborted || !isShoalError(cause)) throw cause;
      return undefined;
    }
  });
  const answers = await Promise.all(asked);
  const Reason = answers.find(Boolean);
  const Expected = Reason === undefined && (answers.includes(undefined) ? undefined : true);
  const Checkpoint = { ...plan.Checkpoint, Expected, Reason };
  const Warnings = [...plan.Warnings, ...notSaved.map((Message) => ({ Message }))];
  const told = { ...plan, Checkpoint, Warnings };
  const isRefused = Reason !== undefined && checkpoint.isNeeded;
  return { ...planned, notSaved, plan: isRefused ? withRefusal(told, Reason, true) : told };
}
