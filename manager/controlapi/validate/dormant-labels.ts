// An older release stored the labels that it did not know without checking them. Such a label is
// dormant: it is not validated and has no effect until it changes, so its service can still be updated.
import type { ServiceSpec } from '../../../proto/gen/specs.ts';

/** Labels that take effect one by one. */
export interface LabelSet {
  /** The labels of the set that a spec has, with normalized values. */
  readonly asked: (spec: ServiceSpec) => ReadonlyMap<string, string>;
  /** True if a stored spec records the label as in effect. */
  readonly isActive: (spec: ServiceSpec, name: string) => boolean;
}

/** The dormant labels of a stored spec. */
export function dormantLabels(set: LabelSet, spec: ServiceSpec): ReadonlyMap<string, string> {
  return new Map([...set.asked(spec)].filter(([name]) => !set.isActive(spec, name)));
}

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

export function dormantLabelWarning(name: string): string {
  return `label ${name} was stored by an older version of Shoal and has no effect: remove it and add it again to apply it`;
}
