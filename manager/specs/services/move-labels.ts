import { labelWord, MoveLabel } from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';

/** True when the service's tasks must stop before their replacement starts on another node. */
export function asksToStopFirst(spec: ServiceSpec): boolean {
  return labelWord(spec.labels, MoveLabel.drain) === 'stop-first';
}

/** True when the service is rebalanced whenever a node returns. */
export function asksToRebalance(spec: ServiceSpec): boolean {
  return labelWord(spec.labels, MoveLabel.rebalance) === 'auto';
}
