import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { NodeDisk } from '../../../../common/platform/disk.ts';
import { NodeEntropy } from '../../../../common/platform/entropy.ts';
import { driverOptions } from '../../../../manager/consensus/options.ts';
import { Storage } from '../../../../manager/consensus/storage.ts';
import { NodeLogCipher } from '../../../../manager/consensus/thread/node-cipher.ts';
import { IdentityFile } from '../../../../node/identity/identity.ts';

/**
 * Replaces `from` with `to` in a stopped manager's Raft log and keeps the log valid. Both texts
 * must have the same length.
 */
export async function rewriteLog(
  dataRoot: string,
  { from, to }: { readonly from: string; readonly to: string },
): Promise<void> {
  const disk = new NodeDisk();
  const identity = await new IdentityFile(disk, join(dataRoot, 'node')).load();
  if (identity === undefined) throw new Error('the node has no identity');
  const { clusterId, raftId, founderRaftId, dataKey } = identity;
  const member = { directory: join(dataRoot, 'raft'), clusterId, memberId: raftId };
  const options = driverOptions(member, { voters: [founderRaftId] });
  const ports = { disk, entropy: new NodeEntropy(), cipher: new NodeLogCipher(dataKey) };
  const before = await Storage.open(options, ports);
  const entries = before.log.heldEntries.map((entry) => {
    const text = Buffer.from(entry.data).toString('latin1').replaceAll(from, to);
    return { ...entry, data: new Uint8Array(Buffer.from(text, 'latin1')) };
  });
  await before.close();
  await rm(member.directory, { recursive: true });
  const after = await Storage.open(options, ports);
  await after.log.append([
    { kind: 'entries', entries },
    { kind: 'hardState', state: before.log.hardState },
  ]);
  await after.close();
}
