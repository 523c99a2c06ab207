import type { Clock } from '../../common/ports/clock.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import type { RestoreRequest } from '../../proto/ports/node-control.ts';
import { certificateValidityMs } from '../../common/pure/cluster/certificate-policy.ts';
import { newId, type NodeId, type SetId } from '../../common/pure/ids.ts';
import type { Random } from '../../common/pure/random.ts';
import { separateFromOriginal } from '../../manager/backups/cluster-restore/rehearsal.ts';
import {
  beginRestore,
  type RestoreOrder,
} from '../../manager/backups/cluster-restore/restore-record.ts';
import {
  applyChanges,
  loadBackupState,
  takeOver,
  type BackupState,
  type Restorer,
} from '../../manager/backups/cluster-restore/takeover.ts';
import { encodeSnapshot } from '../../manager/backups/cluster/take-backup.ts';
import { createAuthority, issueNode } from '../../manager/ca/authority.ts';
import { trustOf } from '../../manager/ca/issuing.ts';
import { toPem } from '../../manager/ca/pem.ts';
import { driverOptions } from '../../manager/consensus/options.ts';
import { Storage } from '../../manager/consensus/storage.ts';
import { NodeLogCipher } from '../../manager/consensus/thread/node-cipher.ts';
import { newRaftId } from '../../manager/membership/raft-ids.ts';
import { laterIncarnation } from '../../manager/bootstrap/recovery.ts';
import { parseBackup } from '../../manager/store/backup.ts';
import type { Store } from '../../manager/store/store.ts';
import type { DataRootPaths } from '../dataroot/data-root.ts';
import { dataKeyBytes } from '../identity/identity.ts';
import type { Identity } from '../roles/identity.ts';
import {
  checkDataPath,
  chooseAdvertiseAddress,
  hostPortText,
  type Interfaces,
  parseListenAddress,
} from './addresses.ts';

interface RestoreParts {
  readonly random: Random;
  readonly entropy: Entropy;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly paths: Pick<DataRootPaths, 'raft'>;
  readonly interfaces: () => Interfaces;
}

/** What a restore writes to the data root. */
export interface RestorePlan {
  readonly identity: Identity;
  readonly store: Store;
  readonly takenAtMs: number;
}

/**
 * Verifies a backup, makes this node the only manager in the restored state, and generates the
 * node's keys. Writes nothing to disk.
 * @throws ShoalError `invalidArgument` if the backup or an address is unusable
 */
export async function planRestore(
  parts: RestoreParts,
  request: RestoreRequest & { readonly order?: RestoreOrder },
  signal: AbortSignal,
): Promise<RestorePlan> {
  const { clock, entropy } = parts;
  const interfaces = parts.interfaces();
  const { snapshot, takenAtMs } = parseBackup(request.backup);
  const loaded = await loadBackupState(snapshot, clock, signal);
  const { lifecycle } = loaded.cluster;
  const listen = parseListenAddress(request.listenAddress, interfaces);
  const advertise = chooseAdvertiseAddress(request.advertiseAddress, listen, interfaces);
  checkDataPath(request.dataPathAddress, lifecycle.dataPathPort, interfaces);
  const random = parts.random.fork(`restore ${Buffer.from(entropy.bytes(8)).toString('hex')}`);
  const nodeId: NodeId = newId(random);
  const raftId = newRaftId(entropy);
  const wallMs = clock.wallMs();
  const incarnation = laterIncarnation(lifecycle.incarnation, wallMs);
  const managerAddress = hostPortText(advertise);
  const { availability } = request;
  const newSetId = (): SetId => newId(random);
  const place = { managerAddress, nodeAddress: advertise.host };
  const self = { ...place, nodeId, raftId, incarnation, wallMs, availability, newSetId };
  takeOver(loaded, self);
  const sets = request.order ? beginRestore(loaded.store.view, request.order, self) : [];
  if (sets.length > 0)
    applyChanges(
      loaded.store,
      sets.map((ops) => ({ claims: [], ops })),
      self,
    );
  const state = request.order?.setting.rehearse
    ? await asRehearsal({ entropy, random }, loaded, self)
    : loaded;
  const identity: Identity = {
    ...(await issueCredentials(state, self)),
    nodeId,
    clusterId: state.cluster.id,
    role: 'manager',
    raftId,
    founderRaftId: raftId,
    incarnation,
    hasLog: true,
    dataKey: entropy.bytes(dataKeyBytes),
    unlockKey: state.authority.keys.unlockKey,
    advertiseAddress: managerAddress,
    dataPath: request.dataPathAddress,
    listenAddress: hostPortText(listen),
    managers: [{ nodeId, address: managerAddress, raftId }],
  };
  return { identity, store: state.store, takenAtMs };
}

async function asRehearsal(
  { entropy, random }: Pick<RestoreParts, 'entropy' | 'random'>,
  state: BackupState,
  self: Restorer,
): Promise<BackupState> {
  const { X509Signer } = await import('../../manager/ca/signer/x509-signer.ts');
  const authority = await createAuthority(new X509Signer(), entropy, self.wallMs);
  return separateFromOriginal(state, self, { ...authority, clusterId: newId(random) });
}

/** Starts the node's log with a snapshot of the restored state. Durable once it resolves. @throws what the disk throws */
export async function writeRestoredLog(
  { disk, entropy, clock, paths }: RestoreParts,
  { identity, store }: RestorePlan,
  signal: AbortSignal,
): Promise<void> {
  const { clusterId, raftId, dataKey } = identity;
  const { index, term } = store.applied;
  const slices = await encodeSnapshot(store, clock, signal);
  const options = driverOptions({ directory: paths.raft, clusterId, memberId: raftId });
  const cipher = new NodeLogCipher(dataKey);
  const storage = await Storage.open(options, { disk, entropy, cipher });
  try {
    for (const [position, data] of slices.entries())
      await storage.saveChunk({ index, term, data, last: position === slices.length - 1 });
    await storage.log.append([{ kind: 'hardState', state: { term, vote: 0, commit: index } }]);
  } finally {
    await storage.close();
  }
}

/** The backup holds the CA's key, so the node signs its own certificate, however old the backup is. */
async function issueCredentials(
  state: BackupState,
  self: { readonly nodeId: NodeId; readonly raftId: number; readonly wallMs: number },
): Promise<Pick<Identity, 'certificatePem' | 'privateKeyPem' | 'trustRootPem'>> {
  const { cluster, authority } = state;
  const { X509Signer } = await import('../../manager/ca/signer/x509-signer.ts');
  const { certificateDer, keys } = await issueNode(new X509Signer(), authority.keys, {
    ...self,
    clusterId: cluster.id,
    validityMs: certificateValidityMs(cluster.spec),
  });
  const { rotation } = authority.keys;
  const chain = [certificateDer, ...(rotation === undefined ? [] : [rotation.crossSignedDer])];
  return {
    certificatePem: chain.map((der) => toPem('CERTIFICATE', der)).join(''),
    privateKeyPem: toPem('PRIVATE KEY', keys.privateKeyPkcs8),
    trustRootPem: trustOf(state).rootsPem,
  };
}
