import { idSum, mix, textSum } from './checksum.ts';
import { compareText } from './order.ts';
import { Table } from './table.ts';
import type { TableSnapshot } from './table.ts';

/** A claim: one owner's exclusive hold on a key, such as a name, port or address. */
export interface ClaimRow {
  readonly space: string;
  readonly key: string;
  readonly owner: string;
}

interface Space {
  readonly name: string;
  readonly rows: Table<ClaimRow>;
}

/** All claims, indexed by space and key and by owner. */
export class ClaimTable {
  readonly #spaces = new Map<string, Space>();
  /** Claims by owner. Most owners have one claim, which is stored without an array. */
  readonly #byOwner = new Table<ClaimRow | ClaimRow[]>();
  #sum = 0;

  /** The 32-bit checksum of all claims. */
  get sum(): number {
    return this.#sum;
  }

  owner(space: string, key: string): string | undefined {
    return this.#spaces.get(space)?.rows.get(key)?.owner;
  }

  /** Returns the owner's claims, sorted by space and key. */
  of(owner: string): readonly ClaimRow[] {
    const claims = this.#byOwner.get(owner) ?? [];
    return Array.isArray(claims) ? claims.toSorted(compareClaims) : [claims];
  }

  count(space: string): number {
    return this.#spaces.get(space)?.rows.size ?? 0;
  }

  /** Returns a point-in-time snapshot of each claim space. */
  snapshot(): TableSnapshot<ClaimRow>[] {
    return [...this.#spaces.values()].map((space) => space.rows.snapshot());
  }

  /** Records `owner` as the holder of a key, which must be free. */
  take(space: string, key: string, owner: string): void {
    const keys = this.#spaceFor(space);
    // Share one string for the space name among all its claims.
    const claim = { space: keys.name, key, owner };
    keys.rows.set(key, claim);
    this.#sum = (this.#sum + claimChecksum(claim)) | 0;
    const claims = this.#byOwner.get(owner);
    if (claims === undefined) this.#byOwner.set(owner, claim);
    else if (Array.isArray(claims)) claims.push(claim);
    else this.#byOwner.set(owner, [claims, claim]);
  }

  /** Frees a key, if it is taken. */
  free(spaceName: string, key: string): void {
    const space = this.#spaces.get(spaceName)?.rows;
    const claim = space?.get(key);
    if (space === undefined || claim === undefined) return;
    space.delete(key);
    this.#sum = (this.#sum - claimChecksum(claim)) | 0;
    if (space.size === 0) this.#spaces.delete(spaceName);
    this.#forget(claim);
  }

  #spaceFor(name: string): Space {
    const found = this.#spaces.get(name);
    if (found !== undefined) return found;
    const made: Space = { name, rows: new Table<ClaimRow>() };
    this.#spaces.set(name, made);
    return made;
  }

  #forget(claim: ClaimRow): void {
    const claims = this.#byOwner.get(claim.owner);
    const left = Array.isArray(claims) ? claims.filter((other) => other !== claim) : [];
    const [only] = left;
    if (only === undefined) this.#byOwner.delete(claim.owner);
    else this.#byOwner.set(claim.owner, left.length === 1 ? only : left);
  }
}

/** Order by space, then key. */
export function compareClaims(
  left: { readonly space: string; readonly key: string },
  right: { readonly space: string; readonly key: string },
): number {
  return compareText(left.space, right.space) || compareText(left.key, right.key);
}

/** Returns a claim's contribution to the state checksum. */
export function claimChecksum({ space, key, owner }: ClaimRow): number {
  return mix(mix(mix(0xc1a1, textSum(space)), textSum(key)), idSum(owner));
}
