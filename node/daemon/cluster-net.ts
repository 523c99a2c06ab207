import type { DialedChannel, RpcHandler } from '../../common/ports/rpc.ts';
import type { ConnectionServer } from '../../common/ports/streams.ts';
import type { Identity } from '../roles/identity.ts';
import type { RoleNet } from '../roles/port.ts';
import type { HostPort } from './addresses.ts';

/**
 * The RPC transport between this node and its cluster. It lives as long as the node is a member.
 */
export interface ClusterNet extends RoleNet {
  /**
   * Serves RPCs from other nodes on the address `place` until disposed.
   * @throws ShoalError `unavailable` if the address cannot be bound
   */
  listen(
    place: HostPort,
    handlers: readonly RpcHandler[],
    streams?: ConnectionServer,
  ): Promise<AsyncDisposable>;
  /** Calls `handler` after each certificate renewal, until disposed. */
  onRenew(handler: (identity: Identity) => void): Disposable;
}

/** Factory for RPC transports between nodes. */
export interface ClusterNets {
  /**
   * Dials a manager's join service, which needs no client certificate.
   * @param trustRootPem the root CA that must have signed the server's certificate; if absent, the
   *   server is not verified
   */
  dialJoin(address: string, trustRootPem?: string): DialedChannel;
  open(identity: Identity): ClusterNet;
}
