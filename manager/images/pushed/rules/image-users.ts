import { asId } from '../../../../common/pure/ids.ts';
import { digestOf } from '../../../../common/pure/images/image-reference.ts';
import { isTerminal, isUp } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { keptSpecs } from '../../../stacks/rules/stack.ts';
import { nodeIs } from '../../../store/node-status.ts';

/** The names of the services that run a pushed image or can roll back to it, by `name:tag@id`. */
export function imageUsers(
  view: StoreView,
  options?: Parameters<typeof keptSpecs>[1],
): ReadonlyMap<string, readonly string[]> {
  const users = new Map<string, string[]>();
  for (const { id, current, previous, earlier = previous } of view.services()) {
    // After two stalled updates, tasks still run a revision that is older than both.
    const live = view.tasksOfService(id).filter((task) => !isTerminal(task));
    const revisions = new Set([current, earlier, ...live.map(({ revision }) => revision)]);
    const images = [...revisions].flatMap((revision) => {
      const container = revision?.spec.task?.container;
      return container?.pushedImage === true ? [container.image] : [];
    });
    for (const image of new Set(images))
      users.set(image, [...(users.get(image) ?? []), current.spec.name]);
  }
  for (const { name, task } of keptSpecs(view, options)) {
    const { image = '', pushedImage = false } = task?.container ?? {};
    if (pushedImage) users.set(image, [...new Set(users.get(image)).add(name)]);
  }
  return users;
}

/** The ids of the nodes that are up and run a task of a pushed image. */
export function nodesRunning(view: StoreView, imageId: string): ReadonlySet<string> {
  const tasks = view
    .services()
    .flatMap(({ id }) => view.tasksOfService(id))
    .filter((task) => digestOf(task.revision?.spec.task?.container?.image ?? '') === imageId);
  const nodes = tasks.filter(isUp).flatMap(({ nodeId }) => view.node(asId<'node'>(nodeId)) ?? []);
  return new Set(nodes.filter((node) => !nodeIs(node, 'suspect', 'down')).map(({ id }) => id));
}
