import type { Clock } from '../../common/ports/clock.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import type { PeerIdentity } from '../../common/ports/identity.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { belowFloor, floorLevel } from '../../common/pure/cluster/feature-levels.ts';
import { asId } from '../../common/pure/ids.ts';
import type { NodeId, SetId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import { newClaim, type Op, type Read } from '../../proto/gen/changeset.ts';
import { newJoinResponse, newRootResponse } from '../../proto/gen/managers.ts';
import type {
  JoinRequest,
  JoinResponse,
  MoveRequest,
  ReissueRequest,
  RenewRequest,
  RootResponse,
} from '../../proto/gen/managers.ts';
import type { ManagerAddress } from '../../proto/gen/dispatcher.ts';
import { newNode, newNodeLifecycle, newNodeStatus, NodeState } from '../../proto/gen/objects.ts';
import type { NodeLifecycle } from '../../proto/gen/objects.ts';
import { newNodeSpec, NodeAvailability, NodeRole } from '../../proto/gen/specs.ts';
import { requireCanEncrypt } from '../mesh/join.ts';
import type { ProposerPort, SetRequest } from '../proposer/port.ts';
import { clusterRestore } from '../store/cluster-restore.ts';
import { canManage, tooOldToManage } from '../store/levels.ts';
import { createOp, homeOf, putOp, readOf } from '../store/ops.ts';
import { raftIdSpace } from '../store/raft-ids.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { signNode } from './authority.ts';
import { trustOf, type IssuingState } from './issuing.ts';
import { refuseOriginalAddress, checkAddress, checkPort, hostPort } from './join-address.ts';
import { hasSecretOf } from './join-token.ts';
import { checkReach } from './near-address.ts';
import { nodeKeySpace, notNodeKey, requireNodeKey } from './node-key.ts';
import type { NodeSigner } from './port.ts';
import { judgeReissue } from './reissue.ts';
import { certificateValidityMs } from '../../common/pure/cluster/certificate-policy.ts';

/** Maximum number of attempts when a join's change set is refused because of a conflict. */
const attemptsMax = 8;

export interface JoinServiceParts {
  readonly proposer: ProposerPort;
  readonly signer: NodeSigner;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly newSetId: () => SetId;
  readonly newNodeId: () => NodeId;
  readonly newRaftId: () => number;
  /** Builds the change that gives a manager a new Raft id after it lost its log. */
  readonly renumber: (row: NodeRow, fresh: NodeLifecycle) => NodeChange;
  /** Every manager with its address. */
  readonly managers: () => readonly ManagerAddress[];
  /** Reports a manager's new address at once, even if it cannot be stored yet. */
  readonly moved: (nodeId: NodeId, managerAddress: string) => void;
}

type NodeChange = Pick<SetRequest, 'reads' | 'claims' | 'ops' | 'reason'>;

/**
 * Admits nodes to the cluster and signs their certificates. It runs on any manager, since all hold
 * the CA key, and reads after a read barrier.
 *
 * A request supplies only the public key for the certificate; the cluster decides the role, ids and
 * addresses.
 */
export class JoinService {
  readonly #parts: JoinServiceParts;

  constructor(parts: JoinServiceParts) {
    this.#parts = parts;
  }

  /**
   * Returns the cluster's root CA certificates.
   *
   * @throws ShoalError `unavailable` until this manager has loaded the cluster's state
   */
  root(): RootResponse {
    const state = this.#cluster();
    return newRootResponse({
      trustRootPem: state.cluster.lifecycle.trustRootPem,
      trust: trustOf(state),
      wallMs: Math.floor(this.#parts.clock.wallMs()),
    });
  }

  /**
   * Checks the join token, adds the node to the store and signs its certificate.
   *
   * @throws ShoalError `unauthenticated`, `invalidArgument {field}`, `levelTooLow`, `lostQuorum`,
   *   `tooBusy`, `unknownOutcome`
   */
  async join(request: JoinRequest, peer: PeerIdentity, signal: AbortSignal): Promise<JoinResponse> {
    await this.#awaitLeader(signal);
    const role = this.#roleOf(request.token);
    if (request.levelMax < floorLevel) throw new ShoalError('levelTooLow', belowFloor('this node'));
    await this.#requireKey(request.publicKey);
    requireAvailability(request.availability);
    requireCanEncrypt(this.#view, request);
    const host = checkAddress(request.address === '' ? (peer.host ?? '') : request.address);
    checkReach(host, peer.host);
    refuseOriginalAddress(clusterRestore(this.#view)?.originalAddresses, [host, peer.host]);
    const managerAddress = role === NodeRole.manager ? hostPort(host, checkPort(request.port)) : '';
    const key = this.#parts.signer.sha256(request.publicKey).toBase64();
    const row = await this.#admit({ request, role, host, managerAddress, key }, signal);
    const response = await this.#sign(row, request);
    // A join does not prove possession of the key, and a manager's public key is in its
    // certificate. So a worker token never yields the unlock key.
    return role === NodeRole.manager ? response : { ...response, unlockKey: '' };
  }

  /** Signs the caller's key for the role that it has now. @throws as `join`, and `notFound` when the node was removed */
  async renew(
    request: RenewRequest,
    { nodeId, host }: PeerIdentity,
    signal: AbortSignal,
  ): Promise<JoinResponse> {
    if (request.address !== '') checkReach(checkAddress(request.address), host);
    await this.#parts.proposer.barrier(signal);
    await this.#requireKey(request.publicKey);
    if (request.logLost) await this.#renumber(request, nodeId, signal);
    else if (request.address !== '') await this.#place(request, nodeId, signal);
    return this.#sign(this.#requireNode(nodeId), request);
  }

  /** Signs the key of a node whose certificate TLS no longer accepts. @throws ShoalError `unauthenticated`, and what `judgeReissue` returns */
  async reissue(request: ReissueRequest, signal: AbortSignal): Promise<JoinResponse> {
    const { signer } = this.#parts;
    const invalid = new ShoalError('unauthenticated', 'the proof of the key is not valid');
    if (signer.verifyProof(request, []) === undefined) throw invalid;
    let isViewCurrent = true;
    try {
      await this.#awaitLeader(signal);
    } catch (error) {
      if (!isShoalError(error, 'lostQuorum')) throw error;
      isViewCurrent = false;
    }
    // A rotation may have completed during the wait.
    const { keys } = this.#cluster().authority;
    const roots = [keys, keys.rotation ?? keys].map((root) => root.rootCertificateDer);
    const certificate = signer.verifyProof(request, roots);
    if (certificate === undefined) throw invalid;
    const { publicKeySpki: publicKey } = certificate;
    const asked = { certificate, keySha256: signer.sha256(publicKey), isViewCurrent };
    const verdict = judgeReissue(this.#view, asked);
    if (isShoalError(verdict)) throw verdict;
    const response = await this.#sign(verdict, { publicKey });
    // The proof can be replayed, so the response holds no secret.
    return { ...response, unlockKey: '' };
  }

  /**
   * Records the calling node's new address.
   *
   * @throws as `join`, and `notFound` when the node was removed
   */
  async move(
    request: MoveRequest,
    { nodeId, host }: PeerIdentity,
    signal: AbortSignal,
  ): Promise<void> {
    const { role } = this.#requireNode(nodeId).lifecycle;
    const address = checkAddress(request.address);
    checkReach(address, host);
    const place = hostPort(address, checkPort(request.port));
    if (role === NodeRole.manager) this.#parts.moved(nodeId, place);
    await this.#awaitLeader(signal);
    await this.#place(request, nodeId, signal);
  }

  /**
   * Validates a node's public key before anything is stored for it.
   *
   * @throws ShoalError `invalidArgument {field}`
   */
  async #requireKey(publicKeySpki: Uint8Array): Promise<void> {
    requireNodeKey(publicKeySpki);
    if (!(await this.#parts.signer.isPublicKey(publicKeySpki))) throw notNodeKey();
  }

  /**
   * Waits for a read barrier. It fails with `lostQuorum` before the client's own timeout, so that
   * the client sees the cause.
   */
  async #awaitLeader(signal: AbortSignal): Promise<void> {
    const { proposer, clock } = this.#parts;
    const deadline = { clock, durationMs: limits.joinLeaderMs, signal };
    try {
      await withStallLimit(deadline, (inner) => proposer.barrier(inner));
    } catch (error) {
      if (!isShoalError(error, 'timeout')) throw error;
      throw new ShoalError(
        'lostQuorum',
        'the swarm does not have a leader: more than half of its managers have to be online',
        { cause: error },
      );
    }
  }

  #roleOf(token: string): NodeRole {
    const { keys } = this.#cluster().authority;
    if (hasSecretOf(token, keys.managerJoinToken)) return NodeRole.manager;
    if (hasSecretOf(token, keys.workerJoinToken)) return NodeRole.worker;
    throw new ShoalError('unauthenticated', 'a valid join token is necessary to join this cluster');
  }

  /**
   * Adds the node to the store and returns its row. Idempotent: the same key always maps to the
   * same node.
   */
  async #admit(node: NewNode, signal: AbortSignal): Promise<NodeRow> {
    const { proposer, newSetId, newNodeId, newRaftId } = this.#parts;
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const known = proposer.view.claimOwner(nodeKeySpace, node.key);
      if (known !== undefined) return this.#requireJoinKey(asId<'node'>(known), node.key);
      // Check the token on every attempt, because it may be rotated before the change set is
      // applied.
      this.#roleOf(node.request.token);
      const { authority } = this.#cluster();
      const tokens = readOf(
        { ...homeOf.authorityKeys, key: authority.id },
        authority.lifecycleVersion,
      );
      const id = newNodeId();
      const raftId = node.role === NodeRole.manager ? newRaftId() : 0;
      const reads = raftId === 0 ? [tokens] : [tokens, this.#requireLevel(node.request.levelMax)];
      await this.#submit({ ...joinSet(node, { id, raftId, setId: newSetId() }), reads }, signal);
    }
    throw restless();
  }

  /**
   * Returns the node for a repeated join. The join key is accepted only until the node has replaced
   * it.
   *
   * @throws ShoalError `unauthenticated`
   */
  #requireJoinKey(nodeId: NodeId, key: string): NodeRow {
    const row = this.#requireNode(nodeId);
    const reported = row.status.description?.certificate;
    if (reported === undefined || reported.keySha256.toBase64() === key) return row;
    throw new ShoalError('unauthenticated', 'the node that joined with this key has replaced it');
  }

  async #renumber(request: RenewRequest, nodeId: NodeId, signal: AbortSignal): Promise<void> {
    const { address, port } = request;
    const given = address === '' ? undefined : hostPort(checkAddress(address), checkPort(port));
    await this.#change(nodeId, signal, (row) => {
      if (row.lifecycle.role !== NodeRole.manager) return undefined;
      const fresh = newNodeLifecycle({
        role: NodeRole.manager,
        raftId: this.#parts.newRaftId(),
        managerAddress: given ?? row.lifecycle.managerAddress,
      });
      const change = this.#parts.renumber(row, fresh);
      return { ...change, reads: [...change.reads, this.#requireLevel(request.levelMax)] };
    });
  }

  /**
   * Rejects a manager that is too old for the cluster level, since it would get a vote and then
   * stop. Returns the precondition that the level is unchanged.
   *
   * @throws ShoalError `levelTooLow`
   */
  #requireLevel(levelMax: number): Read {
    if (!canManage(levelMax, this.#view.level)) throw tooOldToManage();
    const { id, lifecycleVersion } = this.#cluster().cluster;
    return readOf({ ...homeOf.clusterLifecycle, key: id }, lifecycleVersion);
  }

  /**
   * Stores the address that a node reports after it moved, or after a promotion, when its manager
   * port is first needed.
   */
  async #place({ address, port }: MoveRequest, nodeId: NodeId, signal: AbortSignal): Promise<void> {
    const host = checkAddress(address);
    refuseOriginalAddress(clusterRestore(this.#view)?.originalAddresses, [host]);
    const managerAddress = hostPort(host, checkPort(port));
    await this.#change(nodeId, signal, (row) => placeChange(row, host, managerAddress));
  }

  /**
   * Changes a node's row, recomputing the change if the store refuses it.
   *
   * @param decide returns the change for the current row, or undefined if there is nothing to do.
   */
  async #change(
    nodeId: NodeId,
    signal: AbortSignal,
    decide: (row: NodeRow) => NodeChange | undefined,
  ): Promise<void> {
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const change = decide(this.#requireNode(nodeId));
      if (change === undefined) return;
      const id = this.#parts.newSetId();
      const actor = { kind: 'node', nodeId } as const;
      const set = { ...change, id, term: 0, actor, traceId: id };
      if (await this.#submit(set, signal)) return;
    }
    throw restless();
  }

  /** Submits a change set. Returns false if it was refused because of a conflict. */
  async #submit(set: SetRequest, signal: AbortSignal): Promise<boolean> {
    const outcome = await this.#parts.proposer.submit(set, signal);
    if (outcome.kind === 'unknown')
      throw new ShoalError('unknownOutcome', 'the node may or may not have joined; try again');
    if (outcome.kind !== 'dropped') return outcome.kind === 'done';
    if (outcome.reason === 'notLeader' || outcome.reason === 'stopping')
      throw new ShoalError('lostQuorum', 'no manager leads at the moment');
    throw new ShoalError('tooBusy', 'the cluster cannot accept changes now; try again later');
  }

  async #sign(row: NodeRow, { publicKey }: Pick<RenewRequest, 'publicKey'>): Promise<JoinResponse> {
    const { cluster, authority } = this.#cluster();
    const { role, raftId } = row.lifecycle;
    const certificateDer = await signNode(this.#parts.signer, authority.keys, {
      nodeId: row.id,
      clusterId: cluster.id,
      role: role === NodeRole.manager ? 'manager' : 'worker',
      raftId,
      nowMs: this.#parts.clock.wallMs(),
      validityMs: certificateValidityMs(cluster.spec),
      publicKeySpki: publicKey,
    });
    return newJoinResponse({
      nodeId: row.id,
      clusterId: cluster.id,
      role,
      certificateDer,
      trustRootPem: cluster.lifecycle.trustRootPem,
      trust: trustOf({ cluster, authority }),
      raftId,
      founderRaftId: cluster.lifecycle.founderRaftId,
      incarnation: cluster.lifecycle.incarnation,
      managers: this.#parts.managers(),
      address: row.status.address,
      unlockKey: role === NodeRole.manager ? authority.keys.unlockKey : '',
    });
  }

  #requireNode(nodeId: NodeId): NodeRow {
    const row = this.#view.node(nodeId);
    if (row !== undefined) return row;
    throw new ShoalError('notFound', 'the node was removed from the cluster', {
      fields: { kind: 'node', ref: nodeId },
    });
  }

  #cluster(): IssuingState {
    const cluster = this.#view.cluster();
    const authority = this.#view.authority();
    if (cluster !== undefined && authority !== undefined) return { cluster, authority };
    throw new ShoalError('unavailable', 'this manager does not know the cluster yet');
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }
}

/** Builds the change that stores a node's addresses, or returns undefined if they are unchanged. */
function placeChange(
  { id, status, statusVersion, lifecycle, lifecycleVersion }: NodeRow,
  address: string,
  managerAddress: string,
): NodeChange | undefined {
  const statusFacet = { ...homeOf.nodeStatus, key: id };
  const lifecycleFacet = { ...homeOf.nodeLifecycle, key: id };
  const ops: Op[] = [];
  if (address !== status.address)
    ops.push(putOp(statusFacet, { kind: 'nodeStatus', value: { ...status, address } }));
  if (lifecycle.role === NodeRole.manager && managerAddress !== lifecycle.managerAddress) {
    const value = { ...lifecycle, managerAddress };
    ops.push(putOp(lifecycleFacet, { kind: 'nodeLifecycle', value }));
  }
  if (ops.length === 0) return undefined;
  const reads = [readOf(statusFacet, statusVersion), readOf(lifecycleFacet, lifecycleVersion)];
  return { reason: 'node has another address', reads, claims: [], ops };
}

function restless(): ShoalError {
  return new ShoalError('conflict', 'too many concurrent changes to the cluster; try again');
}

/**
 * Rejects an availability value that this version does not know.
 *
 * @throws ShoalError `invalidArgument {field}`
 */
function requireAvailability(availability: NodeAvailability): void {
  if (Object.values(NodeAvailability).includes(availability)) return;
  throw new ShoalError(
    'invalidArgument',
    'the availability of a node must be active, pause or drain',
    { fields: { field: 'availability' } },
  );
}

interface NewNode {
  readonly request: JoinRequest;
  readonly role: NodeRole;
  /** The node's address, without a port. */
  readonly host: string;
  readonly managerAddress: string;
  /** Base64 SHA-256 digest of the node's public key. */
  readonly key: string;
}

function joinSet(
  { request, role, host, managerAddress, key }: NewNode,
  { id, raftId, setId }: { id: NodeId; raftId: number; setId: SetId },
): Omit<SetRequest, 'reads'> {
  const value = newNode({
    id,
    spec: newNodeSpec({ role, availability: request.availability }),
    status: newNodeStatus({ state: NodeState.nodeUnknown, address: host }),
    lifecycle: newNodeLifecycle({ role, raftId, managerAddress }),
  });
  const raftClaims =
    raftId === 0 ? [] : [newClaim({ space: raftIdSpace, key: String(raftId), owner: id })];
  return {
    id: setId,
    term: 0,
    actor: { kind: 'node', nodeId: id },
    reason: 'node joined',
    traceId: setId,
    claims: [newClaim({ space: nodeKeySpace, key, owner: id }), ...raftClaims],
    ops: [createOp({ kind: 'node', value })],
  };
}
