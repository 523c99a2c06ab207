import type { Clock } from '../../common/ports/clock.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import { newRaftId } from '../../manager/membership/raft-ids.ts';
import type { InitRequest } from '../../proto/ports/node-control.ts';
import { certificateValidityMs } from '../../common/pure/cluster/certificate-policy.ts';
import { defaultDataPathPort } from '../../common/pure/net/data-plane.ts';
import { type ClusterId, newId, type NodeId } from '../../common/pure/ids.ts';
import type { Random } from '../../common/pure/random.ts';
import { createAuthority, issueNode } from '../../manager/ca/authority.ts';
import { toPem } from '../../manager/ca/pem.ts';
import { ThreadSigner } from '../../manager/ca/signer/thread-signer.ts';
import { newUnlockKey } from '../../manager/ca/unlock-key.ts';
import type { Bootstrap } from '../../manager/bootstrap/bootstrap.ts';
import { dataKeyBytes } from '../identity/identity.ts';
import type { Identity } from '../roles/identity.ts';
import {
  checkDataPath,
  chooseAdvertiseAddress,
  chooseIngressSubnet,
  defaultPools,
  hostPortText,
  type Interfaces,
  parseListenAddress,
} from './addresses.ts';
import { readHostNetworks } from './host-networks.ts';

const defaultSubnetSize = 24;

/**
 * Computes the initial state of a new cluster for `swarm init` and generates its keys. Writes
 * nothing to disk.
 * @throws ShoalError `invalidArgument {field}` if an address or a pool is unusable
 */
export async function planInit(
  parts: { readonly random: Random; readonly entropy: Entropy; readonly clock: Clock },
  request: InitRequest,
  interfaces: Interfaces,
): Promise<{ readonly identity: Identity; readonly bootstrap: Bootstrap }> {
  const listen = parseListenAddress(request.listenAddress, interfaces);
  const advertise = chooseAdvertiseAddress(request.advertiseAddress, listen, interfaces);
  checkDataPath(request.dataPathAddress, request.dataPathPort, interfaces);
  const ingressSubnet = chooseIngressSubnet(
    request.addressPools,
    request.subnetSize,
    readHostNetworks(interfaces),
  );
  const random = parts.random.fork(
    `founding ${Buffer.from(parts.entropy.bytes(8)).toString('hex')}`,
  );
  const clusterId: ClusterId = newId(random);
  const nodeId: NodeId = newId(random);
  const raftId = newRaftId(parts.entropy);
  const wallMs = parts.clock.wallMs();
  const signer = new ThreadSigner();
  const foundation = await createAuthority(signer, parts.entropy, wallMs);
  const credentials = await issueNode(signer, foundation.keys, {
    nodeId,
    clusterId,
    raftId,
    wallMs,
    validityMs: certificateValidityMs(request.spec),
  });
  const unlockKey = request.spec.autoLockManagers ? newUnlockKey(parts.entropy) : '';
  const managerAddress = hostPortText(advertise);
  return {
    identity: {
      nodeId,
      clusterId,
      role: 'manager',
      raftId,
      founderRaftId: raftId,
      incarnation: 1,
      hasLog: false,
      certificatePem: toPem('CERTIFICATE', credentials.certificateDer),
      privateKeyPem: toPem('PRIVATE KEY', credentials.keys.privateKeyPkcs8),
      trustRootPem: foundation.trustRootPem,
      dataKey: parts.entropy.bytes(dataKeyBytes),
      unlockKey,
      advertiseAddress: managerAddress,
      dataPath: request.dataPathAddress,
      listenAddress: hostPortText(listen),
      managers: [{ nodeId, address: managerAddress, raftId }],
    },
    bootstrap: {
      setId: newId(random),
      clusterId,
      nodeId,
      raftId,
      ingressId: newId(random),
      managerAddress,
      nodeAddress: advertise.host,
      availability: request.availability,
      spec: request.spec,
      foundation: { ...foundation, keys: { ...foundation.keys, unlockKey } },
      addressPools: request.addressPools.length > 0 ? request.addressPools : defaultPools,
      subnetSize: request.subnetSize === 0 ? defaultSubnetSize : request.subnetSize,
      dataPathPort: request.dataPathPort === 0 ? defaultDataPathPort : request.dataPathPort,
      ingressSubnet,
    },
  };
}
