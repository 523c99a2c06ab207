import { isShoalError } from '../../../common/pure/errors.ts';
import type { Disk } from '../../../common/ports/disk.ts';
import { corrupt, tooNew } from './failure.ts';

const fileVersion = 1;

/** The cluster and member that own a `raft` directory. */
export interface MemberIdentity {
  readonly clusterId: string;
  /** The member's Raft id, 48 bits. */
  readonly memberId: number;
}

/**
 * Checks for `identity.json`, which proves that this member had a log even if the log is missing. A
 * member that has lost its votes and acknowledgements must not continue under its old Raft id.
 * @throws `corrupt` if the file is damaged or another member's, `dataRootTooNew`, and disk errors.
 */
export async function identityExists(
  directory: string,
  expected: MemberIdentity,
  disk: Disk,
): Promise<boolean> {
  const text = await readText(`${directory}/identity.json`, disk);
  const fields = { file: `${directory}/identity.json` };
  if (text === undefined) return false;
  if (text !== encode(expected)) {
    if (versionOf(text) > fileVersion) throw tooNew('the identity of this member', fields);
    throw corrupt('the data root belongs to another member', fields);
  }
  return true;
}

/** Writes and syncs `identity.json`. Called once the log's first write is durable. */
export async function writeIdentity(
  directory: string,
  identity: MemberIdentity,
  disk: Disk,
): Promise<void> {
  const path = `${directory}/identity.json`;
  await disk.remove(`${path}.tmp`);
  const file = await disk.open(`${path}.tmp`, 'create');
  await file.write(0, new TextEncoder().encode(encode(identity)));
  await file.sync();
  await file.close();
  await disk.rename(`${path}.tmp`, path);
  await disk.syncDirectory(directory);
}

function encode(identity: MemberIdentity): string {
  const memberId = identity.memberId.toString(16);
  return `${JSON.stringify({ version: fileVersion, clusterId: identity.clusterId, memberId })}\n`;
}

/** Parses the format version of `identity.json`; 0 if it has none. */
function versionOf(text: string): number {
  return Number(/^\{"version":(\d+),.*\}\n?$/s.exec(text)?.[1] ?? 0);
}

async function readText(path: string, disk: Disk): Promise<string | undefined> {
  try {
    return new TextDecoder().decode(await disk.readFile(path));
  } catch (error) {
    if (isShoalError(error, 'notFound')) return undefined;
    throw error;
  }
}
