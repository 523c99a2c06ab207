/**
 * One end of a measurement, run in a container's network namespace.
 *
 *   sink                    discards what it receives on port 9000, and answers HTTP requests on port 9001
 *   send ADDRESS MS [PORT]  sends to the sink for MS milliseconds and prints the megabytes per second
 *   watch VIP DNS NAME      prints `ready` once the VIP accepts and NAME resolves, then the wall time at which neither does any more
 */
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const sinkPort = 9000;

async function sink(): Promise<void> {
  const response = 'HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n';
  const web = createServer((socket) =>
    socket.once('data', () => socket.end(response)).on('error', () => socket.destroy()),
  );
  await once(web.listen(sinkPort + 1), 'listening');
  await once(createServer((socket) => socket.resume()).listen(sinkPort), 'listening');
  console.log('ready');
}

async function send(address: string, durationMs: number, port: number): Promise<void> {
  const socket = connect(port, address).resume();
  await once(socket, 'connect');
  const chunk = Buffer.alloc(1 << 20);
  const startMs = performance.now();
  while (performance.now() - startMs < durationMs) {
    if (!socket.write(chunk)) await once(socket, 'drain');
  }
  await once(socket.end(), 'close');
  console.log(socket.bytesWritten / 1000 / (performance.now() - startMs));
}

async function accepts(address: string): Promise<void> {
  const socket = connect(80, address);
  await once(socket, 'connect');
  socket.resetAndDestroy();
}

/** Polls every 5 ms until `attempt` succeeds or, if `succeeds` is false, until it fails. */
async function until(succeeds: boolean, attempt: () => Promise<unknown>): Promise<void> {
  const outcome = () =>
    attempt().then(
      () => true,
      () => false,
    );
  while ((await outcome()) !== succeeds) await sleep(5);
}

async function watch(vip: string, server: string, name: string): Promise<void> {
  // Each query gets a resolver of its own, so that no cache answers it.
  const resolve = () => {
    const fresh = new Resolver();
    fresh.setServers([server]);
    return fresh.resolve4(name);
  };
  const attempts = [() => accepts(vip), resolve];
  await Promise.all(attempts.map((attempt) => until(true, attempt)));
  console.log('ready');
  await Promise.all(attempts.map((attempt) => until(false, attempt)));
  console.log(Date.now());
}

const [mode, first = '', second = '', third = ''] = process.argv.slice(2);
if (mode === 'sink') await sink();
else if (mode === 'send') await send(first, Number(second), Number(third) || sinkPort);
else await watch(first, second, third);
