import { equalBytes } from '../../common/pure/text/bytes.ts';
import { encodeTaskSpec } from '../../proto/gen/specs.ts';
import type { ServiceSpec, TaskSpec } from '../../proto/gen/specs.ts';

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
