import type { ServiceSpec } from '../../../proto/gen/specs.ts';

/** True when a label of `ComposeLabel` is in effect with another value than its default. */
export function hasBehaviour(spec: ServiceSpec | undefined, label: string): boolean {
  return spec?.behaviours.has(label) === true;
}

/** The entries of a comma-separated label of `ComposeLabel` that is in effect. */
export function behaviourEntries({ behaviours }: ServiceSpec, label: string): readonly string[] {
  const entries = behaviours.get(label)?.split(',') ?? [];
  return entries.map((entry) => entry.trim()).filter((entry) => entry !== '');
}
