import { randomBytes } from 'node:crypto';

import type { Clock } from '../../../common/ports/clock.ts';
import type { Entropy } from '../../../common/ports/entropy.ts';
import type { PeerIdentity } from '../../../common/ports/identity.ts';
import type { DialedChannel, RpcHandler } from '../../../common/ports/rpc.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { MemoryRpcServer } from '../../../common/run/rpc/memory-channel.ts';
import { createAuthority, signNode } from '../../../manager/ca/authority.ts';
import type { NewAuthority } from '../../../manager/ca/authority.ts';
import { X509Signer } from '../../../manager/ca/signer/x509-signer.ts';
import type { ClusterNet, ClusterNets } from '../../../node/daemon/cluster-net.ts';
import type { Identity } from '../../../node/roles/identity.ts';
import { newManagerAddress } from '../../../proto/gen/dispatcher.ts';
import type { ManagerAddress } from '../../../proto/gen/dispatcher.ts';
import { newJoinResponse, newMoveResponse, newRootResponse } from '../../../proto/gen/managers.ts';
import type { JoinRequest, JoinResponse, RenewRequest } from '../../../proto/gen/managers.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import {
  certificatesHandlers,
  joiningHandlers,
  nodesHandlers,
} from '../../../proto/rpc/managers.ts';

const clusterId = asId<'cluster'>('clusteraaaaaaaaaaaaaaaaaa');
const signer = new X509Signer();
const entropy: Entropy = { bytes: (length) => new Uint8Array(randomBytes(length)) };

/**
 * In-memory managers that serve joins and certificate renewals with real keys. A test can script
 * failures.
 */
export class FakeManagers implements ClusterNets {
  readonly foundation: NewAuthority;
  /** The error that the manager at each address throws. Unknown addresses never respond. */
  readonly failures = new Map<string, ShoalError>();
  readonly dialed: string[] = [];
  readonly joined: JoinRequest[] = [];
  readonly renewed: RenewRequest[] = [];
  /**
   * Address changes that nodes reported, as `manager: new address`, such as `m2:2377:
   * 10.0.0.9:2377`.
   */
  readonly moved: string[] = [];
  /** The role that the fake managers grant in the next join or certificate renewal. */
  role: NodeRole = NodeRole.worker;
  raftId = 77;
  /** How far the managers' clock is ahead of the node's. */
  skewMs = 0;
  managers: readonly ManagerAddress[] = [address('m1', 1), address('m2', 2)];
  /** PEM text that is appended to the root certificate in the unauthenticated `Root` response. */
  appendedPem = '';
  /** A hook that can alter a join or renewal response before the fake manager sends it. */
  spoil: (response: JoinResponse) => JoinResponse | Promise<JoinResponse> = (response) => response;
  readonly #clock: Clock;
  readonly #servers = new Map<string, MemoryRpcServer>();

  private constructor(foundation: NewAuthority, clock: Clock) {
    this.foundation = foundation;
    this.#clock = clock;
  }

  static async found(clock: Clock): Promise<FakeManagers> {
    return new FakeManagers(await createAuthority(signer, entropy, clock.wallMs()), clock);
  }

  dialJoin(at: string): DialedChannel {
    return this.#dial(at, {
      nodeId: asId(''),
      clusterId: asId(''),
      role: 'anyone',
      host: '10.0.0.9',
    });
  }

  open(identity: Identity): ClusterNet {
    const peer = (): PeerIdentity => ({ nodeId: identity.nodeId, clusterId, role: identity.role });
    return {
      dialer: { dial: (manager) => this.#dial(manager.address, peer()) },
      listen: () => Promise.resolve({ [Symbol.asyncDispose]: () => Promise.resolve() }),
      renew: () => undefined,
      onRenew: () => ({ [Symbol.dispose]: () => undefined }),
      [Symbol.asyncDispose]: () => Promise.resolve(),
    };
  }

  #dial(at: string, peer: PeerIdentity): DialedChannel {
    this.dialed.push(at);
    const channel = this.#serverAt(at).channel(peer);
    return Object.assign(channel, {
      [Symbol.asyncDispose]: () => {
        channel.disconnect();
        return Promise.resolve();
      },
    });
  }

  #serverAt(at: string): MemoryRpcServer {
    const server = this.#servers.get(at) ?? new MemoryRpcServer(this.#handlers(at), this.#clock);
    this.#servers.set(at, server);
    return server;
  }

  #handlers(at: string): readonly RpcHandler[] {
    return [
      ...joiningHandlers({
        root: () =>
          this.#answer(at, () =>
            newRootResponse({
              trustRootPem: this.foundation.trustRootPem + this.appendedPem,
              wallMs: this.#clock.wallMs() + this.skewMs,
            }),
          ),
        reissue: () =>
          Promise.reject(new ShoalError('notImplemented', 'server has no such method')),
        join: (request) =>
          this.#answer(at, () => {
            this.joined.push(request);
            return this.#sign('nodeaaaaaaaaaaaaaaaaaaaaa', request.publicKey);
          }),
      }),
      ...certificatesHandlers({
        renew: (request, { peer }) =>
          this.#answer(at, () => {
            this.renewed.push(request);
            return this.#sign(peer.nodeId, request.publicKey);
          }),
      }),
      ...nodesHandlers({
        move: (request) =>
          this.#answer(at, () => {
            this.moved.push(`${at}: ${request.address}:${request.port}`);
            return newMoveResponse();
          }),
      }),
    ];
  }

  async #answer<T>(at: string, answer: () => T | Promise<T>): Promise<T> {
    const failure = this.failures.get(at);
    if (failure !== undefined) throw failure;
    if (!this.managers.some((manager) => manager.address === at))
      throw new ShoalError('unavailable', 'connection refused');
    return await answer();
  }

  async #sign(nodeId: string, publicKeySpki: Uint8Array): Promise<JoinResponse> {
    const isManager = this.role === NodeRole.manager;
    const raftId = isManager ? this.raftId : 0;
    const { keys, trustRootPem } = this.foundation;
    const certificateDer = await signNode(signer, keys, {
      nodeId: asId(nodeId),
      clusterId,
      role: isManager ? 'manager' : 'worker',
      raftId,
      nowMs: this.#clock.wallMs(),
      validityMs: 90 * 86_400_000,
      publicKeySpki,
    });
    const response = newJoinResponse({
      nodeId,
      clusterId,
      role: this.role,
      certificateDer,
      trustRootPem,
      raftId,
      founderRaftId: isManager ? 1 : 0,
      managers: this.managers,
      address: '10.0.0.9',
    });
    return await this.spoil(response);
  }
}

/** Builds a manager's address entry: manager `m1` listens at `m1:2377`. */
export function address(nodeId: string, raftId: number): ManagerAddress {
  return newManagerAddress({ nodeId, address: `${nodeId}:2377`, raftId });
}
