import {
  ComposeLabel,
  isAllowedWord,
  labelValueError,
} from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';
import { behaviourLabels } from '../../specs/services/label-sets.ts';
import { labelsInEffect } from '../validate/dormant-labels.ts';
import { withPortAddresses } from './port-addresses.ts';

const containerName = /^[a-z\d][\w.-]{0,254}$/i;

/**
 * Stores the labels of `ComposeLabel` and `LogLabel` that are in effect beside the spec. A label that an older
 * release stored stays without effect until its value changes.
 *
 * @param current the spec that this one replaces, if any
 * @throws ShoalError `invalidSpec {field}`, `levelTooLow`
 */
export function withBehaviours(
  view: StoreView,
  spec: ServiceSpec,
  current?: ServiceSpec,
): ServiceSpec {
  const behaviours = labelsInEffect(behaviourLabels, spec, current);
  for (const [name, value] of behaviours) {
    const isValid =
      name === ComposeLabel.containerName
        ? containerName.test(value)
        : isAllowedWord(name, value.toLowerCase());
    if (!isValid) throw labelValueError(name, value.slice(0, 100));
  }
  return withPortAddresses(view, { ...spec, behaviours });
}
