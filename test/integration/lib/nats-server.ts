import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type JetStreamManager } from 'nats';

import { freePort } from '../../lib/sockets.ts';

/** An event as docs/reference/events.md describes it, with the subject that carried it. */
export interface PublishedEvent {
  readonly subject: string;
  readonly id: string;
  readonly cluster: string;
  readonly type: string;
  readonly action: string;
  readonly object: string;
  readonly attributes: Readonly<Record<string, string>>;
}

/** Debian's `nats-server` on a loopback port. */
export class NatsServer implements AsyncDisposable {
  readonly port: number;
  readonly directory: string;
  #process: ChildProcess | undefined;

  private constructor(port: number, directory: string) {
    this.port = port;
    this.directory = directory;
  }

  /** @param config lines of the server's configuration file; by default, JetStream without a login */
  static async start(config = 'jetstream { store_dir: "store" }'): Promise<NatsServer> {
    const server = new NatsServer(await freePort(), await mkdtemp(join(tmpdir(), 'shoal-nats-')));
    await writeFile(
      join(server.directory, 'conf'),
      `listen: 127.0.0.1:${server.port}\n${config}\n`,
    );
    await server.restart();
    return server;
  }

  get url(): string {
    return `nats://127.0.0.1:${this.port}`;
  }

  /** Starts the server on the same port and storage. */
  async restart(): Promise<void> {
    const server = spawn('nats-server', ['-c', 'conf'], { cwd: this.directory });
    this.#process = server;
    let log = '';
    await new Promise<void>((resolve, reject) => {
      server.stderr.on('data', (chunk: Buffer) => {
        log += chunk.toString();
        if (log.includes('Server is ready')) resolve();
      });
      server.on('error', reject).on('exit', () => reject(new Error(`nats-server ended: ${log}`)));
    });
  }

  /** Freezes the server or lets it continue. Its connections stay open. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#process?.kill(signal);
  }

  async kill(): Promise<void> {
    const server = this.#process;
    this.#process = undefined;
    if (server === undefined || server.exitCode !== null) return;
    server.kill('SIGKILL');
    await once(server, 'exit');
  }

  async manage<Result>(work: (manager: JetStreamManager) => Promise<Result>): Promise<Result> {
    const connection = await connect({ servers: this.url });
    try {
      return await work(await connection.jetstreamManager());
    } finally {
      await connection.close();
    }
  }

  /** Reads a stream's events, at most `count` from its start. A missing stream has none. */
  async stored(stream = 'SHOAL_EVENTS', count = Infinity): Promise<readonly PublishedEvent[]> {
    return await this.manage(async ({ streams }) => {
      const info = await streams.info(stream).catch(() => undefined);
      if (info === undefined) return [];
      const length = Math.min(count, info.state.messages);
      const messages = await Promise.all(
        Array.from({ length }, (_, at) =>
          streams.getMessage(stream, { seq: info.state.first_seq + at }),
        ),
      );
      return messages.map((each) => ({ ...each.json<PublishedEvent>(), subject: each.subject }));
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await rm(this.directory, { recursive: true, force: true });
  }
}
