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

/** Where probes start: in a running container, or in a temporary network namespace that is plugged into a bridge. */
export type Origin =
  | { readonly pid: number }
  | { readonly bridge: string; readonly address: string; readonly gateway: string };

export interface NamespaceJob {
  readonly payload: Uint8Array;
  /** The payload goes along each route `rounds` times, `gapMs` apart. */
  readonly routes: readonly {
    readonly source: string;
    readonly address: string;
    readonly port: number;
  }[];
  readonly rounds: number;
  readonly gapMs: number;
  /** A name to resolve, and the DNS server to ask. */
  readonly lookup?: { readonly name: string; readonly server: string } | undefined;
}

/**
 * Runs a job in another network namespace. Nothing outlives it, even if the daemon dies.
 * @returns the error code of the lookup, such as `ETIMEOUT`, or empty
 * @throws ShoalError when the namespace cannot be entered or made; the signal's reason
 */
export type RunInNamespace = (
  origin: Origin,
  job: NamespaceJob,
  signal: AbortSignal,
) => Promise<string>;
