import { mkdtemp, rm } from 'node:fs/promises';
import * as net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** One end of a raw socket connection, which a test reads and writes byte by byte. */
export class RawPeer {
  readonly socket: net.Socket;
  #received = '';
  #ended = false;
  readonly #waiters: (() => void)[] = [];

  constructor(socket: net.Socket) {
    this.socket = socket;
    socket.setEncoding('latin1');
    socket.on('data', (chunk: string) => {
      this.#received += chunk;
      this.#wake();
    });
    socket.on('end', () => {
      this.#ended = true;
      this.#wake();
    });
    socket.on('close', () => {
      this.#wake();
    });
    socket.on('error', () => undefined);
  }

  /** All bytes received on the connection, as a Latin-1 string. */
  get received(): string {
    return this.#received;
  }

  /** True once the peer has half-closed or disconnected. */
  get isEnded(): boolean {
    return this.#ended || this.socket.destroyed;
  }

  write(text: string): void {
    this.socket.write(text, 'latin1');
  }

  /** Waits until `holds` returns true. The condition is checked again after each socket event. */
  async until(holds: (peer: this) => boolean): Promise<void> {
    while (!holds(this)) {
      if (this.socket.destroyed) throw new Error(`connection closed after ${this.#received}`);
      await new Promise<void>((resolve) => {
        this.#waiters.push(resolve);
      });
    }
  }

  async untilReceived(text: string): Promise<void> {
    await this.until((peer) => peer.received.includes(text));
  }

  async untilEnded(): Promise<void> {
    await new Promise<void>((resolve) => {
      const check = (): void => {
        if (this.isEnded) resolve();
        else this.#waiters.push(check);
      };
      check();
    });
  }

  #wake(): void {
    for (const waiter of this.#waiters.splice(0)) waiter();
  }
}

/** A fake engine on its own unix socket that sends exactly the bytes that a test gives it. */
export class RawEngine implements AsyncDisposable {
  readonly folder: string;
  readonly peers: RawPeer[] = [];
  readonly #server: net.Server;
  readonly #arrivals: (() => void)[] = [];
  #given = 0;
  #onPeer: (peer: RawPeer) => void = () => undefined;

  private constructor(folder: string) {
    this.folder = folder;
    this.#server = net.createServer({ allowHalfOpen: true }, (socket) => {
      const peer = new RawPeer(socket);
      this.peers.push(peer);
      this.#onPeer(peer);
      for (const arrived of this.#arrivals.splice(0)) arrived();
    });
  }

  static async start(): Promise<RawEngine> {
    const engine = new RawEngine(await mkdtemp(join(tmpdir(), 'shoal-raw-')));
    await new Promise<void>((resolve) => {
      engine.#server.listen(engine.socketPath, resolve);
    });
    return engine;
  }

  get socketPath(): string {
    return join(this.folder, 'engine.sock');
  }

  /** The number of open client connections to the fake engine. */
  get openConnections(): number {
    return this.peers.filter(({ socket }) => !socket.destroyed).length;
  }

  /** Sets the handler for each later client connection. */
  onPeer(action: (peer: RawPeer) => void): void {
    this.#onPeer = action;
  }

  /**
   * Sends `answer` on each new connection as soon as the headers of its first request have arrived.
   */
  answersHead(answer: string): void {
    this.onPeer((peer) => {
      void peer.untilReceived('\r\n\r\n').then(() => {
        const isHead = peer.received.startsWith('HEAD ');
        peer.write(isHead ? answer.slice(0, answer.indexOf('\r\n\r\n') + 4) : answer);
      });
    });
  }

  /** Waits for the next client connection that this method has not returned yet. */
  async nextPeer(): Promise<RawPeer> {
    const index = this.#given;
    this.#given += 1;
    for (;;) {
      const peer = this.peers[index];
      if (peer !== undefined) return peer;
      await new Promise<void>((resolve) => {
        this.#arrivals.push(resolve);
      });
    }
  }

  /** Stops the fake engine and drops its connections, as a crash would. Its directory remains. */
  async stop(): Promise<void> {
    for (const { socket } of this.peers) socket.destroy();
    await new Promise<void>((resolve) => {
      this.#server.close(() => {
        resolve();
      });
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    await rm(this.folder, { recursive: true, force: true });
  }
}

/** Connects to a unix socket, with half-open connections allowed. */
export async function connectRaw(path: string): Promise<RawPeer> {
  const socket = net.connect({ path, allowHalfOpen: true });
  await new Promise<void>((resolve, reject) => {
    socket.once('connect', resolve);
    socket.once('error', reject);
  });
  return new RawPeer(socket);
}
