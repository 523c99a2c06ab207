import { JsonFields } from '../../../common/pure/json-fields.ts';
import type { JsonValue } from '../../../common/pure/json.ts';
import { standbyLabel } from '../../../common/pure/labels.ts';
import type { ReleaseRequest } from '../../../proto/http/release-request.ts';
import type { StackPlan } from '../../../proto/http/stacks.ts';
import { printable } from '../../render/text.ts';
import { CliError } from '../context.ts';

/** An older daemon would ignore the label, and report success for a volume with one copy. @throws CliError */
export function checkStandbySupport({ Services }: ReleaseRequest, plan: StackPlan): void {
  if (plan.Standbys !== undefined || plan.Denied === true) return;
  const labelled = Services.flatMap(
    ({ Spec }) =>
      new JsonFields(Spec as JsonValue)
        .child('TaskTemplate')
        ?.child('ContainerSpec')
        ?.children('Mounts') ?? [],
  ).find((mount) => mount.child('VolumeOptions')?.textMap('Labels').has(standbyLabel));
  if (labelled === undefined) return;
  throw new CliError(
    `the label ${standbyLabel} of volume ${printable(labelled.text('Source'))} needs a newer version of Shoal on every manager: upgrade all managers`,
  );
}
