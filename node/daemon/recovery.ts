import type { Disk } from '../../common/ports/disk.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import type { InitRequest } from '../../proto/ports/node-control.ts';
import { freeBytes } from '../../common/pure/text/bytes.ts';
import { isShoalError, refused, ShoalError } from '../../common/pure/errors.ts';
import { driverOptions } from '../../manager/consensus/options.ts';
import { Storage } from '../../manager/consensus/storage.ts';
import { NodeLogCipher } from '../../manager/consensus/thread/node-cipher.ts';
import type { DataRootPaths } from '../dataroot/data-root.ts';
import type { Identity } from '../roles/identity.ts';
import {
  chooseAdvertiseAddress,
  hostPortText,
  parseListenAddress,
  readHostPort,
  type Interfaces,
} from './addresses.ts';

interface LogParts {
  readonly disk: Disk;
  readonly entropy: Entropy;
  readonly paths: Pick<DataRootPaths, 'raft'>;
}

/**
 * Returns a manager's addresses after `--force-new-cluster`: the requested ones, or the previous
 * advertise host if the request names none.
 * @throws ShoalError `invalidArgument {field}`
 */
export function recoveryAddresses(
  identity: Identity,
  request: Pick<InitRequest, 'listenAddress' | 'advertiseAddress'>,
  interfaces: Interfaces,
): Pick<Identity, 'listenAddress' | 'advertiseAddress'> {
  const listen = parseListenAddress(request.listenAddress, interfaces);
  const advertise =
    request.advertiseAddress === ''
      ? { host: readHostPort(identity.advertiseAddress).host, port: listen.port }
      : chooseAdvertiseAddress(request.advertiseAddress, listen, interfaces);
  return { listenAddress: hostPortText(listen), advertiseAddress: hostPortText(advertise) };
}

/**
 * Checks that a manager's Raft log is readable and not empty, before `--force-new-cluster` drops
 * its peers. The log must not be open elsewhere.
 * @throws ShoalError `failedPrecondition`
 */
export async function requireWholeLog(identity: Identity, parts: LogParts): Promise<void> {
  try {
    await readThrough(identity, parts);
  } catch (cause) {
    if (!isShoalError(cause)) throw cause;
    const message = `this manager cannot force a new cluster: ${cause.message}`;
    throw new ShoalError('failedPrecondition', message, { fields: cause.fields, cause });
  }
}

/** Reads the Raft log and its snapshot, as a starting manager does. */
async function readThrough(identity: Identity, { disk, entropy, paths }: LogParts): Promise<void> {
  const { clusterId, raftId, founderRaftId, dataKey } = identity;
  const member = { directory: paths.raft, clusterId, memberId: raftId };
  const options = driverOptions(member, { voters: [founderRaftId] });
  const cipher = new NodeLogCipher(dataKey);
  const storage = await Storage.open(options, { disk, entropy, cipher });
  try {
    const { mark, lastIndex } = storage.log;
    if (lastIndex === 0)
      throw refused('it has not received the Raft log from the other managers yet');
    if (mark === undefined) return;
    for await (const { data } of storage.snapshots.read(mark)) freeBytes(data);
  } finally {
    await storage.close();
  }
}
