import type { Scan } from '../check-port.ts';

/**
 * Collects the findings in the lines of `restic check`. restic also says "repository contains errors"
 * after a download has failed, so only lines that name damage count. Before 0.14, it abbreviates the ids of packs.
 */
export class CheckOutput implements Scan {
  readonly lostPacks: Set<string> = new Set();
  readonly lostBlobs: Set<string> = new Set();
  /** The name of a snapshot's file is abbreviated. */
  readonly suspectFiles: Set<string> = new Set();
  hasCorruptIndex = false;
  hasCorruptTree = false;
  hasUnlistedPacks = false;
  /** A pack could not be downloaded. */
  hasUnreadPacks = false;
  #lastTree = '';

  get hasDamage(): boolean {
    const count = this.lostPacks.size + this.lostBlobs.size + this.suspectFiles.size;
    return count > 0 || this.hasCorruptIndex || this.hasCorruptTree;
  }

  add(line: string): void {
    const [, tree, blob] =
      /^\s*tree (\w+): file .* blob (\w{64}) not found in index$/.exec(line) ?? [];
    if (tree !== undefined && blob !== undefined) {
      if (tree !== this.#lastTree) this.lostBlobs.add(blob);
      this.#lastTree = tree;
      return;
    }
    const lostTree = /^\s*id (\w{64}) not found in repository/.exec(line)?.[1];
    if (lostTree !== undefined) this.lostBlobs.add(lostTree);
    const lost = /^pack (\w{8,64}): (?:does not exist|unexpected file size)/.exec(line)?.[1];
    if (lost !== undefined) this.lostPacks.add(lost);
    const pack =
      /^(?:Pack ID does not match, want|pack) (\w{8,64})(?:, got| contains \d+ errors)/.exec(
        line,
      )?.[1];
    if (pack !== undefined) this.suspectFiles.add(packFile(pack));
    // restic 0.16 writes `index ID`, and the others `<index/ID>`.
    const [, kind, id] =
      /^error.*\b(snapshot|index)[ /](\w+)[>)]*: invalid data returned/.exec(line) ?? [];
    if (kind === 'snapshot') this.suspectFiles.add(`snapshots/${id}`);
    this.hasCorruptIndex ||= kind === 'index';
    this.hasCorruptTree ||= /^\s+decrypting blob .* ciphertext verification failed/.test(line);
    this.hasUnlistedPacks ||= /^\d+ additional files were found/.test(line);
    this.hasUnreadPacks ||= /failed to download|download error|^checkPack: /.test(line);
  }
}

export function packFile(id: string): string {
  return `data/${id.slice(0, 2)}/${id}`;
}

/** True if the line says that restic will try again to load one of these packs. restic 0.14 does so for 90 s for each directory. */
export function isRetryOf(line: string, packs: Iterable<string>): boolean {
  const prefix = /Load\(<data\/(\w+)>.* retrying after/.exec(line)?.[1];
  return prefix !== undefined && [...packs].some((id) => id.startsWith(prefix.slice(0, id.length)));
}
