import { randomInt } from 'node:crypto';
import {
  createConnection,
  createServer,
  type ListenOptions,
  type Server,
  type Socket,
} from 'node:net';
import { once } from 'node:events';

/** The ports above Linux's default ephemeral range, which the kernel gives to no socket by itself. */
const firstPort = 61_000;
const lastPort = 65_000;

/**
 * Reserves a TCP port until this process ends, so that it stays free while a server starts or restarts. The reservation is an abstract
 * Unix socket, which every test process in this network namespace sees.
 */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < 1000; tries += 1) {
    const port = randomInt(firstPort, lastPort);
    const reservation = await listenIfFree({ path: `\0shoal-test-port-${port}` });
    const probe = reservation && (await listenIfFree({ port }));
    if (probe === undefined) continue;
    await probe[Symbol.asyncDispose]();
    return port;
  }
  throw new Error(`no port from ${firstPort} to ${lastPort} is free`);
}

async function listenIfFree(place: ListenOptions): Promise<Server | undefined> {
  const server = createServer().listen(place);
  try {
    await once(server, 'listening');
    return server.unref();
  } catch (error) {
    if (error.code === 'EADDRINUSE') return undefined;
    throw error;
  }
}

/**
 * A TCP server that stands in for one task. It has its own loopback address, since all tasks of a
 * service use the same port.
 */
export interface Backend extends AsyncDisposable {
  readonly taskId: string;
  readonly address: string;
  readonly server: Server;
  readonly sockets: Set<Socket>;
  /** The number of connections that this backend has accepted. */
  accepted(): number;
  /** Stops the backend's listener and resets all its connections. */
  kill(): void;
}

export interface BackendGroup extends AsyncDisposable {
  readonly port: number;
  readonly backends: readonly Backend[];
}

type Serve = (socket: Socket, taskId: string) => void;

/** Starts `count` TCP backends on 127.0.0.2 and the following addresses, all on one port. */
export async function startBackends(count: number, serve: Serve): Promise<BackendGroup> {
  for (;;) {
    const port = await freePort();
    const backends: Backend[] = [];
    try {
      for (let number = 0; number < count; number += 1) {
        backends.push(await startBackend({ number, port, serve }));
      }
      return {
        port,
        backends,
        [Symbol.asyncDispose]: async () => {
          for (const backend of backends) await backend[Symbol.asyncDispose]();
        },
      };
    } catch (error) {
      for (const backend of backends) backend.kill();
      if (!(error instanceof Error && 'code' in error && error.code === 'EADDRINUSE')) throw error;
    }
  }
}

async function startBackend(options: {
  readonly number: number;
  readonly port: number;
  readonly serve: Serve;
}): Promise<Backend> {
  const taskId = `task${String(options.number)}`;
  const address = `127.0.0.${String(options.number + 2)}`;
  const sockets = new Set<Socket>();
  let accepted = 0;
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    accepted += 1;
    sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => sockets.delete(socket));
    options.serve(socket, taskId);
  });
  server.listen({ host: address, port: options.port, backlog: 4096 });
  await once(server, 'listening');
  const kill = (): void => {
    if (server.listening) server.close();
    for (const socket of sockets) socket.resetAndDestroy();
  };
  return {
    taskId,
    address,
    server,
    sockets,
    accepted: () => accepted,
    kill,
    [Symbol.asyncDispose]: async () => {
      const closed = server.listening ? once(server, 'close') : undefined;
      kill();
      await closed;
    },
  };
}

/** Opens a TCP connection to `port` on 127.0.0.1. */
export async function connectTo(port: number): Promise<Socket> {
  const socket = createConnection({ host: '127.0.0.1', port, allowHalfOpen: true, noDelay: true });
  await once(socket, 'connect');
  return socket;
}

/** Sends `text` to a local TCP port, half-closes the connection, and returns the whole response. */
export async function exchange(port: number, text: string): Promise<string> {
  const socket = await connectTo(port);
  socket.end(text);
  return await readAll(socket);
}

/** Reads a socket as text until the peer ends its side. A half-open socket stays writable. */
export async function readAll(socket: Socket): Promise<string> {
  let received = '';
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) received += String(chunk);
  return received;
}
