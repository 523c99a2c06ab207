import { certificateValidityMs } from '../../../common/pure/cluster/certificate-policy.ts';
import {
  renewExpiredLabel,
  rotateLogsLabel,
  apiLabel,
} from '../../../common/pure/labels/labels.ts';
import { encodeClusterSpec, type ClusterSpec } from '../../../proto/gen/specs.ts';
import { refuse } from './refuse.ts';
import { checkSpecSize } from './spec-size.ts';

const nodeCertExpiryMinMs = 3_600_000;
/**
 * Bounds of the heartbeat period. A shorter one would mark busy nodes as down, and a longer one
 * would leave failures undetected.
 */
const heartbeatPeriodMinNs = 1e9;
const heartbeatPeriodMaxNs = 3_600 * 1e9;

/**
 * Validates a cluster spec. Error texts match the Docker API.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function checkClusterSpec(spec: ClusterSpec): void {
  if (spec.name !== 'default') refuse('Name', 'swarm spec must be named "default"');
  if (certificateValidityMs(spec) < nodeCertExpiryMinMs)
    refuse('CAConfig.NodeCertExpiry', 'minimum certificate expiry time is: 1h0m0s');
  if (!['true', 'false'].includes(spec.labels.get(renewExpiredLabel) ?? 'true'))
    refuse('Labels', `label ${renewExpiredLabel} must be "true" or "false"`);
  if (!['stacks', 'all', 'none'].includes(spec.labels.get(rotateLogsLabel) ?? 'stacks'))
    refuse('Labels', `label ${rotateLogsLabel} must be "stacks", "all" or "none"`);
  if (!['on', 'off'].includes(spec.labels.get(apiLabel) ?? 'off'))
    refuse('Labels', `label ${apiLabel} must be "on" or "off"`);
  if (spec.heartbeatPeriodNs < 0)
    refuse('Dispatcher.HeartbeatPeriod', 'heartbeat time period cannot be a negative duration');
  if (
    spec.heartbeatPeriodNs < heartbeatPeriodMinNs ||
    spec.heartbeatPeriodNs > heartbeatPeriodMaxNs
  )
    refuse('Dispatcher.HeartbeatPeriod', 'heartbeat time period must be between 1s and 1h0m0s');
  checkSpecSize({
    kind: 'swarm',
    bytes: encodeClusterSpec(spec).length,
    fields: 'Labels or TaskDefaults',
  });
}
