import type { ProbeOutcome } from '../dataplane/liveness/peer-detector.ts';

/** The sockets through which a node reaches its peers' tunnel addresses. */
export interface PeerSockets {
  /**
   * Sends one probe, which the peer's kernel answers. `done` is called at most once, after this call has returned, and not for a lost probe.
   * @returns a function that ends the wait. The caller must call it, also after `done`.
   */
  probe(path: { from: string; to: string }, done: (outcome: ProbeOutcome) => void): () => void;
  /**
   * Opens the socket for reports.
   * @param receive gets each datagram with the address of its sender
   * @throws ShoalError `unavailable` when the port cannot be bound
   */
  open(receive: (from: string, bytes: Uint8Array) => void): Promise<ReportSocket>;
}

export interface ReportSocket extends Disposable {
  /** Sends a datagram, which may be lost. */
  send(to: string, bytes: Uint8Array): void;
}

/** The tunnel addresses of a node and of its peers. */
export interface TunnelPeers {
  /** The node's own tunnel address. */
  readonly address: string;
  /** The tunnel addresses of other nodes, by node id. */
  readonly peers: ReadonlyMap<string, string>;
}
