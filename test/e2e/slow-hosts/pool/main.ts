// Keeps two connections to each `NAME=HOST:PORT`: one sends without a timeout, and one only waits. Both reconnect after a reset.
// The first argument is the DNS server. Prints `NAME MODE<tab>EVENT`, where the event is `reset` or the server's host name.
import { Resolver } from 'node:dns/promises';
import { connect, isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const [nameserver, ...targets] = process.argv.slice(2);
const resolver = new Resolver();
resolver.setServers([nameserver]);
const upgrade =
  'GET /socket HTTP/1.1\r\nHost: pool.test\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n';

async function keep(target: string, mode: string): Promise<void> {
  const [name, host, port] = target.split(/[=:]/);
  for (; ; await sleep(200)) {
    const [address] = isIP(host) ? [host] : await resolver.resolve4(host).catch(() => []);
    if (address === undefined) continue;
    const socket = connect(Number(port), address).setEncoding('utf8');
    let wasServed = false;
    socket.write(upgrade);
    socket.on('data', (text: string) => {
      if (text.startsWith('HTTP/1.1 101')) return void socket.write('?');
      if (text.startsWith('HTTP')) return void socket.destroy();
      wasServed = true;
      console.log(`${name} ${mode}\t${text.trim()}`);
      if (mode === 'sends') setTimeout(() => socket.write('?'), 250);
    });
    await new Promise((resolve) => socket.on('error', () => undefined).on('close', resolve));
    if (wasServed) console.log(`${name} ${mode}\treset`);
  }
}

for (const target of targets) for (const mode of ['sends', 'waits']) void keep(target, mode);
process.stdin.resume().on('end', () => process.exit());
