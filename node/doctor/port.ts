/** The host's UDP stack, as the probes need it. */
export interface UdpHost {
  /**
   * Sends the datagrams from a new socket. One that the kernel refuses counts as lost.
   * @param source the address to send from; undefined lets the kernel choose
   * @throws ShoalError `unavailable` when there is no socket to be had; the signal's reason
   */
  send(
    route: { readonly source: string | undefined; readonly address: string; readonly port: number },
    datagrams: readonly Uint8Array[],
    signal: AbortSignal,
  ): Promise<void>;
  /** True if any socket has bound the UDP port. */
  isBound(port: number): Promise<boolean>;
}
