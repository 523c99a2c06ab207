// The user's choice to let several tasks write to a service's data.
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { databaseHold } from '../../volumes/rules/databases/extra-replicas.ts';
import { holdText } from '../../volumes/rules/holds.ts';
import { firstSlotOf } from '../../volumes/rules/mounts.ts';
import { labelledPolicy } from '../../volumes/rules/policy.ts';
import { allowsWriters, mayBeDefault } from '../../volumes/rules/databases/writers.ts';
import type { StoreView } from '../../store/view.ts';

export interface WriterAdmission {
  /** For a release, whose plan checks the writers itself: whether the project sets the volume policy. */
  readonly declaresPolicy?: boolean | undefined;
}

/** Records that the user has chosen the policy. Outside a plan, a change of the label is that choice. */
export function withDeclaredPolicy(
  spec: ServiceSpec,
  current: ServiceSpec | undefined,
  declaresPolicy: boolean | undefined,
): ServiceSpec {
  if (!spec.volumes || !mayBeDefault(spec)) return spec;
  const isKept = current !== undefined && labelledPolicy(current) === labelledPolicy(spec);
  const isDeclared = declaresPolicy ?? (!isKept || allowsWriters(current));
  return { ...spec, volumes: { ...spec.volumes, isDeclared } };
}

/** Warns that the extra replicas of a database stay pending. */
export function pendingReplicaWarning(view: StoreView, spec: ServiceSpec): string | undefined {
  if (firstSlotOf(spec) === undefined) return undefined;
  const hold = databaseHold(view, spec);
  return hold && holdText(hold);
}
