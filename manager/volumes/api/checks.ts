import type { VolumeRequest } from '../../../proto/ports/volume-api.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { ClusterVolume, ListedCopy, VolumeCopyInfo } from '../../../proto/http/volumes.ts';
import { refuserOf } from '../../operations/ruling.ts';
import { describeVolume } from '../rules/policy.ts';
import { volumeRow } from '../rules/users.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import type { Survey } from './survey.ts';

/** @throws ShoalError `unavailable` unless the node has answered the survey */
export function checkAnswered(
  { volume, answers }: Survey,
  { NodeID, Node }: Pick<VolumeCopyInfo, 'NodeID' | 'Node'>,
): void {
  const answer = answers.get(NodeID) ?? 'it was not asked';
  if (typeof answer === 'object') return;
  const what = describeVolume(volume.Name);
  throw new ShoalError('unavailable', `cannot ask node ${Node} about ${what}: ${answer}`);
}

/**
 * Returns the token for a request that affects `copies`.
 * @throws ShoalError `conflict` if the request carries another
 */
export function checkToken(
  { token }: VolumeRequest,
  { Name, Home }: ClusterVolume,
  copies: readonly Omit<ListedCopy, 'Volume'>[],
): string {
  const states = copies.map(
    ({ NodeID, State, Empty, Kept }) =>
      `${NodeID}${Kept?.ID ?? ''}:${State}${Empty ? ':empty' : ''}`,
  );
  const current = [`${Home?.NodeID ?? ''}:${Home?.State ?? ''}`, ...states].join(',');
  if (token !== '' && token !== current) throw changedMeanwhile(Name);
  return current;
}

/**
 * The nodes' answers are valid only while the home is the same and no operation has begun.
 * @throws ShoalError `conflict`
 */
export function checkUnchanged(view: StoreView, { volume, row }: Survey): void {
  if (stateOf(volumeRow(view, volume.Name)) !== stateOf(row)) throw changedMeanwhile(volume.Name);
}

function stateOf(row: VolumeRow | undefined): string {
  return [row?.home.nodeId, row?.home.lineage, row?.home.generation, row?.operation?.id].join('/');
}

export function changedMeanwhile(name: string): ShoalError {
  const message = `${describeVolume(name)} has changed meanwhile, so nothing was done: try again`;
  return new ShoalError('conflict', message);
}

/** @throws ShoalError `conflict` if the table of operations refuses a restore of the volume */
export function checkRestorable(view: StoreView, name: string): void {
  if (refuserOf(view, 'restore', [name]) === undefined) return;
  throw new ShoalError(
    'conflict',
    `volume ${name} is busy: see "shoal volume inspect ${shellQuote(name)}"`,
  );
}
