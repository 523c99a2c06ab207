import { ShoalError } from '../../../common/pure/errors.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { shortName, stackOf } from '../../stacks/rules/stack.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { checkTransition } from '../../volumes/transition/check.ts';

/** Passes a change of one service through the transition check. The Docker API cannot ask, so it returns warnings. @throws ShoalError `failedPrecondition` */
export function admitData(
  view: StoreView,
  id: string,
  spec: ServiceSpec,
  before: ServiceRow | undefined,
): readonly string[] {
  const stack = stackOf(spec);
  const action = before ? 'update' : 'create';
  const change = {
    id,
    name: shortName(stack, spec),
    action,
    before,
    spec,
    restarts: true,
  } as const;
  const findings = checkTransition({ kind: 'update', view, stack, services: [change] });
  const refusal = findings.find(({ effect }) => effect === 'refuse');
  if (refusal !== undefined) throw new ShoalError('failedPrecondition', refusal.text);
  return findings.filter(({ hidesData }) => hidesData).map(({ text }) => text);
}
