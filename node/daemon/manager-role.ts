import type { ClusterApi, ClusterEvent } from '../../proto/ports/cluster-api.ts';
import { systemCalendar } from '../../common/platform/calendar.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import type { Log } from '../../common/ports/log.ts';
import type { Metrics } from '../../common/ports/metrics.ts';
import type { RpcChannel } from '../../common/ports/rpc.ts';
import type { Random } from '../../common/pure/random.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { MemoryRpcServer } from '../../common/run/rpc/memory-channel.ts';
import { ThreadSigner } from '../../manager/ca/signer/thread-signer.ts';
import { driverOptions } from '../../manager/consensus/options.ts';
import { ThreadConsensusPort } from '../../manager/consensus/thread/thread-port.ts';
import type { TransportConfig } from '../../manager/consensus/transport/config.ts';
import type { EventBroker } from '../../manager/reports/events/port.ts';
import { nodeHttpsPlatform } from '../../manager/https/platform/node-https-platform.ts';
import { Manager } from '../../manager/manager.ts';
import { sendMail } from '../../manager/reports/notify/platform/send-mail.ts';
import { sendWebhook } from '../../manager/reports/notify/platform/send-webhook.ts';
import type { Identity } from '../roles/identity.ts';
import { issuingRoot } from '../identity/certificate.ts';
import type { LocalManager, ManagerLaunch } from '../roles/port.ts';
import { bindAddress, consensusHostPort, hostPortText, readHostPort } from './addresses.ts';
import type { ClusterNet } from './cluster-net.ts';
import type { DiskWatch } from './disk-watch.ts';
import type { Disk } from '../../common/ports/disk.ts';
import { NodeLogCipher } from '../../manager/consensus/thread/node-cipher.ts';
import { TreeArchives } from '../../manager/stacks/files/tree-archives.ts';

/** How long a leader that shuts down waits for the leadership transfer. */
export const leaderHandOverMs = 2000;

/** What the daemon gives to every manager that it starts. */
export interface ManagerHostParts {
  readonly net: ClusterNet;
  readonly disk: Disk;
  readonly room: DiskWatch;
  readonly clock: Clock;
  readonly random: Random;
  readonly entropy: Entropy;
  readonly log: Log;
  readonly metrics?: Metrics;
  /** Returns the node's current warnings. */
  readonly warnings: () => readonly string[];
  /** Receives the cluster's events for `docker events`. */
  readonly noteEvent: (event: ClusterEvent) => void;
  /** Set with `--nats-url`. */
  readonly eventBroker?: EventBroker | undefined;
}

export interface ManagerRoleParts extends ManagerHostParts, ManagerLaunch {
  /** The directory of the Raft log. */
  readonly directory: string;
}

/** A node's manager role: the consensus thread, the manager, and the listener for other nodes. */
export class ManagerRole implements LocalManager {
  readonly #parts: ManagerRoleParts;
  readonly #consensus: ThreadConsensusPort;
  readonly #manager: Manager;
  readonly #server: MemoryRpcServer;
  readonly #renewals: Disposable;
  readonly #starting = new AbortController();
  /** Rejects when the manager fails fatally. */
  readonly #failure = Promise.withResolvers<never>();
  #started: Promise<void> = Promise.resolve();
  #listener: AsyncDisposable | undefined;
  #isServing = false;

  constructor(parts: ManagerRoleParts) {
    this.#parts = parts;
    const { raftId, founderRaftId, clusterId, dataKey, recoversAs } = parts.identity;
    const member = { directory: parts.directory, clusterId, memberId: raftId };
    const recover = recoversAs !== undefined;
    this.#consensus = new ThreadConsensusPort({
      options: driverOptions(member, { voters: [founderRaftId], recover }),
      dataKey,
      transport: transportConfig(parts.identity),
    });
    this.#renewals = parts.net.onRenew(({ certificatePem, privateKeyPem, trustRootPem }) => {
      this.#consensus.post({ kind: 'credentials', certificatePem, privateKeyPem, trustRootPem });
    });
    this.#failure.promise.catch(() => undefined);
    const failed = (error: unknown): void => {
      this.#failure.reject(error);
      parts.failed(error);
    };
    this.#manager = newManager({ ...parts, failed }, this.#consensus);
    this.#server = new MemoryRpcServer(this.#manager.handlers, parts.clock, this.#manager.streams);
  }

  /**
   * Resolves once the manager serves users and other nodes. @throws ShoalError if it cannot start
   */
  async start(): Promise<void> {
    const started = this.#start();
    this.#started = started.catch(() => undefined);
    await Promise.race([started, this.#failure.promise]);
  }

  get api(): ClusterApi {
    return this.#manager.api;
  }

  get revision(): number {
    return this.#manager.view.revision;
  }

  get warning(): string | undefined {
    return this.#manager.warning;
  }

  /** True while the manager serves requests, as leader or follower. */
  get isServing(): boolean {
    return this.#isServing;
  }

  /**
   * Like `isServing`, but false while the manager has lost contact with its peers, so that the
   * local agent picks another manager.
   */
  get servesNodes(): boolean {
    return this.#isServing && this.#manager.servesNodes;
  }

  /**
   * Returns an in-memory channel for the local agent. Messages are still encoded and decoded as
   * between hosts.
   */
  channel(): RpcChannel {
    const { nodeId, clusterId, raftId } = this.#parts.identity;
    return this.#server.channel({ nodeId, clusterId, role: 'manager', raftId });
  }

  /**
   * Transfers leadership if possible, then ends the agents' sessions and finishes in-flight work.
   * Idempotent.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#handOver();
    this.#renewals[Symbol.dispose]();
    this.#isServing = false;
    this.#starting.abort(new Error('the manager role is stopping'));
    await this.#started;
    await this.#listener?.[Symbol.asyncDispose]();
    await this.#server.close();
    await this.#manager[Symbol.asyncDispose]();
    await this.#consensus[Symbol.asyncDispose]();
  }

  /**
   * Transfers leadership, once. A manager that was removed or has not started is not the leader,
   * and skips this.
   */
  async #handOver(): Promise<void> {
    if (!this.#isServing) return;
    const { signal } = this.#starting;
    const { clock } = this.#parts;
    const durationMs = leaderHandOverMs;
    await withDeadline({ clock, durationMs, signal }, (inner) => this.#manager.handOver(inner));
  }

  async #start(): Promise<void> {
    const { signal } = this.#starting;
    const { net, identity, clock } = this.#parts;
    await this.#manager.start(signal);
    await this.#parts.saveIncarnation(this.#manager.incarnation);
    // Starting the manager, opening the TLS listener and the code after it each run cold and take
    // milliseconds. Yield to the event loop between them.
    await clock.sleep(0, signal);
    const place = bindAddress(identity);
    this.#listener = await net.listen(place, this.#manager.handlers, this.#manager.streams);
    await clock.sleep(0, signal);
    this.#isServing = true;
  }
}

function transportConfig(identity: Identity): TransportConfig {
  const { nodeId, raftId, clusterId, incarnation, recoversAs } = identity;
  const { certificatePem, privateKeyPem, trustRootPem } = identity;
  return {
    listen: consensusHostPort(bindAddress(identity)),
    advertise: hostPortText(consensusHostPort(readHostPort(identity.advertiseAddress))),
    nodeId,
    raftId,
    machine: identity.machine,
    clusterId,
    // `--force-new-cluster` begins a new cluster incarnation, so that messages from the former
    // managers are refused.
    incarnation: recoversAs ?? incarnation,
    certificatePem,
    privateKeyPem,
    trustRootPem,
  };
}

function newManager(parts: ManagerRoleParts, consensus: ThreadConsensusPort): Manager {
  const { identity, clock, entropy, log } = parts;
  const signer = new ThreadSigner();
  return new Manager({
    nodeId: identity.nodeId,
    raftId: identity.raftId,
    managerAddress: identity.advertiseAddress,
    knownManagers: identity.managers,
    dialer: parts.net.dialer,
    entropy,
    signer,
    https: nodeHttpsPlatform(signer),
    notify: { sendWebhook, sendMail },
    // The archives have the log's key, so they live in its directory and are removed with it.
    archives: new TreeArchives({
      disk: parts.disk,
      directory: `${parts.directory}/trees`,
      cipher: new NodeLogCipher(identity.dataKey),
      entropy,
    }),
    calendar: systemCalendar,
    keyFile: parts.keyFile,
    removedFromCluster: parts.removed,
    consensus,
    clock,
    // A process may run several managers in succession. A fresh seed keeps them from generating the
    // same ids.
    random: parts.random.fork(`manager ${Buffer.from(entropy.bytes(8)).toString('hex')}`),
    log,
    ...(parts.metrics === undefined ? {} : { metrics: parts.metrics }),
    bootstrap: parts.bootstrap,
    recoversAs: identity.recoversAs,
    newSessionId: () => Buffer.from(entropy.bytes(16)).toString('hex'),
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    loopOptions: { fixedBudgetRows: undefined },
    refusal: () => parts.room.refusal(),
    warnings: parts.warnings,
    impairment: parts.impairment,
    rootExpiresMs: (pem) => issuingRoot(pem).validToDate.getTime(),
    noteEvent: parts.noteEvent,
    eventBroker: parts.eventBroker,
    failed: parts.failed,
  });
}
