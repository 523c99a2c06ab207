import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import type { RpcChannel } from '../../common/ports/rpc.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { unlessCode } from '../../common/run/failures.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import {
  newAcknowledgeEndpointsRequest,
  newAssignmentsRequest,
  newDescribeRequest,
  newEndpointsRequest,
  newHeartbeatRequest,
  newSessionRequest,
  type Assignment,
  type AssignmentsMessage,
  type EndpointsMessage,
  type HeartbeatRequest,
  type NetworkUpdate,
  type ProbeReport,
  type SessionMessage,
} from '../../proto/gen/dispatcher.ts';
import type { NodeDescription, Machine } from '../../proto/gen/objects.ts';
import { dispatcherClient, type DispatcherClient } from '../../proto/rpc/dispatcher.ts';
import type { HeldImages } from '../images/pushed/held-images.ts';
import { mergeEndpointsMessages } from './merge-endpoints.ts';
import { LatestValueSender } from './latest-value-sender.ts';
import type { ManagerWatch } from './manager-watch.ts';
import type { Reporter } from './reporter.ts';
import type { TaskSecrets } from './task-secrets.ts';

/** Version of the worker protocol that this build speaks. */
const workerProtocol = 1;

/**
 * The longest time without a heartbeat or a ping, in milliseconds, if the node could move to another
 * manager.
 */
const pingMs = 2_000;
/** Deadline of the final heartbeat, which delays the daemon's shutdown, in milliseconds. */
const farewellMs = 500;
/**
 * Deadline of an RPC that the manager answers after a Raft commit, in milliseconds. It is longer
 * than the manager's commit timeout.
 */
const commitDeadlineMs = 25_000;
/** Delay before a stream that ended is reopened within the same session, in milliseconds. */
const streamRetryMs = 100;

/** Why the agent is about to stop: the daemon restarts, or the node leaves the cluster. */
export type Intent = 'returning' | 'leaving';

export interface Hello {
  readonly machine?: Machine | undefined;
  readonly description: NodeDescription;
  readonly assignmentsVersion: number;
  readonly endpointsVersion: number;
  readonly clusterIncarnation: number;
}

/** Receives the manager's messages from a session. All calls are synchronous and in order. */
export interface SessionSink {
  readonly secrets: Pick<TaskSecrets, 'receive'>;
  assign(assignments: readonly Assignment[], remove: readonly string[]): void;
  /**
   * Called after a complete assignment list. Tasks that are not in `keep` are no longer assigned to
   * this node.
   */
  assignedAll(keep: ReadonlySet<string>, version: number, clusterIncarnation: number): void;
  assignedVersion(version: number): void;
  endpoints(update: NetworkUpdate, version: number): void;
  /**
   * Called with the node's record and the manager list when the session opens and whenever they
   * change.
   */
  heard(message: SessionMessage): void;
  unknownTask(taskId: string): void;
}

/**
 * Serves one stream of a manager's requests, for logs or calls, until it ends. @throws ShoalError
 * the reason why the stream ended
 */
export interface SessionServer {
  serve(channel: RpcChannel, sessionId: string, signal: AbortSignal): Promise<void>;
}

export interface SessionServers {
  /** Streams task logs that the manager subscribes to. When absent, the node serves no logs. */
  readonly logs?: SessionServer | undefined;
  /** Serves the manager's calls to this node. */
  readonly calls?: SessionServer | undefined;
  /** Receives the certificates of HTTP routes. */
  readonly certificates?: SessionServer | undefined;
  /** Reports the traffic of HTTP routes. */
  readonly traffic?: SessionServer | undefined;
}

export interface SessionParts extends SessionServers {
  readonly channel: RpcChannel;
  readonly clock: Clock;
  readonly log: Log;
  readonly reporter: Reporter;
  readonly watch: ManagerWatch;
  readonly hello: Hello;
  readonly sink: SessionSink;
  /** The probe results that each heartbeat carries. */
  readonly probes: () => ProbeReport | undefined;
  readonly heldImages?: Pick<HeldImages, 'report'> | undefined;
  /** The agent's group, which waits for the servers of sessions that have ended. */
  readonly agentGroup: Pick<TaskGroup, 'spawn'>;
  /** Called when the manager has accepted the session. `signal` aborts when that session closes. */
  readonly opened: (signal: AbortSignal) => void;
}

/**
 * The agent's session with one manager. Heartbeats, assignments, endpoints and status reports each
 * use their own RPC.
 *
 * A failed data stream is reopened on its own. The session ends when the session stream ends or the
 * manager no longer knows the session, but not because an answer is late.
 */
export class Session {
  readonly #parts: SessionParts;
  readonly #client: DispatcherClient;
  #sessionId = '';
  #clusterIncarnation = 0;
  readonly #incarnationHeard = new Wakeup();
  #heartbeatPeriodMs: number = limits.heartbeatPeriodMs;
  #intent: Intent | undefined;
  /** True while the manager asks for extra heartbeats. */
  #isSuspected = false;
  /** False if the cluster has one manager. */
  #hasChoice = true;
  readonly #beatDue = new Wakeup();
  readonly #endpointsVersion = new LatestValueSender<number>();
  readonly #description: LatestValueSender<NodeDescription>;

  constructor(parts: SessionParts) {
    this.#parts = parts;
    this.#client = dispatcherClient(parts.channel);
    this.#description = new LatestValueSender(parts.hello.description);
  }

  /** Runs the session until it ends. @throws ShoalError the reason why it ended */
  async run(signal: AbortSignal): Promise<void> {
    await using group = new TaskGroup(signal);
    const { hello } = this.#parts;
    const messages = this.#client.session(
      newSessionRequest({
        protocolMin: workerProtocol,
        protocolMax: workerProtocol,
        machine: hello.machine,
        description: hello.description,
        assignmentsVersion: hello.assignmentsVersion,
        endpointsVersion: hello.endpointsVersion,
        clusterIncarnation: hello.clusterIncarnation,
      }),
      { signal: group.signal },
    );
    group.spawn('session messages', async () => {
      for await (const message of messages) this.#handleMessage(message, group);
      group.abort();
    });
    group.spawn('opening', (inner) => this.#pingUntilOpen(inner));
    await group.settle();
  }

  /** Notifies the manager that the node's data plane has applied endpoints `version`. */
  acknowledgeEndpoints(version: number): void {
    this.#endpointsVersion.put(version);
  }

  /** Sends a heartbeat without waiting for the period to end. */
  beatNow(): void {
    this.#beatDue.notify();
  }

  /**
   * Notifies the manager that the agent is about to stop. @throws ShoalError when the manager does
   * not respond in time
   */
  async announce(intent: Intent): Promise<void> {
    this.#intent = intent;
    const options = { signal: new AbortController().signal, deadlineMs: farewellMs };
    await this.#client.heartbeat(this.#heartbeat(), options);
  }

  /** Sends the manager an updated node description. */
  describe(description: NodeDescription): void {
    this.#description.put(description);
  }

  #handleMessage(message: SessionMessage, group: TaskGroup): void {
    this.#heartbeatPeriodMs = message.heartbeatPeriodMs;
    this.#clusterIncarnation = message.clusterIncarnation;
    this.#incarnationHeard.notify();
    this.#hasChoice = message.managers.length > 1;
    if (message.suspected && !this.#isSuspected) this.beatNow();
    this.#isSuspected = message.suspected;
    this.#parts.sink.heard(message);
    if (this.#sessionId !== '') return;
    this.#sessionId = message.sessionId;
    this.#parts.watch.noteContact();
    this.#parts.opened(group.signal);
    group.spawn('heartbeats', (signal) => this.#beat(signal));
    group.spawn('assignments', (signal) =>
      this.#keepStream(signal, () => this.#followAssignments(signal)),
    );
    group.spawn('endpoints', (signal) =>
      this.#keepStream(signal, () => this.#followEndpoints(signal)),
    );
    group.spawn('acknowledgements', (signal) => this.#sendAcknowledgements(signal));
    group.spawn('descriptions', (signal) => this.#sendDescriptions(signal));
    group.spawn('reports', (signal) => this.#sendReports(signal));
    const { logs, calls, certificates, traffic, heldImages, channel } = this.#parts;
    if (heldImages !== undefined) {
      const report = async (signal: AbortSignal): Promise<void> => {
        await heldImages.report(channel, this.#clusterIncarnation, signal);
        await this.#incarnationHeard.wait(signal);
      };
      group.spawn('held images', (signal) => this.#keepStream(signal, () => report(signal)));
    }
    for (const [name, server] of Object.entries({ logs, calls, certificates, traffic })) {
      if (server !== undefined) group.spawn(name, (signal) => this.#serve(name, server, signal));
    }
  }

  /** A request that waits for a hung disk cannot be cancelled. The next session does not wait for it, or the node would count as down. */
  #serve(name: string, server: SessionServer, signal: AbortSignal): Promise<void> {
    const { channel, agentGroup } = this.#parts;
    const serving = this.#keepStream(signal, () => server.serve(channel, this.#sessionId, signal));
    agentGroup.spawn(name, () => serving.catch(() => undefined));
    return awaitSignal(serving, signal);
  }

  /** Opening a session takes a commit, so pings tell a slow manager from a lost one meanwhile. */
  async #pingUntilOpen(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#parts.clock.sleep(pingMs, signal);
      if (this.#sessionId !== '') return;
      await unlessCode('notFound', this.#send(newHeartbeatRequest({ ping: true }), signal));
    }
  }

  async #beat(signal: AbortSignal): Promise<void> {
    const { clock, probes } = this.#parts;
    // The manager may still have a report from an earlier session.
    if (probes() !== undefined) this.beatNow();
    let beatAtMs = clock.nowMs();
    while (!signal.aborted) {
      const { ping, lateMs } = await this.#untilDue(beatAtMs, signal);
      await this.#send({ ...this.#heartbeat(), ping }, signal, lateMs);
      if (!ping) beatAtMs = clock.nowMs();
    }
  }

  /** Waits until the heartbeat after that of `beatAtMs` is due. `ping` is true if a ping is due first. */
  async #untilDue(
    beatAtMs: number,
    signal: AbortSignal,
  ): Promise<{ ping: boolean; lateMs: number }> {
    const { clock } = this.#parts;
    const limitMs = this.#isSuspected ? limits.suspectHeartbeatMs : Infinity;
    const leftMs = beatAtMs + Math.min(this.#heartbeatPeriodMs, limitMs) - clock.nowMs();
    const isPingFirst = this.#hasChoice && leftMs > pingMs;
    const deadline = { clock, durationMs: isPingFirst ? pingMs : Math.max(0, leftMs), signal };
    const dueAtMs = clock.nowMs() + deadline.durationMs;
    const isAsked = await this.#beatDue.waitUpTo(deadline);
    signal.throwIfAborted();
    return { ping: isPingFirst && !isAsked, lateMs: clock.nowMs() - dueAtMs };
  }

  #heartbeat(): HeartbeatRequest {
    return newHeartbeatRequest({
      sessionId: this.#sessionId,
      returning: this.#intent === 'returning',
      leaving: this.#intent === 'leaving',
      probes: this.#parts.probes(),
      wallMs: Math.max(1, Math.floor(this.#parts.clock.wallMs())),
    });
  }

  async #send(request: HeartbeatRequest, signal: AbortSignal, lateMs = 0): Promise<void> {
    const answer = this.#client.pulse(request, { signal });
    const wait = { periodMs: this.#heartbeatPeriodMs, hasChoice: this.#hasChoice, lateMs };
    const { watch } = this.#parts;
    watch.expectContact();
    try {
      const { periodMs } = await watch.wait(answer, wait);
      if (request.sessionId !== '') watch.noteContact();
      if (periodMs > 0) this.#heartbeatPeriodMs = periodMs;
    } catch (error) {
      if (!isShoalError(error) || error.code !== 'timeout') throw error;
      this.beatNow();
    }
  }

  /**
   * Reopens a data stream whenever it ends, until the session ends. A `notFound` error (unknown
   * session) ends the whole session.
   */
  async #keepStream(signal: AbortSignal, follow: () => Promise<void>): Promise<void> {
    while (!signal.aborted) {
      try {
        await follow();
      } catch (error) {
        if (signal.aborted) return;
        if (!isShoalError(error) || error.code === 'notFound') throw error;
        this.#parts.log.at('debug', 'session stream ended; reopening it', { error });
      }
      await this.#parts.clock.sleep(streamRetryMs, signal).catch(() => undefined);
    }
  }

  async #followAssignments(signal: AbortSignal): Promise<void> {
    const keep = new Set<string>();
    let version = 0;
    const request = newAssignmentsRequest({ sessionId: this.#sessionId });
    for await (const message of this.#client.assignments(request, { signal })) {
      if (message.appliesTo !== version) return;
      this.#takeAssignments(message, keep);
      if (message.last) version = message.version;
    }
  }

  #takeAssignments(message: AssignmentsMessage, keep: Set<string>): void {
    const { sink } = this.#parts;
    if (message.complete) for (const { id } of message.files) keep.add(id);
    sink.secrets.receive(message, keep);
    sink.assign(message.assign, message.remove);
    if (message.complete) for (const { taskId } of message.assign) keep.add(taskId);
    if (!message.last) return;
    if (message.complete) sink.assignedAll(keep, message.version, this.#clusterIncarnation);
    else sink.assignedVersion(message.version);
  }

  async #followEndpoints(signal: AbortSignal): Promise<void> {
    let version = 0;
    let round: EndpointsMessage[] = [];
    const request = newEndpointsRequest({ sessionId: this.#sessionId });
    for await (const message of this.#client.endpoints(request, { signal })) {
      if (message.appliesTo !== version) return;
      round.push(message);
      if (!message.last) continue;
      this.#parts.sink.endpoints(mergeEndpointsMessages(round), message.version);
      round = [];
      version = message.version;
    }
  }

  #sendAcknowledgements(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#parts;
    const send = async (version: number): Promise<void> => {
      const request = newAcknowledgeEndpointsRequest({ sessionId: this.#sessionId, version });
      await this.#client.acknowledgeEndpoints(request, { signal });
    };
    return this.#endpointsVersion.run({ clock, log, send }, signal);
  }

  #sendDescriptions(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#parts;
    const send = async (description: NodeDescription): Promise<void> => {
      const request = newDescribeRequest({ sessionId: this.#sessionId, description });
      await this.#client.describe(request, { signal, deadlineMs: commitDeadlineMs });
    };
    return this.#description.run({ clock, log, send }, signal);
  }

  #sendReports(signal: AbortSignal): Promise<void> {
    const { clock, sink, reporter } = this.#parts;
    const unknown = (taskId: string): void => {
      sink.unknownTask(taskId);
    };
    return reporter.run(
      { client: this.#client, sessionId: this.#sessionId, clock, unknown },
      signal,
    );
  }
}
