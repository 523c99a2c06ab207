import { equalBytes } from '../../common/pure/bytes.ts';
import { encodeTaskSpec } from '../../proto/gen/specs.ts';
import type { FileReference, ServiceSpec, TaskSpec } from '../../proto/gen/specs.ts';
import { compareText } from './order.ts';

/**
 * Returns `spec` with its task spec replaced by an identical one from `others`, if there is one.
 *
 * Scaling or relabelling a service creates a revision with the same task spec. Sharing the object
 * saves memory, and an identity comparison then shows that the older revision's tasks are up to
 * date.
 */
export function shareTask(spec: ServiceSpec, others: readonly ServiceSpec[]): ServiceSpec {
  if (spec.task === undefined || others.length === 0) return spec;
  const bytes = encodeTaskSpec(spec.task);
  const same = others.find(({ task }) => task !== undefined && isEncodedAs(task, bytes));
  return same === undefined ? spec : { ...spec, task: same.task };
}

function isEncodedAs(task: TaskSpec, bytes: Uint8Array): boolean {
  return equalBytes(encodeTaskSpec(task), bytes);
}

/** True when two task specs define the same container, so that a running task serves for both. */
export function isSameContainer(one: TaskSpec | undefined, other: TaskSpec | undefined): boolean {
  if (one === undefined || other === undefined || one === other) return one === other;
  return equalBytes(workBytes(one), workBytes(other));
}

/**
 * Encodes the parts of a task spec that define its container: everything except placement and
 * registry credentials.
 */
function workBytes(task: TaskSpec): Uint8Array {
  const container = task.container && {
    ...task.container,
    registryAuth: '',
    secrets: byTarget(task.container.secrets),
    configs: byTarget(task.container.configs),
  };
  return encodeTaskSpec({ ...task, container, placement: undefined });
}

/**
 * Sorts secret or config references, because `docker stack deploy` sends them in a different order
 * each time.
 */
function byTarget(references: readonly FileReference[]): readonly FileReference[] {
  return references.toSorted((one, two) => compareText(one.target, two.target));
}
