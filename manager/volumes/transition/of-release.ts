// The transitions of a stored release.
import { PartAction, StepState, type Release } from '../../../proto/gen/objects.ts';
import { isMember, partsOf, serviceOfPart } from '../../stacks/rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import type { ServiceChange, Transition } from './transition.ts';

const actions: Readonly<Record<PartAction, ServiceChange['action']>> = {
  [PartAction.partCreate]: 'create',
  [PartAction.partUpdate]: 'update',
  [PartAction.partReplace]: 'replace',
  [PartAction.partUnchanged]: 'unchanged',
  [PartAction.partRemove]: 'remove',
  [PartAction.partOrphan]: 'orphan',
};

/** What a release that has taken no step will do. */
export function forwardTransition(view: StoreView, stack: string, release: Release): Transition {
  const services = partsOf(view, release).flatMap((part): ServiceChange[] => {
    const { name, serviceId: id, dependsOn } = part.spec;
    const action = actions[part.spec.action];
    const before = serviceOfPart(view, part);
    const spec = isMember(part) ? part.spec.service : before?.current.spec;
    const restarts = isMember(part) && action !== 'unchanged';
    const leavesFirst = action === 'remove' && dependsOn.length > 0;
    return spec ? [{ name, id, action, before, spec, restarts, leavesFirst }] : [];
  });
  return { kind: release.rollbackTo === 0 ? 'deploy' : 'rollback', view, stack, services };
}

/** What is left to do to roll a release back. */
export function backwardTransition(view: StoreView, stack: string, release: Release): Transition {
  const services = partsOf(view, release).flatMap((part): ServiceChange[] => {
    const before = serviceOfPart(view, part);
    const base = { name: part.spec.name, id: part.spec.serviceId, before };
    const isDue = part.step !== undefined && part.step.state !== StepState.stepRestored;
    if (isDue && part.before !== undefined)
      return [{ ...base, action: before ? 'update' : 'create', spec: part.before, restarts: true }];
    const action = isDue ? 'remove' : 'unchanged';
    return before ? [{ ...base, action, spec: before.current.spec, restarts: false }] : [];
  });
  return { kind: 'automatic-rollback', view, stack, services };
}
