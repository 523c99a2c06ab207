import type { VNode } from 'preact';

import type { CheckpointSummary } from '../../../proto/http/checkpoints.ts';
import { TimeUntil } from '../../components/time-ago.tsx';
import { bytes } from '../../model/format.ts';

/** The copy of the stack's data from before a release, or why there is none. */
export function Checkpoint({ checkpoint }: { readonly checkpoint: CheckpointSummary }): VNode {
  const { State, Reason, Volumes, Omitted, Size, ExpiresAt } = checkpoint;
  const volumes = Volumes.map(({ Name, Node }) => `${Name} on ${Node}`).join(', ');
  const state = checkpoint.Expected === false ? 'not expected' : State;
  return (
    <div class="detail">
      <strong>Checkpoint {State === 'taking' ? 'in progress' : state}:</strong>{' '}
      {Reason ?? `${volumes || 'the data'}, from before this release`}
      {Omitted.length > 0 && ` · leaves out ${Omitted.map(({ Name }) => Name).join(', ')}`}
      {ExpiresAt && ` · ${bytes(Size ?? 0)} · expires `}
      {ExpiresAt && <TimeUntil time={ExpiresAt} />}
    </div>
  );
}
