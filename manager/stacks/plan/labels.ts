// What a plan says about labels that have no effect.
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { dormantCause, recreateAdvice } from './rules/dormant-advice.ts';
import { dormantLabelsOf } from '../../specs/services/label-sets.ts';
import { idleLabelWarnings } from '../../controlapi/services/labels.ts';
import type { PlanDraft } from './draft.ts';

interface Member {
  readonly name: string;
  readonly action: string;
  readonly spec: ServiceSpec;
}

export function warnOfIdleLabels(draft: PlanDraft, members: readonly Member[]): void {
  for (const { name: Service, action, spec } of members) {
    const dormant = dormantLabelsOf(spec);
    const messages = [
      // Admission has warned of those of a service that changes.
      ...(action === 'unchanged' ? idleLabelWarnings(spec) : []),
      ...(dormant.length > 0 ? [`${dormantCause(dormant)}: ${recreateAdvice(spec)}`] : []),
    ];
    draft.warnings.push(...messages.map((Message) => ({ Service, Message, NoEffect: true })));
  }
}

/** The dormant labels that an update applies, as changes. */
export function appliedLabels(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  const still = dormantLabelsOf(after);
  return dormantLabelsOf(before)
    .filter((name) => !still.includes(name) && before.labels.get(name) === after.labels.get(name))
    .map((name) => `label ${name} takes effect`);
}
