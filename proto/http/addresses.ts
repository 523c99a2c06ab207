/** One entry of `GET /shoal/addresses`. */
export interface FloatingAddressInfo {
  readonly Address: string;
  /** A provider routes the address, so each new holder runs its `--address-program`. */
  readonly Provider: boolean;
  /** The VRRP router id. */
  readonly RouterID: number;
  /** A healthier node is about to take the address, or the holder's program has not succeeded yet. */
  readonly Moving: boolean;
  readonly Nodes: readonly AddressNode[];
  /** Why clients may not reach the address now. */
  readonly Errors: readonly string[];
  /** Why the address may not survive the loss of its holder. */
  readonly Warnings: readonly string[];
}

export interface AddressNode {
  readonly ID: string;
  readonly Name: string;
  /** A `failed` node should be a standby. An `excluded` one cannot be: it is down, or lacks the subnet or a program. */
  readonly State: 'holder' | 'standby' | 'starting' | 'failed' | 'excluded';
  /** Why the node cannot hold the address, or is a last resort. May be empty. */
  readonly Reason: string;
}

export interface AddressRequest {
  readonly Address: string;
  readonly Provider?: boolean;
}
