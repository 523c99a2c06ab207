import { ShoalError } from '../../../common/pure/errors.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { hasFeature } from '../../store/levels.ts';
import {
  asksToRebalance,
  drainLabel,
  moveLabelValue,
  rebalanceLabel,
} from '../../store/move-labels.ts';

const allowedValues: ReadonlyMap<string, readonly string[]> = new Map([
  [drainLabel, ['auto', 'stop-first']],
  [rebalanceLabel, ['auto', 'manual']],
]);

/**
 * Validates the labels `shoal.drain` and `shoal.rebalance`. An unchanged label passes, because an
 * older release stored them unchecked.
 *
 * @param context the cluster level, and the spec that this one replaces, if any
 * @throws ShoalError `invalidSpec {field}`; `levelTooLow` while a manager that cannot rebalance could become the leader
 */
export function checkMoveLabels(
  spec: ServiceSpec,
  { level, current }: { readonly level: number; readonly current?: ServiceSpec },
): void {
  const isChanged = (name: string): boolean => spec.labels.get(name) !== current?.labels.get(name);
  for (const [name, allowed] of allowedValues) {
    const value = moveLabelValue(spec, name);
    if (value === undefined || !isChanged(name) || allowed.includes(value)) continue;
    throw new ShoalError(
      'invalidSpec',
      `invalid value ${JSON.stringify(spec.labels.get(name))} for label ${name}: must be ${allowed.join(' or ')}`,
      { fields: { field: 'Labels' } },
    );
  }
  if (hasFeature({ level }, 'moves') || !asksToRebalance(spec) || !isChanged(rebalanceLabel))
    return;
  throw new ShoalError(
    'levelTooLow',
    `label ${rebalanceLabel} needs a newer version of Shoal on every manager: upgrade all managers, then try again`,
  );
}
