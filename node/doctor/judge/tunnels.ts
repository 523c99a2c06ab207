// Judges the WireGuard tunnels of an encrypted cluster by what passes through them. A probe from outside never reaches a node behind NAT.
import { TraceStage, type TrafficProbe } from '../../../proto/gen/diagnosis.ts';
import { skip, type NodeObservation, type Observation, type CheckResult } from './observation.ts';

export const noWireGuard: CheckResult = skip(
  'the node cannot use WireGuard: see the check "kernel"',
);

/** Such a node has no tunnels, so its lost probes say nothing about firewalls or routes. */
export function lacksWireGuard(scope: Observation['scope'], node: NodeObservation): boolean {
  return scope.kind === 'cluster' && scope.isEncrypted === true && node.encryptionError !== '';
}

export function hasTunnel(one: NodeObservation, other: NodeObservation): boolean {
  const tests = [crosses(one, other), crosses(other, one)].filter((test) => test !== undefined);
  if (tests.length > 0) return tests.every(Boolean);
  return reportedMtu(one, other) !== 0 && reportedMtu(other, one) !== 0;
}

/** True for two workers behind NAT that have a tunnel to every manager, and never had one to each other. `sparePaths` is the same rule for `shoal status`. */
export function isSpareTunnel(
  one: NodeObservation,
  other: NodeObservation,
  nodes: readonly NodeObservation[],
): boolean {
  if (!isExcused(one, other) || !isExcused(other, one) || hasTunnel(one, other)) return false;
  const managers = nodes.filter(({ isManager, isReady }) => isManager === true && isReady);
  return managers.every((manager) => hasTunnel(one, manager) && hasTunnel(other, manager));
}

function isExcused(node: NodeObservation, peer: NodeObservation): boolean {
  const fault = node.pathFaults?.find(({ nodeId }) => nodeId === peer.id);
  return node.isManager !== true && node.isBehindNat === true && fault?.wasProven !== true;
}

/** The MTU of a path that fails the sender's own test, where 0 means that nothing passes. */
export function reportedMtu(sender: NodeObservation, { id }: NodeObservation): number | undefined {
  return sender.pathFaults?.find(({ nodeId }) => nodeId === id)?.mtuBytes;
}

/** Whether a probe that entered the sender's tunnel came out at the receiver; undefined if none was traced. */
function crosses(sender: NodeObservation, receiver: NodeObservation): boolean | undefined {
  const traced = receiver.traffic?.value;
  if (traced === undefined || traced.trialError !== '') return undefined;
  const sent = (sender.traffic?.value?.probes ?? []).filter(
    (probe) => probe.nodeId === receiver.id && stageOn(sender, probe) === TraceStage.traceTunnelled,
  );
  if (sent.length === 0) return undefined;
  return sent.some((probe) => stageOn(receiver, probe) !== TraceStage.traceUnseen);
}

/** The last stage that a probe passed on the node. */
export function stageOn(
  { traffic }: NodeObservation,
  { source, destination }: TrafficProbe,
): TraceStage {
  const trace = traffic?.value?.traces.find(
    (one) => one.source === source && one.destination === destination,
  );
  return trace?.stage ?? TraceStage.traceUnseen;
}
