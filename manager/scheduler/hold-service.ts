import { newUnplacedTasks, type UnplacedTasks } from '../../proto/gen/objects.ts';
import type { Budget } from '../store/decider.ts';
import type { ServicePlacement } from './place-service.ts';
import type { UnplacedGroup } from './unplaced-tasks.ts';

/** Assigns none of a service's waiting tasks, and gives `explanation` as the reason for all of them. */
export function holdService(
  waiting: readonly UnplacedGroup[],
  explanation: string,
  budget: Budget,
): ServicePlacement {
  const explained: ServicePlacement['explained'][number][] = [];
  const unplaced: UnplacedTasks[] = [];
  for (const { nodeId, specVersion, tasks } of waiting) {
    if (nodeId === '') {
      unplaced.push(newUnplacedTasks({ specVersion, explanation }));
      continue;
    }
    for (const task of tasks.rows()) {
      if (task.explanation === explanation) continue;
      explained.push({ task, explanation });
      if (!budget.spend(1)) return { placed: [], explained, unplaced: undefined };
    }
  }
  return { placed: [], explained, unplaced };
}
