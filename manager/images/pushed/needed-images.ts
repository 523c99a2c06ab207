import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { keptSpecs } from '../../stacks/rules/stack.ts';
import { isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { pinnedImage } from '../rules/image-pin.ts';

/** The image references that a service or a kept release runs or can roll back to, however many tasks it has. */
export function neededImages(view: StoreView): readonly string[] {
  return neededSpecs(view).flatMap((spec) => pinnedImage(view, spec) || []);
}

export function neededSpecs(view: StoreView): readonly ServiceSpec[] {
  return [...serviceSpecs(view), ...keptSpecs(view)];
}

export function serviceSpecs(view: StoreView): readonly ServiceSpec[] {
  return view.services().flatMap(({ id, current, previous, earlier = previous }) => {
    const live = view.tasksOfService(id).filter((task) => !isTerminal(task));
    const revisions = new Set([current, earlier, ...live.map(({ revision }) => revision)]);
    return [...revisions].flatMap((revision) => revision?.spec ?? []);
  });
}
