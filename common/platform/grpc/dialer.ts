import { createSecureContext, type SecureContext } from 'node:tls';
import { ChannelCredentials } from '@grpc/grpc-js';
import type { DialedChannel, RpcDialer } from '../../ports/rpc.ts';
import type { ClusterId } from '../../pure/ids.ts';
import {
  contextRules,
  identityCheck,
  isManagerOf,
  secureContextOf,
  type NodeCredentials,
} from '../tls/credentials.ts';
import { dropsRoot } from '../tls/roots.ts';
import { GrpcChannel } from './channel.ts';
import { RenewingChannel } from './renewing-channel.ts';
import { connectForStream } from './stream-connections.ts';

/** The TLS server name (SNI) that selects the join endpoint, for nodes without a certificate. */
export const joinServername = 'swarm-join';

/** The TLS server name (SNI) of a client that accepts any manager. */
const anyManagerServername = 'swarm-manager';

/** Opens channels to managers with the node's own certificate. */
export class GrpcDialer implements RpcDialer {
  readonly #clusterId: ClusterId;
  readonly #channels = new Set<RenewingChannel>();
  #credentials: NodeCredentials;
  /** The cached TLS context of the current credentials. Creating one takes milliseconds. */
  #context: SecureContext | undefined;

  constructor(credentials: NodeCredentials, clusterId: ClusterId) {
    this.#credentials = credentials;
    this.#clusterId = clusterId;
  }

  /**
   * Uses the new certificate for new calls on every channel. Calls in flight continue, unless a
   * root CA was dropped.
   */
  update(credentials: NodeCredentials): void {
    const endsCalls = dropsRoot(this.#credentials.trustRootPem, credentials.trustRootPem);
    this.#credentials = credentials;
    this.#context = undefined;
    for (const channel of this.#channels) channel.renew({ endsCalls });
  }

  dial(manager: Parameters<RpcDialer['dial']>[0]): DialedChannel {
    const channel: RenewingChannel = new RenewingChannel({
      open: () => this.#open(manager),
      connect: (signal) => connectForStream(manager.address, this.#tlsFor(manager.nodeId), signal),
      closed: () => this.#channels.delete(channel),
    });
    this.#channels.add(channel);
    return channel;
  }

  #open({ nodeId, address, isPatient }: Parameters<RpcDialer['dial']>[0]): DialedChannel {
    const { secureContext, ...verify } = this.#tlsFor(nodeId);
    const credentials = ChannelCredentials.createFromSecureContext(secureContext, verify);
    return new GrpcChannel(address, credentials, nodeId ?? anyManagerServername, isPatient);
  }

  #tlsFor(nodeId: string | undefined): {
    readonly secureContext: SecureContext;
    readonly checkServerIdentity: ReturnType<typeof identityCheck>;
  } {
    this.#context ??= secureContextOf(this.#credentials);
    return {
      secureContext: this.#context,
      checkServerIdentity: identityCheck((peer) => isManagerOf(peer, this.#clusterId, nodeId)),
    };
  }
}

/**
 * Opens a channel to a manager's join endpoint, without a client certificate.
 * @param trustRootPem the root CA that must have signed the manager's certificate. If absent, the
 *   server is not verified: only fetch the root then, and check it.
 */
export function dialForJoining(address: string, trustRootPem?: string): DialedChannel {
  const isKnown = trustRootPem !== undefined;
  const context = createSecureContext({
    ...contextRules,
    ...(isKnown ? { ca: trustRootPem } : {}),
  });
  const credentials = ChannelCredentials.createFromSecureContext(context, {
    rejectUnauthorized: isKnown,
    checkServerIdentity: isKnown
      ? identityCheck(({ role }) => role === 'manager')
      : () => undefined,
  });
  return new GrpcChannel(address, credentials, joinServername, true);
}
