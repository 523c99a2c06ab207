import type { ProbeRouteRequest } from '../../proto/gen/routes.ts';
import type { NodeRow } from '../store/rows.ts';

/** A call to a node, whose outcome a decider polls. */
export interface ProbeCall {
  /** The task's HTTP status, or 0 if it gave none. `unreachable` says nothing about the task, because its node did not answer. */
  readonly outcome: number | 'pending' | 'unreachable';
}

/** Starts a call of `ProbeRoute`. */
export type StartProbe = (node: NodeRow, request: Partial<ProbeRouteRequest>) => ProbeCall;
