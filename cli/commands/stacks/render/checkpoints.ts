import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { shortList } from '../../../../common/pure/text/phrases.ts';
import type { CheckpointSummary, OmissionKind } from '../../../../proto/http/checkpoints.ts';

const omissions: Readonly<Partial<Record<OmissionKind, string>>> = {
  shared: 'shared with another stack',
  'host-path': 'host path',
};

/** The line of a plan or a verdict. No node is asked for an estimate if the plan has errors. */
export function checkpointText(checkpoint: CheckpointSummary, hasErrors = false): string {
  const { State, Required, Reason, Volumes, Omitted, Size = 0, PauseSeconds = 0 } = checkpoint;
  const left = Omitted.map(({ Name, Kind }) => `${Name} (${omissions[Kind] ?? Kind})`);
  const rest = left.length === 0 ? '' : `; left out: ${left.join(', ')}`;
  if (Reason !== undefined)
    return `no checkpoint${State === 'planned' ? ' is expected' : ''}: ${Reason}${rest}`;
  const title = `checkpoint of ${shortList(Volumes.map(({ Name }) => Name))}`;
  if (State !== 'kept')
    return `a ${title} is taken first, so that the data can be rolled back${Required || checkpoint.Expected || hasErrors ? '' : ', but a node gave no estimate of time and room'}${rest}`;
  return `${title} taken: ${humanBytes(Size)}, paused for ${PauseSeconds.toFixed(1)} s${rest}`;
}

/** The cell of `stack history`. */
export function checkpointCell(checkpoint: CheckpointSummary | undefined): string {
  return checkpoint?.State === 'kept'
    ? humanBytes(checkpoint.Size ?? 0)
    : (checkpoint?.State ?? '');
}
