// Warnings about an update or a rollback that does less, or more, than its author may expect.
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { undoneGuardsText } from '../../specs/lost-guards.ts';

export function changeWarnings(
  before: ServiceSpec,
  spec: ServiceSpec,
  isRollback: boolean,
): readonly string[] {
  const undone = isRollback ? undoneGuardsText(before, spec) : undefined;
  return undone ? [undone] : [];
}
