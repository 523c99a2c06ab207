import type { ByteStream, Net } from '../../common/ports/net.ts';
import type { NetworkSink } from '../../proto/ports/network-sink.ts';
import { backoffMs, jitterBelow } from '../../common/pure/backoff.ts';
import type { Random } from '../../common/pure/random.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import { orUndefined } from '../../common/run/failures.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { EndpointSet, NetworkUpdate } from '../../proto/gen/dispatcher.ts';
import {
  newProxyAcknowledge,
  newProxyCertificates,
  newProxyEndpoints,
  newProxyHello,
  newProxyStats,
  type PortFailure,
  type ProxyAcknowledge,
  type ProxyCertificates,
  type ProxyHello,
  type ProxyHttp,
  type ProxyStats,
} from '../../proto/gen/node.ts';
import type { TrafficReport } from '../../proto/gen/traffic.ts';
import { httpListenPorts } from '../dataplane/http/listen-ports.ts';
import { planProxyPorts } from '../dataplane/port-plan.ts';
import { NamesFeed } from './names-feed.ts';
import type { ProxyStatus, PublishedPorts, RouteCertificates, ServiceNames } from './port.ts';
import { encodeCertificates, encodeEndpoints, isSupported, ProxySession } from './session.ts';
import { ProxyWatchdog, type ProxyKiller, type WatchdogDependencies } from './watchdog.ts';
import { maxProxyRequests } from './limits.ts';
import { deadlines } from '../deadlines.ts';
import { restrictsAccess } from '../../common/pure/routes/service-routes.ts';

const dialRetryMs = 25;
const reconnectBackoff = { firstMs: 100, maxMs: 10_000 };
/** Time allowed for the stop message to be sent before the connection to the proxy is closed. */
const lastWordMs = 100;
/** A connection to the proxy that lasted this long resets the reconnect backoff. */
const stableMs = 5_000;

/**
 * The proxy process's state. `unknown`: not checked yet. `absent`: no proxy runs. `starting`:
 * spawned, but no hello received yet.
 */
type Phase = 'unknown' | 'absent' | 'starting' | 'connected';

/** Starts the proxy process. */
export interface ProxySpawner extends ProxyKiller {
  /**
   * Resolves once the process is spawned, which may be before it listens on its socket. @throws
   * ShoalError `unavailable`
   */
  spawn(): Promise<void>;
  /** Called before the proxy process `pid` of another version is asked to stop. Best effort: it never throws. */
  prepareReplacement?(pid: number): Promise<void>;
}

export interface ClientDependencies extends WatchdogDependencies {
  readonly net: Net;
  readonly random: Random;
  readonly spawner: ProxySpawner;
  /** Control socket of the proxy process. */
  readonly socketPath: string;
  /** The daemon's process id, which is sent to the proxy in the hello message. */
  readonly pid: number;
  readonly build: string;
}

interface Waiter {
  /** The sequence number of the `apply` call that is waiting. */
  readonly sequence: number;
  resolve(acknowledge: ProxyAcknowledge): void;
}

interface Wanted {
  readonly sequence: number;
  readonly version: number;
  /**
   * The endpoints message, encoded up front so that an oversized one fails `apply` instead of every
   * connection to the proxy.
   */
  readonly endpoints: Uint8Array;
  /** There is a port to listen on, so a proxy has to run. */
  readonly needsProxy: boolean;
  readonly needsPrivateRoutes: boolean;
  readonly planFailures: readonly PortFailure[];
}

/**
 * The agent's client for the proxy process. It adopts a running proxy, starts one when first
 * needed, and restarts it when it dies or freezes.
 *
 * The other methods make progress only while `run` is running.
 */
export class ProxyClient implements PublishedPorts, ServiceNames, RouteCertificates {
  readonly #dependencies: ClientDependencies;
  /** Notified whenever the client's state changes. */
  readonly #changed = new Wakeup();
  readonly #held = new Wakeup();
  readonly #waiters = new Set<Waiter>();
  readonly #names = new NamesFeed();
  readonly #watchdog: ProxyWatchdog;
  #phase: Phase = 'unknown';
  #session: ProxySession | undefined;
  /** The session of the proxy that was asked to stop. */
  #ending: ProxySession | undefined;
  #wanted: Wanted | undefined;
  /**
   * The endpoints update that the proxy has not acknowledged yet. Only one is in flight; the newest
   * is sent next.
   */
  #inFlight: Wanted | undefined;
  /** The newest certificates message, which every newly connected proxy receives. */
  #certificates: Uint8Array | undefined;
  #certificatesSequence = 0;
  #certificatesApplied = 0;
  #hasCertificates = false;
  #isReplacing = false;
  /** What the latest proxy has said about itself. */
  #hello = newProxyHello();
  #sequence = 0;
  #pid = 0;
  #version = 0;
  #failures: readonly PortFailure[] = [];
  #error: string | undefined;

  constructor(dependencies: ClientDependencies) {
    this.#dependencies = dependencies;
    this.#watchdog = new ProxyWatchdog(dependencies);
  }

  /**
   * Maintains the connection to the proxy process, which keeps running after this method ends.
   * @throws the signal's reason once `signal` aborts.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, random } = this.#dependencies;
    let failures = 0;
    for (;;) {
      const beginMs = clock.nowMs();
      await this.#attempt(signal);
      failures = clock.nowMs() - beginMs >= stableMs ? 1 : failures + 1;
      await clock.sleep(jitterBelow(backoffMs(reconnectBackoff, failures - 1), random), signal);
    }
  }

  async apply(
    version: number,
    sets: readonly EndpointSet[],
    signal: AbortSignal,
    http?: ProxyHttp,
  ): Promise<ProxyAcknowledge> {
    signal.throwIfAborted();
    if (this.#waiters.size >= maxProxyRequests) {
      throw new ShoalError('tooBusy', 'too many pending requests to the proxy');
    }
    const plan = planProxyPorts(sets);
    const endpoints = encodeEndpoints(newProxyEndpoints({ version, sets, http }));
    this.#sequence += 1;
    const { promise, resolve } = Promise.withResolvers<ProxyAcknowledge>();
    const waiter = { sequence: this.#sequence, resolve };
    this.#wanted = {
      sequence: this.#sequence,
      version,
      endpoints,
      needsProxy: plan.ports.length > 0 || httpListenPorts(http).length > 0,
      needsPrivateRoutes: http?.routes.some(restrictsAccess) === true,
      planFailures: plan.failures,
    };
    this.#waiters.add(waiter);
    this.#sendWanted();
    this.#answerWithoutProxy();
    this.#changed.notify();
    try {
      return await awaitSignal(promise, signal);
    } finally {
      this.#waiters.delete(waiter);
    }
  }

  async setCertificates(
    value: Partial<Omit<ProxyCertificates, 'sequence'>>,
    signal: AbortSignal,
  ): Promise<void> {
    const sequence = this.#certificatesSequence + 1;
    this.#certificates = encodeCertificates(newProxyCertificates({ ...value, sequence }));
    this.#certificatesSequence = sequence;
    this.#session?.sendEncoded(this.#certificates);
    while (this.#certificatesApplied < sequence && (this.#phase !== 'absent' || this.#hasPorts()))
      await this.#changed.next(signal);
  }

  namesSink(nodeId: string): NetworkSink {
    return { apply: (update, signal) => this.#applyNames(nodeId, update, signal) };
  }

  async stats(signal: AbortSignal): Promise<ProxyStats> {
    while (this.#phase === 'unknown' || this.#phase === 'starting')
      await this.#changed.next(signal);
    if (this.#session === undefined) return newProxyStats();
    return await awaitSignal(this.#session.stats(), signal);
  }

  async nextTraffic(isFirst: boolean, signal: AbortSignal): Promise<TrafficReport> {
    while (this.#session === undefined) await this.#changed.next(signal);
    return await awaitSignal(this.#session.nextTraffic(isFirst), signal);
  }

  whenHeld(signal: AbortSignal): Promise<void> {
    return this.#held.wait(signal);
  }

  async drained(taskId: string, signal: AbortSignal): Promise<void> {
    for (;;) {
      while (this.#phase === 'unknown' || this.#phase === 'starting')
        await this.#changed.next(signal);
      const session = this.#session;
      // Without a proxy process there are no proxied connections to wait for.
      if (session === undefined) return;
      if (await awaitSignal(session.drained(taskId), signal)) return;
    }
  }

  async stop(graceMs: number, signal: AbortSignal): Promise<void> {
    this.#wanted = undefined;
    this.#certificates = undefined;
    this.#names.clear();
    this.#changed.notify();
    while (this.#phase === 'unknown' || this.#phase === 'starting')
      await this.#changed.next(signal);
    const session = this.#session;
    if (session === undefined) return;
    this.#ending = session;
    session.sendStop(graceMs);
    await awaitSignal(session.closed, signal);
    while (this.#session === session) await this.#changed.next(signal);
  }

  status(): ProxyStatus {
    const error = this.#error === undefined ? {} : { error: this.#error };
    return {
      running: this.#session !== undefined,
      pid: this.#pid,
      version: this.#version,
      failures: this.#failures,
      ...(this.#hasCertificates && { hasCertificates: true }),
      ...error,
    };
  }

  async #applyNames(nodeId: string, update: NetworkUpdate, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const names = this.#names;
    const parts = names.update(nodeId, update);
    // The next connection replaces the proxy.
    if (this.#session !== undefined && !this.#isUsable()) this.#session.close();
    else for (const part of parts) this.#session?.sendNames(part);
    this.#changed.notify();
    const isDone = (): boolean => names.isApplied || (this.#phase === 'absent' && !names.isNeeded);
    if (isDone()) return;
    const deadline = {
      clock: this.#dependencies.clock,
      durationMs: deadlines.proxyNamesMs,
      signal,
    };
    try {
      await withStallLimit(deadline, async (inner) => {
        while (!isDone()) await this.#changed.next(inner);
      });
    } catch (cause) {
      if (signal.aborted || !isShoalError(cause, 'timeout')) throw cause;
      throw new ShoalError('unavailable', 'proxy process has not applied the DNS records', {
        cause,
      });
    }
  }

  /**
   * Connects to the proxy, starting one if needed, and runs the session until the connection ends.
   */
  async #attempt(signal: AbortSignal): Promise<void> {
    try {
      const stream = (await this.#dial(signal)) ?? (await this.#start(signal));
      await this.#serve(stream, signal);
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      this.#error =
        error.code === 'timeout' ? 'proxy process did not respond in time' : error.message;
      this.#dependencies.log.at('error', 'cannot start or connect to the proxy process', { error });
    }
  }

  /** Connects to the proxy's control socket. Returns undefined when no proxy is listening. */
  async #dial(signal: AbortSignal): Promise<ByteStream | undefined> {
    const { net, socketPath } = this.#dependencies;
    return await orUndefined(net.dial({ kind: 'unix', path: socketPath }, signal));
  }

  /** Waits until a proxy is needed, then starts one and connects. */
  async #start(signal: AbortSignal): Promise<ByteStream> {
    this.#watchdog.reset();
    this.#enter('absent');
    while (!this.#hasPorts() && !this.#names.isNeeded) {
      this.#error = undefined;
      this.#answerWithoutProxy();
      await this.#changed.next(signal);
    }
    this.#enter('starting');
    try {
      await this.#dependencies.spawner.spawn();
      return await this.#dialNew(signal);
    } catch (error) {
      this.#enter('absent');
      throw error;
    }
  }

  async #dialNew(signal: AbortSignal): Promise<ByteStream> {
    const { clock } = this.#dependencies;
    return await withStallLimit(
      { clock, durationMs: deadlines.proxyStartMs, signal },
      async (inner) => {
        for (;;) {
          const stream = await this.#dial(inner);
          if (stream !== undefined) return stream;
          await clock.sleep(dialRetryMs, inner);
        }
      },
    );
  }

  async #serve(stream: ByteStream, signal: AbortSignal): Promise<void> {
    const { clock, log, pid, build } = this.#dependencies;
    const session = new ProxySession(
      stream,
      { pid, build },
      {
        acknowledged: (acknowledge) => {
          if (this.#session === session) this.#acknowledged(acknowledge);
        },
        certificatesApplied: (sequence) => {
          this.#certificatesApplied = sequence;
          this.#hasCertificates = true;
          this.#changed.notify();
        },
        held: () => {
          this.#held.notify();
        },
        namesApplied: (sequence) => {
          this.#names.applied(sequence);
          this.#changed.notify();
        },
      },
    );
    try {
      const deadline = { clock, durationMs: deadlines.proxyHelloMs, signal };
      const hello = await withStallLimit(deadline, (inner) => awaitSignal(session.hello, inner));
      this.#watchdog.reset();
      this.#hello = hello;
      if (!isSupported(hello) || !this.#isUsable()) {
        await this.#replace(session, hello, signal);
        return;
      }
      log.at('info', 'proxy process is connected', { pid: hello.pid, build: hello.build });
      this.#begin(session, hello.pid);
      const isKilled = await this.#watchdog.watch(session, hello.pid, signal);
      if (this.#ending === session) log.at('info', 'proxy process stopped', { pid: hello.pid });
      else if (isKilled) this.#isReplacing = true;
      else log.at('warn', 'lost the connection to the proxy process', { pid: hello.pid });
    } catch (error) {
      const isSilent = !signal.aborted && isShoalError(error, 'timeout');
      if (isSilent && (await this.#watchdog.helloMissed())) this.#isReplacing = true;
      throw error;
    } finally {
      session.close();
      this.#end();
    }
  }

  /**
   * Asks a proxy of another version to stop. It releases the control socket and its ports
   * immediately, and drains its connections afterwards.
   */
  async #replace(session: ProxySession, hello: ProxyHello, signal: AbortSignal): Promise<void> {
    const { clock, log, spawner } = this.#dependencies;
    await spawner.prepareReplacement?.(hello.pid);
    // A daemon that is shutting down must not stop this proxy, because it would not start the
    // successor.
    signal.throwIfAborted();
    log.at('warn', 'replacing a proxy of another version', {
      pid: hello.pid,
      protocol: hello.protocol,
    });
    session.sendStop(deadlines.proxyReplacedMs);
    this.#isReplacing = true;
    await clock.sleep(lastWordMs, signal);
  }

  #begin(session: ProxySession, pid: number): void {
    this.#session = session;
    this.#pid = pid;
    this.#error = undefined;
    this.#isReplacing = false;
    if (this.#certificates !== undefined) session.sendEncoded(this.#certificates);
    this.#sendWanted();
    for (const part of this.#names.whole()) session.sendNames(part);
    this.#enter('connected');
  }

  #end(): void {
    this.#session = undefined;
    this.#ending = undefined;
    this.#inFlight = undefined;
    this.#pid = 0;
    this.#hasCertificates = false;
    this.#version = 0;
    this.#failures = [];
    this.#enter('unknown');
  }

  #enter(phase: Phase): void {
    this.#phase = phase;
    this.#changed.notify();
  }

  #hasPorts(): boolean {
    // A replaced proxy needs a successor, which serves the persisted endpoints until the agent
    // sends current ones.
    if (this.#wanted === undefined) return this.#isReplacing;
    return this.#wanted.needsProxy;
  }

  /** A replacement interrupts traffic, so a proxy of 0.7.0 stays until the node needs something that it lacks. */
  #isUsable(): boolean {
    const { hasDeclaredNames, hasPrivateRoutes } = this.#hello;
    if (!hasDeclaredNames && this.#names.needsDeclaredNames()) return false;
    return hasPrivateRoutes || this.#wanted?.needsPrivateRoutes !== true;
  }

  #sendWanted(): void {
    if (this.#session === undefined || this.#inFlight !== undefined) return;
    if (this.#wanted === undefined) return;
    this.#inFlight = this.#wanted;
    if (this.#isUsable()) this.#session.sendEncoded(this.#wanted.endpoints);
    // The next connection replaces the proxy.
    else this.#session.close();
  }

  #acknowledged(acknowledge: ProxyAcknowledge): void {
    this.#version = acknowledge.version;
    this.#failures = acknowledge.failures;
    this.#hasCertificates ||= acknowledge.hasCertificates;
    const followed = this.#inFlight;
    // The proxy also sends an acknowledgement by itself, when a retry has bound a port.
    if (followed === undefined || followed.version !== acknowledge.version) return;
    this.#inFlight = undefined;
    this.#answer(followed.sequence, acknowledge);
    if (this.#wanted !== undefined && this.#wanted.sequence > followed.sequence) this.#sendWanted();
  }

  /** Acknowledges pending `apply` calls locally when no proxy runs and none is needed. */
  #answerWithoutProxy(): void {
    if (this.#phase !== 'absent' || this.#hasPorts()) return;
    const planFailures = this.#wanted?.planFailures ?? [];
    const version = this.#wanted?.version ?? 0;
    this.#version = version;
    this.#failures = planFailures;
    this.#answer(this.#sequence, newProxyAcknowledge({ version, failures: planFailures }));
  }

  #answer(sequence: number, acknowledge: ProxyAcknowledge): void {
    for (const waiter of this.#waiters) {
      if (waiter.sequence <= sequence) waiter.resolve(acknowledge);
    }
  }
}
