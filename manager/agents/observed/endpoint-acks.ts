import type { NodeId } from '../../../common/pure/ids.ts';
import type { EndpointAcksPort } from './port.ts';

/**
 * The version of the service endpoints that each node has acknowledged routing to. Draining a task
 * waits for it. Kept only in the leader's memory.
 */
export class EndpointAcks implements EndpointAcksPort {
  readonly #versions = new Map<NodeId, number>();

  acknowledge(nodeId: NodeId, version: number): void {
    if (version > this.version(nodeId)) this.#versions.set(nodeId, version);
  }

  /** Returns the endpoint version that the node last acknowledged; 0 if none. */
  version(nodeId: NodeId): number {
    return this.#versions.get(nodeId) ?? 0;
  }

  forget(nodeId: NodeId): void {
    this.#versions.delete(nodeId);
  }
}
