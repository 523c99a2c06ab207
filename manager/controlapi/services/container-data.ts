import { ShoalError } from '../../../common/pure/errors.ts';
import { UpdateState } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { isInProgress } from '../../orchestrator/slot/update-state.ts';
import { isSameVersion } from '../../specs/tasks/same-container.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { containerData } from '../../volumes/transition/container-data.ts';

/**
 * Refuses a change outside a release that deletes a database in a container, except the rollback of an update that has not completed.
 * @throws ShoalError `failedPrecondition`
 */
export function checkContainersKept(
  view: StoreView,
  before: ServiceRow,
  spec: ServiceSpec,
  isRollback: boolean,
): void {
  const isOpen =
    isInProgress(before.lifecycle) || before.lifecycle?.updateState === UpdateState.paused;
  if (isRollback && isOpen) return;
  const restarts = !isSameVersion(before.current.spec, spec);
  const change = {
    id: before.id,
    name: spec.name,
    action: 'update',
    before,
    spec,
    restarts,
  } as const;
  const findings = containerData({
    kind: 'update',
    view,
    stack: stackOf(spec),
    services: [change],
  });
  const loss = [...findings].find(({ effect }) => effect === 'ask');
  if (loss !== undefined) throw new ShoalError('failedPrecondition', loss.text);
}
