// The limits that several files of this folder use.

/** Interval of the checks for lost rules and settings. They start processes only after a change. */
export const networkRulesCheckMs = 2000;
/**
 * How long a bridge is kept after a container requested it. Also the pause after a failed
 * reconcile pass.
 */
export const bridgeSpareMs = 3000;
