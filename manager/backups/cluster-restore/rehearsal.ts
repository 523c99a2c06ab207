// Turns a restored state into a separate cluster, before anything runs on it.
import type { ClusterId, NodeId } from '../../../common/pure/ids.ts';
import { invariant } from '../../../common/pure/invariant.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import {
  newAuthority,
  newCluster,
  newNodeLifecycle,
  NodeState,
  Table,
  type AuthorityKeys,
  type ClusterLifecycle,
} from '../../../proto/gen/objects.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { putJob, withRunsReplaced } from '../../orchestrator/job/runs.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import { putRestore, clusterRestore } from '../../store/cluster-restore.ts';
import { createOp, deleteOp, giveBack, homeOf, putOp, take } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import {
  applyChanges,
  backupStateOf,
  type BackupState,
  type Change,
  type Restorer,
} from './takeover.ts';

/** The cluster id, the root CA and the join tokens of a rehearsal. */
interface NewIdentity extends Pick<
  ClusterLifecycle,
  'trustRootPem' | 'issuerSubject' | 'issuerPublicKey'
> {
  readonly clusterId: ClusterId;
  readonly keys: AuthorityKeys;
}

/** What the plan of a rehearsal warns of. */
export const rehearsalWarnings: readonly string[] = [
  'the applications still hold their real credentials, so they can send mail, charge customers and write to outside databases or shared host paths: block their outgoing traffic first if they must not',
  'a rehearsal is a separate cluster that never takes backups and runs no cron job, notifier or ACME order, so it cannot replace the original',
];

/** The addresses at which the nodes, other than `exceptId`, reach each other. */
export function nodeAddresses(view: StoreView, exceptId?: NodeId): readonly string[] {
  const addresses = view
    .nodes()
    .filter(({ id }) => id !== exceptId)
    .flatMap(({ status }) => [status.address, status.description?.dataPathAddress ?? '']);
  return [...new Set(addresses)].filter((address) => !/^(?:$|127\.|::1$)/.test(address));
}

/**
 * Gives the state a new identity after `takeOver`, and removes every address through which it could
 * reach a node of the original. Secrets and their names do not depend on the identity.
 */
export function separateFromOriginal(
  state: BackupState,
  self: Restorer,
  identity: NewIdentity,
): BackupState {
  const { store } = state;
  const { view } = store;
  const record = clusterRestore(view);
  invariant(record?.rehearsal === true, 'the takeover has recorded the rehearsal');
  const value = { ...record, originalAddresses: nodeAddresses(view, self.nodeId) };
  const steps = [
    [putRestore(value)],
    ...view
      .nodes()
      .filter(({ id }) => id !== self.nodeId)
      .map(withoutAddresses),
    // A cron job that ran during the backup would run again.
    ...view
      .services()
      .map((service) =>
        service.job && isScheduled(service.current.spec)
          ? [putJob(service, withRunsReplaced(service.job))]
          : [],
      ),
  ];
  const changes = steps.map((ops) => ({ claims: [], ops }));
  applyChanges(store, [...changes, ...replaceIdentity(backupStateOf(store), identity)], self);
  return backupStateOf(store);
}

/** The node is then neither fenced nor a peer of the data plane. `status.address` stays for constraints: no node dials it. */
function withoutAddresses({ id: key, status }: NodeRow): readonly Op[] {
  const value = {
    ...status,
    state: NodeState.nodeDown,
    message: 'belongs to the original of this rehearsal',
    description: status.description && {
      ...status.description,
      dataPathAddress: '',
      wireguardKey: '',
      hostNetworks: [],
    },
  };
  const lifecycle = newNodeLifecycle({ role: NodeRole.worker });
  return [
    putOp({ ...homeOf.nodeStatus, key }, { kind: 'nodeStatus', value }),
    putOp({ ...homeOf.nodeLifecycle, key }, { kind: 'nodeLifecycle', value: lifecycle }),
  ];
}

/** The id of a row cannot change, so one change set deletes the rows and the next creates them. */
function replaceIdentity(
  { store, cluster, authority }: BackupState,
  { clusterId: id, keys, ...root }: NewIdentity,
): readonly Change[] {
  const claims = store.view.claimsOf(cluster.id);
  const lifecycle = {
    ...cluster.lifecycle,
    ...root,
    rootRotationInProgress: false,
    nextRootPem: '',
  };
  const { unlockKey } = authority.keys;
  // A project that names the original must not reach the rehearsal.
  const { clusterName: original } = cluster.spec;
  const clusterName = original === '' ? 'rehearsal' : `${original.slice(0, 54)}-rehearsal`;
  const spec = { ...cluster.spec, clusterName };
  return [
    {
      claims: claims.map(({ space, key }) => giveBack(space, key, cluster.id)),
      ops: [deleteOp(Table.clusters, cluster.id), deleteOp(Table.authorities, authority.id)],
    },
    {
      claims: claims.map(({ space, key }) => take(space, key, id)),
      ops: [
        createOp({ kind: 'cluster', value: newCluster({ id, spec, lifecycle }) }),
        createOp({ kind: 'authority', value: newAuthority({ id, keys: { ...keys, unlockKey } }) }),
      ],
    },
  ];
}
