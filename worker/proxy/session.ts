import type { ByteStream } from '../../common/ports/net.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import {
  decodeFromProxy,
  encodeToProxy,
  newProxyDrain,
  newProxyHello,
  newProxyPing,
  newProxyStatsRequest,
  newProxyStop,
  newProxyTrafficRequest,
  newToProxy,
  type FromProxyMessage,
  type ProxyAcknowledge,
  type ProxyCertificates,
  type ProxyEndpoints,
  type ProxyHello,
  type ProxyNames,
  type ProxyStats,
  type ToProxyMessage,
} from '../../proto/gen/node.ts';
import type { TrafficReport } from '../../proto/gen/traffic.ts';
import { Channel, proxyProtocol } from './channel.ts';
import { checkFrameLength } from './frames.ts';
import { maxProxyDrains, maxProxyRequests } from './limits.ts';

interface Waiter<T> {
  resolve(value: T): void;
  reject(error: unknown): void;
}

interface SessionHandlers {
  acknowledged(acknowledge: ProxyAcknowledge): void;
  held(): void;
  namesApplied(sequence: number): void;
  certificatesApplied(sequence: number): void;
}

/** The daemon's side of one connection to a proxy process. */
export class ProxySession {
  readonly #channel: Channel;
  readonly #handlers: SessionHandlers;
  readonly #hello = Promise.withResolvers<ProxyHello>();
  readonly #closed = Promise.withResolvers<void>();
  readonly #stats: Waiter<ProxyStats>[] = [];
  readonly #drains = new Map<string, PromiseWithResolvers<boolean>>();
  /** The newest request for a traffic report. */
  #traffic: Waiter<TrafficReport> | undefined;
  readonly #self: Pick<ProxyHello, 'pid' | 'build'>;
  #isClosed = false;
  #receivedMessages = 0;

  constructor(
    stream: ByteStream,
    self: Pick<ProxyHello, 'pid' | 'build'>,
    handlers: SessionHandlers,
  ) {
    this.#self = self;
    this.#handlers = handlers;
    this.#hello.promise.catch(() => undefined);
    this.#channel = new Channel(stream, {
      message: (payload) => {
        this.#receivedMessages += 1;
        this.#receive(decodeFromProxy(payload).message);
      },
      closed: (error) => {
        this.#end(error);
      },
    });
  }

  /**
   * The proxy's hello message. Rejects with `unavailable` if the connection closes before it
   * arrives.
   */
  get hello(): Promise<ProxyHello> {
    return this.#hello.promise;
  }

  /** Resolves when the connection is closed, for whatever reason. */
  get closed(): Promise<void> {
    return this.#closed.promise;
  }

  /** The number of messages that the proxy has sent on this connection. */
  get receivedMessages(): number {
    return this.#receivedMessages;
  }

  sendPing(): void {
    this.#send({ kind: 'ping', value: newProxyPing() });
  }

  /** @param message the result of `encodeEndpoints` or `encodeCertificates`. */
  sendEncoded(message: Uint8Array): void {
    this.#channel.send(message);
  }

  sendNames(value: ProxyNames): void {
    this.#send({ kind: 'names', value });
  }

  sendStop(graceMs: number): void {
    this.#send({ kind: 'stop', value: newProxyStop({ graceMs }) });
  }

  /** @throws ShoalError `unavailable` when the connection closes first, `tooBusy` beyond `maxProxyRequests`. */
  stats(): Promise<ProxyStats> {
    if (this.#isClosed) return Promise.reject(unavailable(undefined));
    if (this.#stats.length >= maxProxyRequests) {
      return Promise.reject(new ShoalError('tooBusy', 'too many pending requests to the proxy'));
    }
    const { promise, resolve, reject } = Promise.withResolvers<ProxyStats>();
    this.#stats.push({ resolve, reject });
    this.#send({ kind: 'stats', value: newProxyStatsRequest() });
    return promise;
  }

  /** The first report of a connection is always a `first` one. @throws ShoalError `unavailable` when the connection closes first. */
  nextTraffic(isFirst: boolean): Promise<TrafficReport> {
    if (this.#isClosed) return Promise.reject(unavailable(undefined));
    const first = isFirst || this.#traffic === undefined;
    const { promise, resolve, reject } = Promise.withResolvers<TrafficReport>();
    // The answer to an abandoned request may still be on its way.
    const answer = (report: TrafficReport): void => {
      if (report.first || !first) resolve(report);
    };
    promise.catch(() => undefined);
    this.#traffic = { resolve: answer, reject };
    this.#send({ kind: 'traffic', value: newProxyTrafficRequest({ first }) });
    return promise;
  }

  /**
   * Resolves with true once the task has no open connections, or with false if the control
   * connection closes first.
   * @throws ShoalError `tooBusy` beyond `maxProxyDrains`.
   */
  drained(taskId: string): Promise<boolean> {
    if (this.#isClosed) return Promise.resolve(false);
    const asked = this.#drains.get(taskId);
    if (asked !== undefined) return asked.promise;
    if (this.#drains.size >= maxProxyDrains) {
      return Promise.reject(
        new ShoalError('tooBusy', 'too many pending drain requests to the proxy'),
      );
    }
    const drain = Promise.withResolvers<boolean>();
    this.#drains.set(taskId, drain);
    this.#send({ kind: 'drain', value: newProxyDrain({ taskId }) });
    return drain.promise;
  }

  /** Closes the control connection. Idempotent. */
  close(): void {
    this.#channel.close();
  }

  /** A proxy that is stopped by a daemon of another protocol, such as 0, leaves its endpoints file to its successor. */
  #answerHello(hello: ProxyHello): void {
    const protocol = isSupported(hello) ? proxyProtocol : 0;
    this.#send({ kind: 'hello', value: newProxyHello({ protocol, ...this.#self }) });
    this.#hello.resolve(hello);
  }

  #receive(message: FromProxyMessage | undefined): void {
    if (message === undefined) return;
    switch (message.kind) {
      case 'hello':
        this.#answerHello(message.value);
        return;
      case 'acknowledge':
        this.#handlers.acknowledged(message.value);
        return;
      case 'namesApplied':
        this.#handlers.namesApplied(message.value.sequence);
        return;
      case 'certificatesApplied':
        this.#handlers.certificatesApplied(message.value.sequence);
        return;
      case 'stats':
        this.#stats.shift()?.resolve(message.value);
        return;
      case 'traffic':
        this.#traffic?.resolve(message.value);
        return;
      case 'held':
        this.#handlers.held();
        return;
      case 'pong':
        return;
      case 'drained':
        this.#drains.get(message.value.taskId)?.resolve(true);
        this.#drains.delete(message.value.taskId);
    }
  }

  #send(message: ToProxyMessage): void {
    this.#channel.send(encode(message));
  }

  #end(error: Error | undefined): void {
    this.#isClosed = true;
    this.#hello.reject(unavailable(error));
    this.#traffic?.reject(unavailable(error));
    for (const waiter of this.#stats.splice(0)) waiter.reject(unavailable(error));
    for (const drain of this.#drains.values()) drain.resolve(false);
    this.#drains.clear();
    this.#closed.resolve();
  }
}

/**
 * Encodes the message that makes a proxy serve these endpoints. @throws ShoalError `limitExceeded`
 * when they do not fit in one frame
 */
export function encodeEndpoints(value: ProxyEndpoints): Uint8Array {
  const endpoints = encode({ kind: 'endpoints', value });
  checkFrameLength(endpoints.length);
  return endpoints;
}

/** @throws ShoalError `limitExceeded` when the certificates do not fit in one frame. */
export function encodeCertificates(value: ProxyCertificates): Uint8Array {
  const certificates = encode({ kind: 'certificates', value });
  checkFrameLength(certificates.length);
  return certificates;
}

function encode(message: ToProxyMessage): Uint8Array {
  return encodeToProxy(newToProxy({ message }));
}

function unavailable(cause: unknown): ShoalError {
  return new ShoalError('unavailable', 'proxy closed the connection', { cause });
}

/** False for a proxy that is replaced at once. One that is older than 0.7.0 may have the same protocol, but lacks `hasRouteRules`. */
export function isSupported({ protocol, hasRouteRules }: ProxyHello): boolean {
  return protocol === proxyProtocol && hasRouteRules;
}
