// The drain of `shoal cluster reboot`: a task that writes to its node's disk stops there, and its successor waits for the node.
import { clusterLockMs, clusterLockName } from '../../../common/pure/cluster/cluster-lock.ts';
import { rebootLabel, keepVolumesLabel } from '../../../common/pure/labels/labels.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { NodeAvailability, type NodeSpec } from '../../../proto/gen/specs.ts';
import { isDown } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { SecretRow } from '../../store/tables/secrets.ts';
import type { StoreView } from '../../store/view.ts';
import { stackOf } from '../../stacks/rules/stack.ts';

export function asksForReboot({ availability, labels }: NodeSpec): boolean {
  const value = labels.get(keepVolumesLabel)?.trim().toLowerCase();
  return availability === NodeAvailability.drain && value === 'reboot';
}

/** True while the node is drained for a reboot. */
export function isRebooting(node: NodeRow | undefined): boolean {
  return node !== undefined && asksForReboot(node.spec);
}

/** True in the first stage of that drain, in which the tasks that will wait for the node still run. */
export function asksToPrepare(spec: NodeSpec): boolean {
  return asksForReboot(spec) && spec.labels.get(rebootLabel)?.endsWith(',preparing') === true;
}

/** True for a drain that can wait. The last stage of a reboot cannot, because the machine is about to stop. */
export function isPatientDrain(node: NodeRow | undefined): boolean {
  if (node?.spec.availability !== NodeAvailability.drain || isDown(node)) return false;
  return !asksForReboot(node.spec) || asksToPrepare(node.spec);
}

/** The lease of a `cluster upgrade`, `reboot` or `rm` that is alive. A stack token can deploy a config with that name, which does not count. */
export function liveClusterLock(view: StoreView, nowMs: number): SecretRow | undefined {
  const [lock] = view.named(Table.configs, clusterLockName);
  return lock && stackOf(lock.spec) === '' && nowMs - lock.updatedAtMs <= clusterLockMs
    ? lock
    : undefined;
}
