import { mapInSteps, type Steps } from '../../../common/pure/steps.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { dormantCause, recreateAdvice } from '../../stacks/plan/rules/dormant-advice.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { dormantLabelsOf } from '../../specs/services/label-sets.ts';
import { serviceSubject, type Finding, type ProblemSources } from './finding.ts';

/** Services with labels that an older release has stored without effect. */
export function* dormantLabelFindings({ view }: ProblemSources): Steps<readonly Finding[]> {
  const found = yield* mapInSteps(view.services(), (service): readonly Finding[] => {
    const { spec } = service.current;
    const labels = spec.oneOff ? [] : dormantLabelsOf(spec);
    if (labels.length === 0) return [];
    const isDeployed = view.row(Table.stacks, stackOf(spec))?.releases.history.length;
    return [
      {
        kind: 'label-dormant',
        subject: serviceSubject(service),
        cause: `service ${spec.name}: ${dormantCause(labels)}`,
        remedy: isDeployed ? recreateAdvice(spec) : updateAdvice(spec, labels),
        sinceMs: service.current.writtenAtMs,
      },
    ];
  });
  return found.flat();
}

/** It quotes no value, because a backup command may hold a password. */
function updateAdvice({ name, labels, task }: ServiceSpec, dormant: readonly string[]): string {
  const places = { label: labels, 'container-label': task?.container?.labels };
  const flags = Object.entries(places).flatMap(([flag, given]) =>
    dormant.filter((label) => given?.has(label)).map((label) => ({ flag, label })),
  );
  if (flags.length === 0) return 'remove the label from the mount, and then add it again';
  const removal = flags.map(({ flag, label }) => `--${flag}-rm ${label}`).join(' ');
  const addition = flags.map(({ flag, label }) => `--${flag}-add ${label}=VALUE`).join(' ');
  return `note the values in "shoal service inspect ${name}", run "shoal service update ${removal} ${name}", and then "shoal service update ${addition} ${name}"`;
}
