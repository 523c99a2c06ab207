import { constants } from 'node:crypto';
import {
  createSecureContext,
  type PeerCertificate,
  type SecureContext,
  type SecureContextOptions,
} from 'node:tls';
import { ServerCredentials } from '@grpc/grpc-js';
import type { PeerIdentity } from '../../ports/identity.ts';
import type { ClusterId } from '../../pure/ids.ts';
import { limits } from '../../pure/limits.ts';
import { readPeerIdentity } from './peer-identity.ts';

/** A node's TLS certificate, private key and trusted roots. */
export interface NodeCredentials {
  readonly certificatePem: string;
  readonly privateKeyPem: string;
  /** The cluster's root CA, or several during a rotation. Nothing else is trusted. */
  readonly trustRootPem: string;
}

/**
 * Settings of every TLS context in the cluster: TLS 1.3 only, and no session tickets, because a
 * resumed session presents no certificate. They must be part of each context, because options set
 * only on the server are lost when its context is replaced.
 */
export const contextRules: SecureContextOptions = {
  minVersion: 'TLSv1.3',
  maxVersion: 'TLSv1.3',
  secureOptions: constants.SSL_OP_NO_TICKET,
};

/** Returns the TLS context options for a client or a server. */
export function contextOptions(credentials: NodeCredentials): SecureContextOptions {
  return {
    ...contextRules,
    ca: credentials.trustRootPem,
    cert: credentials.certificatePem,
    key: credentials.privateKeyPem,
  };
}

/** Creates a TLS context, which can be reused for many connections. */
export function secureContextOf(credentials: NodeCredentials): SecureContext {
  return createSecureContext(contextOptions(credentials));
}

/** Returns a `checkServerIdentity` for `tls.connect` that uses Shoal's own certificate parser. */
export function identityCheck(
  isExpected: (peer: PeerIdentity) => boolean,
): (hostname: string, certificate: PeerCertificate) => Error | undefined {
  return (_hostname, certificate) => {
    const peer = readPeerIdentity(certificate.raw);
    return peer !== undefined && isExpected(peer)
      ? undefined
      : new Error('the server is not the manager that was called');
  };
}

/**
 * True if the peer is a manager of the given cluster, and has the given node id if there is one.
 */
export function isManagerOf(
  peer: PeerIdentity,
  clusterId: ClusterId,
  nodeId: string | undefined,
): boolean {
  return (
    peer.role === 'manager' &&
    peer.clusterId === clusterId &&
    (nodeId === undefined || peer.nodeId === nodeId)
  );
}

/** gRPC server credentials that can be replaced at run time. Open connections stay. */
export abstract class UpdatableServerCredentials extends ServerCredentials {
  update(credentials: NodeCredentials): void {
    this.updateSecureContextOptions(contextOptions(credentials));
  }

  override _equals(other: ServerCredentials): boolean {
    return other === this;
  }
}

/** gRPC server credentials for mutual TLS. */
export class ReloadableServerCredentials extends UpdatableServerCredentials {
  constructor(credentials: NodeCredentials, handshakeMs: number = limits.tlsHandshakeMs) {
    super(
      { requestCert: true, rejectUnauthorized: true, handshakeTimeout: handshakeMs },
      contextOptions(credentials),
    );
  }
}
