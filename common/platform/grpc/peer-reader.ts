import type { Socket } from 'node:net';
import type { PeerIdentity } from '../../ports/identity.ts';
import type { ClusterId } from '../../pure/ids.ts';
import {
  isStillValid,
  readPeerIdentity,
  readValidity,
  type Validity,
} from '../tls/peer-identity.ts';

/** Size of the cache of parsed peer certificates. */
const keptCertificates = 1024;

interface Known {
  readonly peer: PeerIdentity | undefined;
  readonly validity: Validity | undefined;
}

/**
 * Identifies a peer from the certificate that TLS has verified. Parsing is cached; expiry is
 * checked on every call.
 */
export class PeerReader {
  readonly #clusterId: ClusterId;
  readonly #verified: (remote: string) => void;
  readonly #known = new Map<string, Known>();

  /** @param verified is called with the `address:port` of each connection whose certificate is read */
  constructor(clusterId: ClusterId, verified: (remote: string) => void) {
    this.#clusterId = clusterId;
    this.#verified = verified;
  }

  /**
   * Returns the peer's identity, or undefined if it is not a node of this cluster or its
   * certificate has expired.
   */
  read(certificate: Buffer, remote: string, wallMs: number): PeerIdentity | undefined {
    this.#verified(remote);
    const { peer, validity } = this.#reading(certificate);
    if (peer?.clusterId !== this.#clusterId) return undefined;
    return isStillValid(validity, wallMs) ? peer : undefined;
  }

  #reading(certificate: Buffer): Known {
    const name = certificate.toString('latin1');
    const known = this.#known.get(name);
    if (known !== undefined) return known;
    const read = { peer: readPeerIdentity(certificate), validity: readValidity(certificate) };
    if (this.#known.size >= keptCertificates) this.#known.clear();
    this.#known.set(name, read);
    return read;
  }
}

/** The other end of a connection, in the form of gRPC's `getPeer`. */
export function remoteOf({ remoteAddress, remotePort }: Socket): string {
  return [remoteAddress, remotePort].join(':');
}
