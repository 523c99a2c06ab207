import { composeNames } from '../../../common/pure/docker/share-targets.ts';
import type { ServiceSpec, TaskSpec } from '../../../proto/gen/specs.ts';
import { isDeployed } from '../../stacks/rules/deployed.ts';
import type { StoreView } from '../../store/view.ts';

/**
 * Adds the labels from which programs such as Traefik derive names. They are in no stored spec, so they replace no task.
 * Never add `com.docker.compose.config-hash` or `.oneoff`: Compose finds its own containers by them.
 */
export function withComposeLabels(view: StoreView, spec: ServiceSpec, task: TaskSpec): TaskSpec {
  const names = isDeployed(view, spec) ? composeNames(spec) : undefined;
  if (names === undefined || task.container === undefined) return task;
  const labels = new Map([
    ['com.docker.compose.project', names.project],
    ['com.docker.compose.service', names.service],
    ...task.container.labels,
  ]);
  return { ...task, container: { ...task.container, labels } };
}
