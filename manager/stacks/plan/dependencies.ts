import { nearWord } from '../../../common/pure/text/edit-distance.ts';
import { dependsOnLabel } from '../../../common/pure/labels/labels.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { servicesOfStack, shortName } from '../rules/stack.ts';
import { dependenciesOf } from '../../store/dependency-label.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './service.ts';

/**
 * Refuses a new or changed service whose `shoal.depends-on` names a service that will not exist, because its tasks would never start.
 * A service that a partial deploy leaves out may follow, so that only warns.
 * @param declared the services of the whole project, also if only some are planned
 */
export function checkDependencies(
  { view, stack, errors, warnings }: PlanDraft,
  members: readonly ServicePlan[],
  declared: readonly string[],
): void {
  for (const { name: Service, spec } of members.filter(({ action }) => action !== 'unchanged'))
    for (const { name: fullName } of dependenciesOf(spec)) {
      if (view.named(Table.services, fullName).length > 0) continue;
      const name = fullName.slice(stack.length + 1);
      const known = servicesOfStack(view, stack).map(({ current }) =>
        shortName(stack, current.spec),
      );
      const near = nearWord(
        name,
        [...known, ...declared].filter((one) => one !== Service),
      );
      const hint = near === undefined ? '' : `; did you mean "${near}"?`;
      const advice = declared.includes(name) ? ' yet; deploy that service too' : hint;
      const Message = `label ${dependsOnLabel}: the stack has no service "${name}"${advice}`;
      if (declared.includes(name)) warnings.push({ Service, Message });
      else errors.push({ Service, Message, ServiceLabel: dependsOnLabel });
    }
}
