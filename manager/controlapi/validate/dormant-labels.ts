// Keeps dormant labels (`manager/specs/services/label-sets.ts`) without effect, or lets an update apply them.
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { dormantCause } from '../../stacks/plan/rules/dormant-advice.ts';
import { dormantLabels, dormantLabelsOf, type LabelSet } from '../../specs/services/label-sets.ts';

/** The labels to validate and apply when `spec` replaces `current`. */
export function labelsInEffect(
  set: LabelSet,
  spec: ServiceSpec,
  current: ServiceSpec | undefined,
): Map<string, string> {
  const dormant = current && dormantLabels(set, current);
  return new Map([...set.asked(spec)].filter(([name, value]) => dormant?.get(name) !== value));
}

/** For labels that are parsed together: true if none changes, so that dormant ones stay dormant. */
export function keepsLabels(
  names: readonly string[],
  spec: ServiceSpec,
  current: ServiceSpec | undefined,
): boolean {
  return names.every((name) => spec.labels.get(name) === current?.labels.get(name));
}

/** The stored spec as if its dormant labels were absent, so that a spec which replaces it applies them. */
export function withoutDormantLabels(spec: ServiceSpec): ServiceSpec {
  const dormant = dormantLabelsOf(spec);
  const { task } = spec;
  if (dormant.length === 0 || task?.container === undefined) return spec;
  const rest = (labels: ReadonlyMap<string, string>, suffix = ''): Map<string, string> =>
    new Map([...labels].filter(([name]) => !dormant.includes(name + suffix)));
  const mounts = task.container.mounts.map((mount) => ({
    ...mount,
    volumeLabels: rest(mount.volumeLabels, ` of volume ${mount.source}`),
  }));
  const container = { ...task.container, labels: rest(task.container.labels), mounts };
  return { ...spec, labels: rest(spec.labels), task: { ...task, container } };
}

export function dormantLabelWarning(name: string): string {
  return `${dormantCause([name])}: remove it and add it again to apply it`;
}
