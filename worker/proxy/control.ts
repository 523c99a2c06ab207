import type { Log } from '../../common/ports/log.ts';
import type { ByteStream } from '../../common/ports/net.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { NetworkUpdate } from '../../proto/gen/dispatcher.ts';
import {
  decodeToProxy,
  encodeFromProxy,
  newFromProxy,
  newProxyCertificatesApplied,
  newProxyDrain,
  newProxyHeld,
  newProxyHello,
  newProxyNamesApplied,
  type DnsStats,
  type FromProxyMessage,
  NodeHealth,
  type ProxyAcknowledge,
  type ProxyEndpoints,
  type ProxyHello,
  type ProxyNames,
  type ToProxyMessage,
} from '../../proto/gen/node.ts';
import { Channel, proxyProtocol } from './channel.ts';
import type { NameTable } from './name-table.ts';
import type { Proxy } from './proxy.ts';
import type { EndpointsFile } from './endpoints-file.ts';
import { maxProxyDrains } from './limits.ts';
import { forLastRelease } from '../../common/pure/cluster/last-release.ts';

export interface ControlDependencies {
  readonly proxy: Proxy;
  readonly names: NameTable;
  readonly dnsStats: () => DnsStats;
  readonly snapshot: EndpointsFile;
  readonly log: Log;
  readonly pid: number;
  readonly build: string;
  /** Called to make the proxy drain its connections for up to `graceMs` and exit. */
  readonly stop: (graceMs: number) => void;
}

/**
 * The proxy's side of the control socket. It takes commands from one daemon at a time.
 *
 * A new connection replaces the previous one, because a restarted daemon may have left its old
 * connection half open.
 */
export class ProxyControl implements AsyncDisposable {
  readonly #dependencies: ControlDependencies;
  readonly #group = new TaskGroup();
  readonly #unsubscribe: () => void;
  #channel: Channel | undefined;
  #silent: Channel | undefined;
  /** The newest endpoints that are not applied yet. Older pending ones are skipped. */
  #wanted: ProxyEndpoints | undefined;
  /** Tasks for which the daemon is still waiting for a drain notification. */
  readonly #draining = new Set<string>();
  /** Cancels the wait for the traffic report that the daemon has asked for. */
  #trafficWait: AbortController | undefined;
  #isFollowing = false;
  #isStopping = false;

  constructor(dependencies: ControlDependencies) {
    this.#dependencies = dependencies;
    this.#unsubscribe = dependencies.proxy.onFailuresChanged((acknowledge) => {
      this.#acknowledge(acknowledge);
    });
    dependencies.proxy.onHeld = () => {
      if (this.#trafficWait === undefined) this.#send({ kind: 'held', value: newProxyHeld() });
    };
  }

  /**
   * Aborts when the control server is disposed of, or with the unexpected error that stopped it.
   */
  get ended(): AbortSignal {
    return this.#group.signal;
  }

  /** Restores the endpoints that the previous proxy process persisted, if any. */
  async restore(signal: AbortSignal): Promise<void> {
    const { proxy, snapshot, log } = this.#dependencies;
    const last = await snapshot.load();
    if (last === undefined) return;
    // After a reboot, the kernel has no routes to these endpoints until the daemon has sent them again.
    const http = last.http && { ...last.http, health: NodeHealth.starting };
    await proxy.apply(last.version, last.sets, signal, http);
    log.at('info', 'restored the endpoints of the previous run', { version: last.version });
  }

  /**
   * Accepts a control connection, which becomes active after its hello message. Only the newest
   * connection without a hello is kept open.
   */
  accept(stream: ByteStream): void {
    const session = new Session();
    const channel: Channel = new Channel(stream, {
      message: (payload) => {
        const { message } = decodeToProxy(payload);
        if (message === undefined) return;
        session.check(message);
        if (message.kind === 'hello') this.#takeOver(channel, message.value);
        else this.#receive(session, message);
      },
      closed: (error) => {
        this.#dependencies.log.at('debug', 'daemon connection closed', { error });
        if (this.#channel === channel) this.#channel = undefined;
        if (this.#silent === channel) this.#silent = undefined;
      },
    });
    this.#silent?.close();
    this.#silent = channel;
    send(channel, { kind: 'hello', value: this.#hello() });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#unsubscribe();
    this.#trafficWait?.abort();
    this.#silent?.close();
    this.#channel?.close();
    await this.#group[Symbol.asyncDispose]();
  }

  #hello(): ProxyHello {
    const { proxy, pid, build } = this.#dependencies;
    const endpointsVersion = proxy.status().version;
    return newProxyHello({
      protocol: proxyProtocol,
      ...forLastRelease.proxyHello,
      hasRouteRules: true,
      hasPrivateRoutes: true,
      hasDeclaredNames: true,
      pid,
      endpointsVersion,
      build,
    });
  }

  #takeOver(channel: Channel, { pid, build, protocol }: ProxyHello): void {
    if (this.#channel === channel) return;
    this.#channel?.close();
    this.#channel = channel;
    this.#silent = undefined;
    this.#dependencies.log.at('info', 'a daemon is connected', { pid, build, protocol });
  }

  #receive(session: Session, message: Exclude<ToProxyMessage, { kind: 'hello' }>): void {
    switch (message.kind) {
      case 'endpoints':
        this.#wanted = message.value;
        this.#beginFollowing();
        return;
      case 'names':
        this.#receiveNames(session, message.value);
        return;
      case 'certificates': {
        this.#dependencies.proxy.setCertificates(message.value);
        const value = newProxyCertificatesApplied({ sequence: message.value.sequence });
        this.#send({ kind: 'certificatesApplied', value });
        return;
      }
      case 'stats':
        this.#group.spawn('stats', async (signal) => {
          const { proxy, dnsStats } = this.#dependencies;
          const value = { ...(await proxy.stats(signal)), dns: dnsStats() };
          this.#send({ kind: 'stats', value });
        });
        return;
      case 'traffic':
        this.#reportTraffic(message.value.first);
        return;
      case 'ping':
        this.#send({ kind: 'pong', value: message.value });
        return;
      case 'drain':
        this.#drain(message.value.taskId);
        return;
      case 'stop':
        this.#stop(session, message.value.graceMs);
    }
  }

  #reportTraffic(isFirst: boolean): void {
    this.#trafficWait?.abort();
    const wait = new AbortController();
    this.#trafficWait = wait;
    this.#group.spawn('traffic', async () => {
      try {
        const value = await this.#dependencies.proxy.nextTraffic(isFirst, wait.signal);
        if (this.#trafficWait === wait) this.#trafficWait = undefined;
        this.#send({ kind: 'traffic', value });
      } catch (error) {
        if (!wait.signal.aborted) throw error;
      }
    });
  }

  #receiveNames(session: Session, part: ProxyNames): void {
    if (part.update !== undefined) session.nameParts.push(part.update);
    if (!part.last) return;
    this.#dependencies.names.apply(part.nodeId, session.nameParts.splice(0));
    this.#send({ kind: 'namesApplied', value: newProxyNamesApplied({ sequence: part.sequence }) });
  }

  /**
   * Notifies the daemon that is connected at the time once the task has no connections. Requests
   * beyond `maxProxyDrains` are ignored, so those tasks wait for their full grace period.
   */
  #drain(taskId: string): void {
    if (this.#draining.has(taskId) || this.#draining.size >= maxProxyDrains) return;
    this.#draining.add(taskId);
    this.#group.spawn('drain', async (signal) => {
      await this.#dependencies.proxy.drained(taskId, signal);
      this.#draining.delete(taskId);
      this.#send({ kind: 'drained', value: newProxyDrain({ taskId }) });
    });
  }

  /**
   * Stops the proxy. A daemon of another protocol version is replacing it, so the endpoints file is
   * kept for the successor. A daemon of the same version is shutting it down, so the file is
   * removed.
   */
  #stop(session: Session, graceMs: number): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    this.#group.spawn('stop', async () => {
      if (session.isOfThisVersion) await this.#dependencies.snapshot.remove();
      this.#dependencies.stop(graceMs);
    });
  }

  #beginFollowing(): void {
    if (this.#isFollowing) return;
    this.#isFollowing = true;
    this.#group.spawn('follow', async (signal) => {
      while (this.#wanted !== undefined && !this.#isStopping) {
        const endpoints = this.#wanted;
        this.#wanted = undefined;
        await this.#follow(endpoints, signal);
      }
      this.#isFollowing = false;
    });
  }

  /**
   * Applies and persists the endpoints before acknowledging them, so that a restarted proxy never
   * routes to an endpoint whose removal it acknowledged.
   */
  async #follow(endpoints: ProxyEndpoints, signal: AbortSignal): Promise<void> {
    const { proxy, snapshot } = this.#dependencies;
    const acknowledge = await proxy.apply(
      endpoints.version,
      endpoints.sets,
      signal,
      endpoints.http,
    );
    if (this.#isStopping) return;
    await snapshot.save(endpoints);
    this.#acknowledge(acknowledge);
  }

  #acknowledge(value: ProxyAcknowledge): void {
    this.#send({ kind: 'acknowledge', value });
  }

  #send(message: FromProxyMessage): void {
    if (this.#channel !== undefined) send(this.#channel, message);
  }
}

function send(channel: Channel, message: FromProxyMessage): void {
  channel.send(encodeFromProxy(newFromProxy({ message })));
}

/** The protocol state of one control connection from a daemon. */
class Session {
  /** Parts of an update of the DNS records whose last part has not arrived. */
  readonly nameParts: NetworkUpdate[] = [];
  #protocol: number | undefined;

  get isOfThisVersion(): boolean {
    return this.#protocol === proxyProtocol;
  }

  /**
   * @throws ShoalError `failedPrecondition` for a message sent before hello or in an incompatible
   *   protocol version.
   */
  check(message: ToProxyMessage): void {
    if (message.kind === 'hello') {
      this.#protocol ??= message.value.protocol;
      return;
    }
    if (this.#protocol === undefined) {
      throw new ShoalError('failedPrecondition', 'hello must come first');
    }
    if (this.isOfThisVersion || message.kind === 'stop') return;
    throw new ShoalError('failedPrecondition', 'daemon speaks another version of the protocol', {
      fields: { ours: proxyProtocol, theirs: this.#protocol },
    });
  }
}
