import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { NodeDisk } from '../../../../common/platform/disk.ts';
import { NodeEntropy } from '../../../../common/platform/entropy.ts';
import { driverOptions } from '../../../../manager/consensus/options.ts';
import { Storage } from '../../../../manager/consensus/storage.ts';
import { NodeLogCipher } from '../../../../manager/consensus/thread/node-cipher.ts';
import { SnapshotInstaller } from '../../../../manager/store/snapshot-installer.ts';
import { Store } from '../../../../manager/store/store.ts';

/** Builds a store from the snapshot and the log of a manager whose daemon is stopped. */
export async function storedState(dataRoot: string): Promise<Store> {
  const { clusterId, raftId, dataKey } = JSON.parse(
    await readFile(join(dataRoot, 'node', 'identity.json'), 'utf8'),
  );
  const storage = await Storage.open(
    driverOptions({ directory: join(dataRoot, 'raft'), clusterId, memberId: raftId }),
    {
      disk: new NodeDisk(),
      entropy: new NodeEntropy(),
      cipher: new NodeLogCipher(Buffer.from(dataKey, 'base64')),
    },
  );
  try {
    const store = new Store();
    if (storage.log.mark !== undefined) {
      const installer = new SnapshotInstaller();
      for await (const { data } of storage.snapshots.read(storage.log.mark)) {
        installer.feed(data);
        while (installer.step(100));
      }
      store.replace(installer.finish());
    }
    for (const entry of storage.log.takeEntries())
      store.apply(entry.type === 'EntryNormal' ? entry : { ...entry, data: new Uint8Array() });
    return store;
  } finally {
    await storage.close();
  }
}
