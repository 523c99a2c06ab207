// A stand-in daemon that tests kill: it publishes one port, prints the proxy's pid and waits.
// Arguments: directory, published port, target port, task addresses.
import { newEndpoint, newEndpointSet } from '../../../proto/gen/dispatcher.ts';
import { newPortConfig } from '../../../proto/gen/specs.ts';
import { startProxyDaemon } from '../../lib/worker/proxy-daemon.ts';

const [directory = '', published = '', target = '', ...addresses] = process.argv.slice(2);
const daemon = await startProxyDaemon(directory);
const set = newEndpointSet({
  serviceId: 'web',
  ports: [newPortConfig({ publishedPort: Number(published), targetPort: Number(target) })],
  endpoints: addresses.map((address, index) =>
    newEndpoint({ taskId: `task${String(index)}`, address }),
  ),
});
await daemon.client.apply(1, [set], AbortSignal.timeout(30_000));
console.log(daemon.client.status().pid);
setInterval(() => undefined, 60_000);
