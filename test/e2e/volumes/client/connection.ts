import { connect, type Socket } from 'node:net';

/** Version 3.0 of PostgreSQL's wire protocol. */
const protocolVersion = Buffer.from([0, 3, 0, 0]);

/** A connection to a PostgreSQL server that trusts its clients. It runs one statement at a time and ignores result rows. */
export class Connection implements Disposable {
  /** Resolves when the connection has closed, for whatever reason. */
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  readonly #limitMs: number;
  #received = Buffer.alloc(0);
  #response: PromiseWithResolvers<void> | undefined;

  private constructor(host: string, port: number, limitMs: number) {
    this.#limitMs = limitMs;
    this.#socket = connect({
      host,
      port,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: 10_000,
    });
    this.#socket.on('data', (chunk: Buffer) => {
      this.#receive(chunk);
    });
    this.#socket.on('error', (error) => this.#response?.reject(error));
    this.closed = new Promise((resolve) => {
      this.#socket.once('close', () => {
        this.#response?.reject(new Error('the connection has closed'));
        resolve();
      });
    });
  }

  /** Resolves when the server is ready for a statement. @param limitMs how long each response may take */
  static async open(host: string, port: number, limitMs = 3000): Promise<Connection> {
    const connection = new Connection(host, port, limitMs);
    await connection.#send('', Buffer.concat([protocolVersion, Buffer.from('user\0postgres\0\0')]));
    return connection;
  }

  /** Resolves when the server has committed the statement. Any failure closes the connection. */
  async run(statement: string): Promise<void> {
    await this.#send('Q', Buffer.from(`${statement}\0`));
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  async #send(type: string, body: Buffer): Promise<void> {
    if (this.#socket.destroyed) throw new Error('the connection has closed');
    const length = Buffer.alloc(4);
    length.writeUInt32BE(body.length + 4);
    this.#response = Promise.withResolvers();
    const timer = setTimeout(() => this.#socket.destroy(new Error('timeout')), this.#limitMs);
    this.#socket.write(Buffer.concat([Buffer.from(type), length, body]));
    try {
      await this.#response.promise;
    } finally {
      clearTimeout(timer);
    }
  }

  /** Handles the messages ErrorResponse (`E`) and ReadyForQuery (`Z`). */
  #receive(chunk: Buffer): void {
    this.#received = Buffer.concat([this.#received, chunk]);
    while (this.#received.length >= 5 && !this.#socket.destroyed) {
      const end = 1 + this.#received.readUInt32BE(1);
      if (this.#received.length < end) return;
      const type = this.#received.toString('latin1', 0, 1);
      if (type === 'E') this.#socket.destroy(new Error(this.#received.toString('utf8', 5, end)));
      if (type === 'Z') this.#response?.resolve();
      this.#received = this.#received.subarray(end);
    }
  }
}
