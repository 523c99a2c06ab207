export interface UdpAddress {
  readonly address: string;
  readonly port: number;
}

export interface DatagramSocket extends Disposable {
  /** Sends a datagram, which may be lost. */
  send(to: UdpAddress, bytes: Uint8Array): void;
}

/**
 * Binds a UDP socket.
 * @throws ShoalError `unavailable` when the address cannot be bound
 */
export type BindUdp = (
  local: UdpAddress,
  receive: (from: UdpAddress, bytes: Uint8Array) => void,
) => Promise<DatagramSocket>;
