import { formatRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import { CheckpointState, type Checkpoint } from '../../../../proto/gen/objects.ts';
import type { CheckpointSummary, OmissionKind } from '../../../../proto/http/checkpoints.ts';
import { nodeRefOf } from '../../../specs/nodes/names.ts';
import type { StoreView } from '../../../store/view.ts';
import { checkpointKeptMs, whyIncomplete } from './retention.ts';
import { isRequired } from './steps.ts';

const stateNames: Readonly<Record<CheckpointState, CheckpointSummary['State']>> = {
  [CheckpointState.checkpointWanted]: 'planned',
  [CheckpointState.checkpointTaking]: 'taking',
  [CheckpointState.checkpointKept]: 'kept',
  [CheckpointState.checkpointSkipped]: 'skipped',
  [CheckpointState.checkpointDeleted]: 'deleted',
};

/** Undefined for a copy of another stack's data, and if the release has failed before its checkpoint. */
export function checkpointView(
  view: StoreView,
  checkpoint: Checkpoint | undefined,
  hasFailed = false,
): CheckpointSummary | undefined {
  if (checkpoint?.sourceStack !== '') return undefined;
  const { state, createdAtMs, volumes, omitted } = checkpoint;
  if (hasFailed && ['planned', 'taking'].includes(stateNames[state])) return undefined;
  const isKept = state === CheckpointState.checkpointKept;
  const gap = isKept ? whyIncomplete(view, checkpoint) : undefined;
  return {
    State: gap ? 'incomplete' : stateNames[state],
    Required: isRequired(checkpoint),
    Reason: gap ?? (checkpoint.reason || undefined),
    Volumes: volumes.map(({ name, nodeId }) => ({ Name: name, Node: nodeRefOf(view, nodeId) })),
    Omitted: omitted.map(({ name, kind }) => ({ Name: name, Kind: kind as OmissionKind })),
    ...(isKept && {
      TakenAt: formatRfc3339(createdAtMs),
      ExpiresAt: formatRfc3339(createdAtMs + checkpointKeptMs),
      Release: checkpoint.release || undefined,
      Size: volumes.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      PauseSeconds: checkpoint.pausedMs / 1000,
    }),
  };
}
