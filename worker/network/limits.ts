// The limits that several files of this folder use.

/** Interval of the much cheaper check that the node's nftables rules still exist. */
export const networkRulesCheckMs = 2000;
/**
 * How long a bridge is kept after a container requested it. Also the pause after a failed
 * reconcile pass.
 */
export const bridgeSpareMs = 3000;
