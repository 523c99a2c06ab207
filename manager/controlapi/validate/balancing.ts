import { ShoalError } from '../../../common/pure/errors.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { balancingOf, balancingProblem, isSameBalancing } from '../../store/balancing-labels.ts';
import { hasFeature } from '../../store/levels.ts';

/**
 * Validates the `shoal.lb.*` labels of a service.
 *
 * @param context the cluster level, and the spec that this one replaces, if any
 * @throws ShoalError `invalidSpec {field}`; `levelTooLow` while a manager that ignores these labels could become the leader
 */
export function checkBalancing(
  { labels }: ServiceSpec,
  context: { readonly level: number; readonly current?: ServiceSpec },
): void {
  const stored = context.current?.labels ?? new Map<string, string>();
  const problem = balancingProblem(labels, stored);
  if (problem !== undefined)
    throw new ShoalError('invalidSpec', problem, { fields: { field: 'Labels' } });
  if (
    hasFeature(context, 'balancing') ||
    balancingOf(labels) === undefined ||
    isSameBalancing(labels, stored)
  )
    return;
  throw new ShoalError(
    'levelTooLow',
    'shoal.lb.* labels need a newer version of Shoal on every manager: upgrade all managers, then try again',
  );
}
