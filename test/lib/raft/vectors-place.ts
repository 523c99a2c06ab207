import { referencePath } from '../reference-files.ts';

/** The directory of etcd raft's test scripts; undefined if it is absent. */
export function vectorsDirectory(): string | undefined {
  return referencePath('raft-vectors');
}

/** The directory of Shoal's own Raft test scripts, which cover cases that etcd's scripts miss. */
export const ownScripts: string = new URL('../../testdata/raft', import.meta.url).pathname;
