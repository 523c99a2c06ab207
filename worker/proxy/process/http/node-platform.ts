import { Duplex } from 'node:stream';
import type { Address, ByteStream, Connecting } from '../../../../common/ports/net.ts';
import type { Log } from '../../../../common/ports/log.ts';
import type { ProxyBackend } from '../../../../proto/gen/node.ts';
import type { Peer } from '../../../dataplane/http/forwarded.ts';
import type { Passwords } from '../../http/basic-auth.ts';
import type { Compressors } from '../../http/compressed-response.ts';
import type { Latin1 } from '../../http/latin1.ts';
import type { ConnectionHost, HttpPlatform } from '../../http/platform.ts';
import type { BackendPool, Attempt, PoolOutcome } from '../../http/sides.ts';
import type { Sweeper } from '../../http/sweeper.ts';
import type { BoundSocket } from '../../port-listener.ts';
import { AccessLogFile } from './access-log-file.ts';
import { H2cConnection } from './h2c-connection.ts';
import { HeldUploads } from './held-uploads.ts';
import { Http2ClientConnection } from './http2-client-connection.ts';
import { latin1 } from './latin1.ts';
import { ThreadPasswords } from './thread-passwords.ts';
import { listenTls } from './tls-listener.ts';
import { ZlibCompressors } from './zlib-compressors.ts';

/** `HttpPlatform` on Node. Its parts load `node:tls` and `node:http2` on first use, so a proxy without routes does not pay their memory. */
export class NodeHttpPlatform implements HttpPlatform, Disposable {
  readonly latin1: Latin1 = latin1;
  readonly passwords: Passwords;
  readonly compressors: Compressors = new ZlibCompressors();
  readonly defer: (run: () => void) => void = setImmediate;
  readonly #uploads = new HeldUploads();
  readonly #accessLog: AccessLogFile;
  readonly #log: Log;

  constructor(accessLogPath: string, log: Log) {
    this.#accessLog = new AccessLogFile(accessLogPath);
    this.#log = log;
    this.passwords = new ThreadPasswords(log);
  }

  listenTls(address: Address & { kind: 'tcp' }, host: ConnectionHost): Promise<BoundSocket> {
    return listenTls(address, host, this.#uploads, this.#log);
  }

  serveHttp2(stream: ByteStream, peer: Peer, host: ConnectionHost): void {
    new Http2ClientConnection(host, duplexOf(stream), peer, this.#uploads);
  }

  h2cPool(target: ProxyBackend, sweeper: Sweeper): BackendPool {
    return new H2cPool(target, sweeper);
  }

  logAccess(line: string): void {
    this.#accessLog.append(line);
  }

  [Symbol.dispose](): void {
    this.#accessLog.flush();
  }
}

/** The HTTP/2 connections to one task. Requests share a connection, and another is opened when all are at their limit of streams. */
class H2cPool implements BackendPool {
  readonly #target: ProxyBackend;
  readonly #sweeper: Sweeper;
  readonly #connections = new Set<H2cConnection>();

  constructor(target: ProxyBackend, sweeper: Sweeper) {
    this.#target = target;
    this.#sweeper = sweeper;
  }

  take(): Attempt | undefined {
    return this.#withRoom(true)?.newAttempt();
  }

  connect(outcome: PoolOutcome): Connecting {
    return (this.#withRoom(false) ?? this.#open()).whenConnected(outcome);
  }

  close(): void {
    for (const connection of this.#connections) connection.drain();
  }

  #withRoom(isConnected: boolean): H2cConnection | undefined {
    return this.#connections.values().find((one) => one.isConnected === isConnected && one.hasRoom);
  }

  #open(): H2cConnection {
    const connection = new H2cConnection(this.#target, () => {
      this.#connections.delete(connection);
      this.#sweeper.delete(connection);
    });
    this.#connections.add(connection);
    this.#sweeper.add(connection);
    return connection;
  }
}

/** Wraps a stream that has not been started, for `node:http2`. HTTP/2 has no half-close, so the end of the input closes the duplex. */
function duplexOf(stream: ByteStream): Duplex {
  let onDrained: (() => void) | undefined;
  const duplex = new Duplex({
    read: () => {
      stream.resume();
    },
    writev: (chunks, done) => {
      if (stream.write(Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer)))) done();
      else onDrained = done;
    },
    final: (done) => {
      stream.end();
      done();
    },
    destroy: (error, done) => {
      stream.destroy();
      done(error);
    },
  });
  stream.start({
    data: (chunk) => {
      if (!duplex.push(chunk)) stream.pause();
    },
    end: () => duplex.destroy(),
    drained: () => {
      const done = onDrained;
      onDrained = undefined;
      done?.();
    },
    closed: () => duplex.destroy(),
  });
  return duplex;
}
