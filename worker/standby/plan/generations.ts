/** DRBD's id of a copy that has never held data. */
const justCreated = 4n;

/** The current id, the bitmap's and two former ones. The lowest bit of each only records a role. */
function parse(text: string): readonly bigint[] {
  const match = /^[\da-f]{16}(?::[\da-f]{16}){3}/i.exec(text.trim());
  return match?.[0].split(':').map((id) => BigInt(`0x${id}`) & ~1n) ?? [];
}

/**
 * Compares two copies by their generation ids, as `drbdadm get-gi` prints them.
 * `covers` means that the own copy has every write of the peer's.
 */
export function compareGenerations(
  own: string,
  peer: string,
): 'covers' | 'older' | 'diverged' | 'unknown' {
  const [ours, theirs] = [parse(own), parse(peer)];
  const [[current], [peerCurrent]] = [ours, theirs];
  if (current === undefined || peerCurrent === undefined) return 'unknown';
  if (peerCurrent === justCreated || ours.includes(peerCurrent)) return 'covers';
  return current === justCreated || theirs.includes(current) ? 'older' : 'diverged';
}
