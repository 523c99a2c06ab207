// Relays 127.0.0.1:5999 to the registry in its argument, and passes 2 kB of each response a second.
import { connect, createServer } from 'node:net';

const [host, port] = process.argv[2].split(':');
createServer((client) => {
  const registry = connect(Number(port), host);
  const chunks: Buffer[] = [];
  client.pipe(registry).on('data', (data) => {
    for (let at = 0; at < data.length; at += 1000) chunks.push(data.subarray(at, at + 1000));
  });
  const timer = setInterval(() => {
    if (chunks.length > 0) client.write(chunks.shift());
    else if (registry.closed) client.destroy();
  }, 500);
  for (const socket of [client, registry]) socket.on('error', () => socket.destroy());
  client.on('close', () => clearInterval(timer));
}).listen(5999, '127.0.0.1');
