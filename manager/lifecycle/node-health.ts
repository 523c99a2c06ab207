import { Impairment, NodeState } from '../../proto/gen/objects.ts';
import { NodeAvailability } from '../../proto/gen/specs.ts';
import type { NodeRow } from '../store/rows.ts';

/**
 * - `suspect`: the node is silent and shown as down, but may only have paused.
 * - `impaired`: the node answers, but cannot be relied on to start a task.
 * - `down`: the node is given up, or was removed.
 */
export type NodeHealth = 'healthy' | 'suspect' | 'impaired' | 'down';

export function healthOf(node: NodeRow | undefined): NodeHealth {
  if (node === undefined) return 'down';
  if (node.status.state === NodeState.nodeDown) return node.status.mayReturn ? 'suspect' : 'down';
  return impairmentOf(node) === Impairment.unimpaired ? 'healthy' : 'impaired';
}

/** True when the node is impaired because its disk or its engine does not answer at all. Any other impaired node is merely slow. */
export function isStalled(node: Pick<NodeRow, 'status'> | undefined): boolean {
  const impairment = impairmentOf(node);
  return impairment === Impairment.diskStalled || impairment === Impairment.engineStalled;
}

const impairmentTexts: Readonly<Partial<Record<Impairment, string>>> = {
  [Impairment.unimpaired]: '',
  [Impairment.diskStalled]: 'its disk does not answer',
  [Impairment.engineStalled]: 'its Docker Engine does not answer',
  [Impairment.daemonSlow]: 'its daemon gets too little CPU time',
  [Impairment.diskSlow]: 'its disk is slow',
  [Impairment.engineSlow]: 'its Docker Engine is slow',
};

/** A clause about the node, such as "its disk does not answer". Empty unless the node is impaired. */
export function describeImpairment(node: Pick<NodeRow, 'status'> | undefined): string {
  // A later release may report other causes.
  return impairmentTexts[impairmentOf(node)] ?? 'it is slow';
}

/** The last report of a node that is down is outdated. */
export function impairmentOf(node: Pick<NodeRow, 'status'> | undefined): Impairment {
  const { state, description } = node?.status ?? {};
  if (description === undefined || state === NodeState.nodeDown) return Impairment.unimpaired;
  const { engineAvailable, impairment } = description;
  return engineAvailable || impairment === Impairment.diskStalled
    ? impairment
    : Impairment.engineStalled;
}

export function isReadyAndActive(node: NodeRow | undefined): boolean {
  if (node?.status.state !== NodeState.nodeReady) return false;
  return node.spec.availability === NodeAvailability.active;
}
