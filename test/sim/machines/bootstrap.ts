import { asId, newId, type ClusterId, type NodeId } from '../../../common/pure/ids.ts';
import type { Random } from '../../../common/pure/random.ts';
import { formatUnlockKey, unlockKeyBytes } from '../../../common/pure/cluster/unlock-key.ts';
import type { Bootstrap } from '../../../manager/bootstrap/bootstrap.ts';
import { newAuthorityKeys } from '../../../proto/gen/objects.ts';
import { newClusterSpec, NodeAvailability } from '../../../proto/gen/specs.ts';
import { clusterId as logClusterId, memberId } from '../../lib/manager/consensus.ts';
import type { SimOptions } from '../runner/options.ts';

export const clusterId: ClusterId = asId<'cluster'>(logClusterId);

export const clusterName = 'simulated';

/** The simulated cluster's join tokens, by node role. */
export const joinTokens = { manager: 'SWMTKN-1-manager', worker: 'SWMTKN-1-worker' } as const;

/** The unlock key that a cluster with autolock begins with. */
const firstUnlockKey = formatUnlockKey(new Uint8Array(unlockKeyBytes));

const text = new TextEncoder();

/**
 * The initial state of the simulated cluster. Its CA signs nothing: certificates are tested
 * elsewhere.
 */
export function simBootstrap(nodeId: NodeId, random: Random, options: SimOptions): Bootstrap {
  return {
    setId: newId(random),
    clusterId,
    nodeId,
    raftId: memberId,
    ingressId: newId(random),
    managerAddress: '192.168.0.1:2377',
    nodeAddress: '192.168.0.1',
    availability: NodeAvailability.active,
    spec: newClusterSpec({
      name: 'default',
      clusterName,
      autoLockManagers: options.autolock > 0,
      taskHistoryRetentionLimit: options.historyLimit,
      heartbeatPeriodNs: options.heartbeatMs * 1e6,
    }),
    foundation: {
      keys: newAuthorityKeys({
        rootCertificateDer: text.encode('root'),
        rootKeyPkcs8: text.encode('key'),
        workerJoinToken: joinTokens.worker,
        managerJoinToken: joinTokens.manager,
        unlockKey: options.autolock > 0 ? firstUnlockKey : '',
      }),
      trustRootPem: 'root',
      issuerSubject: text.encode('subject'),
      issuerPublicKey: text.encode('public key'),
    },
    addressPools: ['10.0.0.0/8'],
    subnetSize: 24,
    dataPathPort: 4789,
    ingressSubnet: '10.0.0.0/24',
  };
}
