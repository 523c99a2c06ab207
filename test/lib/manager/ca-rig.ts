import { floorLevel } from '../../../common/pure/cluster/feature-levels.ts';
import { NodeEntropy } from '../../../common/platform/entropy.ts';
import { proveKey } from '../../../common/platform/tls/key-proof.ts';
import type { ClusterRotations } from '../../../proto/ports/cluster-api.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { createAuthority } from '../../../manager/ca/authority.ts';
import { JoinService } from '../../../manager/ca/join-service.ts';
import { RootRotationDecider } from '../../../manager/ca/rotation-decider.ts';
import { X509Signer } from '../../../manager/ca/signer/x509-signer.ts';
import { ControlApi } from '../../../manager/api.ts';
import { renumber } from '../../../manager/membership/roles.ts';
import type { Decision } from '../../../manager/store/decider.ts';
import { createOp } from '../../../manager/store/ops.ts';
import { readCredentials } from '../../../node/daemon/joining.ts';
import { readClusterSpec } from '../../../node/httpapi/shapes/cluster.ts';
import {
  certificateDer,
  certificateFacts,
  issuerFacts,
} from '../../../node/identity/certificate.ts';
import { newNodeKey, nodeKeyOf } from '../../../node/identity/node-key.ts';
import type { Credentials } from '../../../node/roles/identity.ts';
import { newJoinRequest, newReissueRequest, newRenewRequest } from '../../../proto/gen/managers.ts';
import type { JoinRequest } from '../../../proto/gen/managers.ts';
import {
  newAuthority,
  newCluster,
  newClusterLifecycle,
  newNodeDescription,
  newNodeStatus,
  NodeState,
} from '../../../proto/gen/objects.ts';
import type { ClusterSpec } from '../../../proto/gen/specs.ts';
import { paddedId } from '../certificates.ts';
import { context, ControlRig } from './control-rig.ts';
import { putValue } from './store-fixture.ts';
import { StoreProposer } from './store-proposer.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';

export type Member = Credentials & { readonly nodeId: NodeId };

const { signal } = new AbortController();
const clusterId = paddedId<'cluster'>('cluster');

/** A manager's CA with real keys over a store in this process, and nodes that read its responses as the daemon does. */
export class CaRig {
  readonly proposer = new StoreProposer();
  readonly clock = new VirtualClock();
  /**
   * The CA's wall-clock time, in Unix milliseconds. It starts at the real time, so that TLS accepts
   * the certificates.
   */
  wallMs = Date.now();
  #ids = 0;
  readonly #parts = {
    proposer: this.proposer,
    signer: new X509Signer(),
    entropy: new NodeEntropy(),
    newSetId: this.proposer.newSetId,
    clock: {
      nowMs: () => this.clock.nowMs(),
      wallMs: () => this.wallMs,
      sleep: (ms: number, until: AbortSignal) => this.clock.sleep(ms, until),
    },
  };
  readonly joining = new JoinService({
    ...this.#parts,
    newNodeId: () => paddedId<'node'>(`n${(this.#ids += 1)}x`),
    newRaftId: () => this.#ids,
    renumber: (row, fresh) => renumber(row, clusterId, fresh),
    managers: () => [{ nodeId: 'peer', address: 'peer:2377', raftId: 1 }],
    moved: () => undefined,
  });
  readonly api = new ControlApi({
    ...new ControlRig().parts,
    ...this.#parts,
    ca: this.#parts,
    leaderNodeId: () => '',
  });

  /** The virtual clock with the CA's wall time. */
  get wallClock() {
    return this.#parts.clock;
  }

  static async found(): Promise<CaRig> {
    const rig = new CaRig();
    const { keys, ...root } = await createAuthority(
      rig.#parts.signer,
      rig.#parts.entropy,
      rig.wallMs,
    );
    const lifecycle = newClusterLifecycle({ ...root, level: 2, founderRaftId: 1 });
    const cluster = newCluster({ id: clusterId, spec: readClusterSpec(undefined), lifecycle });
    rig.proposer.fixture.change({
      ops: [
        createOp({ kind: 'cluster', value: cluster }),
        createOp({ kind: 'authority', value: newAuthority({ id: clusterId, keys }) }),
      ],
    });
    return rig;
  }

  get keys() {
    return this.proposer.view.authority().keys;
  }

  get lifecycle() {
    return this.proposer.view.cluster().lifecycle;
  }

  async update(fields: Partial<ClusterSpec>, rotations?: ClusterRotations): Promise<void> {
    const { meta, spec } = await this.api.getCluster(context);
    await this.api.updateCluster(context, meta.version, { ...spec, ...fields }, rotations);
  }

  /** Starts a root CA rotation, as `docker swarm ca --rotate` does. */
  async rotate(): Promise<void> {
    await this.update({ forceRotate: this.proposer.view.cluster().spec.forceRotate + 1 });
  }

  /** Joins a node, which then reports its certificate. */
  async join(role: 'manager' | 'worker', fields: Partial<JoinRequest> = {}): Promise<Member> {
    const key = await newNodeKey();
    const token = role === 'manager' ? this.keys.managerJoinToken : this.keys.workerJoinToken;
    const request = newJoinRequest({
      token,
      publicKey: key.publicKey,
      levelMax: floorLevel,
      ...fields,
    });
    const peer = { nodeId: asId<'node'>(''), clusterId, role: 'anyone', host: '10.0.0.9' } as const;
    const response = await this.joining.join(request, peer, signal);
    const credentials = readCredentials(response, key, this.lifecycle.trustRootPem);
    return this.report({ ...credentials, nodeId: asId<'node'>(response.nodeId) });
  }

  /**
   * Renews a node's certificate with a new key, without reporting the new certificate to the
   * manager.
   */
  async renew({ nodeId, role, trustRootPem }: Member): Promise<Member> {
    const key = await newNodeKey();
    const request = newRenewRequest({ publicKey: key.publicKey, levelMax: floorLevel });
    const response = await this.joining.renew(request, { nodeId, clusterId, role }, signal);
    return { ...readCredentials(response, key, trustRootPem), nodeId };
  }

  async reissue(node: Member, provingKeyPem = node.privateKeyPem): Promise<Member> {
    const der = certificateDer(node.certificatePem);
    const request = newReissueRequest({ certificateDer: der, proof: proveKey(der, provingKeyPem) });
    const response = await this.joining.reissue(request, signal);
    const key = nodeKeyOf(node.privateKeyPem);
    return { ...readCredentials(response, key, node.trustRootPem), nodeId: node.nodeId };
  }

  /**
   * Stores the node's description, with its certificate and trust root, as the node's session
   * would.
   */
  report(node: Member, state: NodeState = NodeState.nodeReady, canRenew = true): Member {
    const { nodeId, trustRootPem, certificatePem } = node;
    const description = newNodeDescription({
      hostname: nodeId.slice(0, 2),
      trustRootPem,
      ...issuerFacts(trustRootPem),
      certificate: canRenew ? certificateFacts(certificatePem) : undefined,
    });
    const value = newNodeStatus({ state, description });
    this.proposer.fixture.change({ ops: [putValue(nodeId, { kind: 'nodeStatus', value })] });
    return node;
  }

  /**
   * Runs the root rotation decider of a new leader `afterMs` after the last change, and applies its
   * decision.
   */
  decide(afterMs = 0): Decision {
    const { view, fixture } = this.proposer;
    const now = { nowMs: 0, clusterMs: view.clusterMs + afterMs };
    const decision = new RootRotationDecider().decide(view, 'cluster', now);
    for (const set of decision.sets) fixture.change(set);
    return decision;
  }

  /**
   * Runs a whole root CA rotation in which only `nodes` renew their certificates.
   * @returns the renewed nodes, which still trust both roots
   */
  async rotateWith(...nodes: readonly Member[]): Promise<Member[]> {
    await this.rotate();
    const renewed = await Promise.all(
      nodes.map(async (node) => this.report(await this.renew(node))),
    );
    this.decide(Infinity);
    return renewed;
  }
}
