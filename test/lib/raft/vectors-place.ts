import { existsSync } from 'node:fs';

/**
 * The directory of etcd raft's test scripts: `SHOAL_RAFT_VECTORS`, or a default beside the
 * repository. Undefined if it does not exist.
 */
export function vectorsDirectory(): string | undefined {
  const beside = new URL('../../../../shared/reference/raft-vectors', import.meta.url).pathname;
  const directory = process.env['SHOAL_RAFT_VECTORS'] ?? beside;
  return existsSync(directory) ? directory : undefined;
}

/** The directory of Shoal's own Raft test scripts, which cover cases that etcd's scripts miss. */
export const ownScripts: string = new URL('../../testdata/raft', import.meta.url).pathname;
