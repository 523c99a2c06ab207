import type { Random } from '../../../common/pure/random.ts';
import type { SimNode } from '../machines/sim-node.ts';

/** A function that heals an injected fault. It is called once. */
export type End = () => void;

/**
 * Injects a fault at `node` and returns the function that heals it; undefined if the fault does not
 * apply there now.
 */
export type Begin = (node: SimNode, random: Random) => End | undefined;

export const noEnd: End = () => undefined;
