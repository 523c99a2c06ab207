import { NodeState, UpdateState } from '../../../proto/gen/objects.ts';
import {
  EndpointMode,
  MountType,
  NodeAvailability,
  NodeRole,
  PortProtocol,
  PublishMode,
  RestartCondition,
  UpdateFailureAction,
  UpdateOrder,
} from '../../../proto/gen/specs.ts';

/** This and the following tables map the Docker API's enum names to protobuf enum values. */
export const roleNames: Readonly<Record<string, NodeRole>> = {
  worker: NodeRole.worker,
  manager: NodeRole.manager,
};

export const availabilityNames: Readonly<Record<string, NodeAvailability>> = {
  active: NodeAvailability.active,
  pause: NodeAvailability.pause,
  drain: NodeAvailability.drain,
};

export const failureActionNames: Readonly<Record<string, UpdateFailureAction>> = {
  pause: UpdateFailureAction.updatePause,
  continue: UpdateFailureAction.updateContinue,
  rollback: UpdateFailureAction.updateRollback,
};

export const updateOrderNames: Readonly<Record<string, UpdateOrder>> = {
  'stop-first': UpdateOrder.stopFirst,
  'start-first': UpdateOrder.startFirst,
};

export const endpointModeNames: Readonly<Record<string, EndpointMode>> = {
  vip: EndpointMode.vip,
  dnsrr: EndpointMode.dnsrr,
};

export const protocolNames: Readonly<Record<string, PortProtocol>> = {
  tcp: PortProtocol.tcp,
  udp: PortProtocol.udp,
  sctp: PortProtocol.sctp,
};

export const publishModeNames: Readonly<Record<string, PublishMode>> = {
  ingress: PublishMode.ingress,
  host: PublishMode.host,
};

export const restartConditionNames: Readonly<Record<string, RestartCondition>> = {
  any: RestartCondition.restartAny,
  none: RestartCondition.restartNone,
  'on-failure': RestartCondition.restartOnFailure,
};

export const mountTypeNames: Readonly<Record<string, MountType>> = {
  bind: MountType.bind,
  volume: MountType.volume,
  tmpfs: MountType.tmpfs,
};

export const nodeStateNames: Readonly<Record<string, NodeState>> = {
  unknown: NodeState.nodeUnknown,
  down: NodeState.nodeDown,
  ready: NodeState.nodeReady,
  disconnected: NodeState.nodeDisconnected,
};

export const updateStateNames: Readonly<Record<string, UpdateState>> = {
  updating: UpdateState.updating,
  paused: UpdateState.paused,
  completed: UpdateState.completed,
  rollback_started: UpdateState.rollbackStarted,
  rollback_paused: UpdateState.rollbackPaused,
  rollback_completed: UpdateState.rollbackCompleted,
};

/**
 * Returns the Docker API's name for an enum value, or the number as text if this version has no
 * name for it.
 */
export function enumName(table: Readonly<Record<string, number>>, value: number): string {
  const entry = Object.entries(table).find(([, number]) => number === value);
  return entry?.[0] ?? String(value);
}
