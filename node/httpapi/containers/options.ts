import { parseObject } from '../shapes/container-networks.ts';

const decoder = new TextDecoder();

/**
 * Reads one field of a JSON body as the engine does: without regard to case, and the last one wins.
 * The engine reports a malformed body.
 * @param name in lower case
 */
export function optionOf(body: Uint8Array | undefined, name: string): unknown {
  const fields = Object.entries(parseObject(decoder.decode(body)));
  return fields.findLast(([key]) => key.toLowerCase() === name)?.[1];
}
