// A stack whose traffic must cross between hosts: clients enter at the first, and the site and its database run on the second.
import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';

import { loadGunicornImage } from '../../integration/lib/server-images.ts';
import { deploy, web } from '../site-deploys/site.ts';
import { capture } from '../lib/capture.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import type { Cluster } from '../lib/project-cluster.ts';

const script = join(import.meta.dirname, '../../testdata/public-networks/echo.py');
export const echoPort = 8090;
export const markers = ['MARKER-OF-A-ROUTE', 'MARKER-OF-A-PORT', 'MARKER-OF-A-QUERY'] as const;

const on = (name: string): object => ({ placement: { constraints: [`node.hostname==${name}`] } });

export async function deployEcho(cluster: Cluster): Promise<void> {
  const files = { '/app/app.py': await readFile(script, 'utf8') };
  const programs = ['/usr/bin/redis-server', '/usr/bin/redis-cli'];
  await cluster.pushImages({
    echo: (socket, name) => loadGunicornImage(socket, name, files, { programs }),
  });
  const image = `${cluster.registry}/echo`;
  const services = {
    web: web(cluster, 'echo', {
      image,
      command: 'gunicorn --threads 8 --keep-alive 60 --graceful-timeout 1 --bind :8000 app:app',
      ports: [`${echoPort}:8000`, `${echoPort}:8001/udp`],
      deploy: on('n2'),
    }),
    db: { image, command: 'redis-server --protected-mode no', restart: 'always', deploy: on('n2') },
    client: { image, command: 'sleep 9999', init: true, restart: 'always', deploy: on('n1') },
  };
  const { code, stdout } = await deploy(cluster, 'echo', { services });
  if (code !== 0) throw new Error(stdout);
}

/** Sends each marker on its way. @returns what came back */
export async function sendMarkers(cluster: Cluster): Promise<string[]> {
  const { bed } = cluster;
  const post = async (port: number, text: string): Promise<string> => {
    const curl = [
      'curl',
      '-sm3',
      '-H',
      'Host: echo.test',
      '-d',
      text,
      `${bed.host(1).address}:${port}`,
    ];
    return (await runCommand([...bed.outside, ...curl], {})).stdout;
  };
  const query = `busybox timeout 3 redis-cli -h db echo ${markers[2]} || true`;
  return await Promise.all([
    post(80, markers[0]),
    post(echoPort, markers[1]),
    cluster.exec('echo_client', query),
  ]);
}

/** The markers that cross the second host's cable while `work` runs. */
export async function markersOnWire(
  { bed }: Cluster,
  work: () => Promise<void>,
): Promise<string[]> {
  const wire = await capture(bed.outside, 'host2', async () => {
    await work();
    // The capture is complete once a later packet has made its round trip.
    expect(await bed.host(1).reaches(bed.host(2).address)).toBe(true);
  });
  return markers.filter((marker) => wire.includes(marker));
}

/** Runs `work` under the load of echo.py, from a task and from an outside client that ignores ICMP errors. Expects no failure. */
export async function underLoad(cluster: Cluster, work: () => Promise<unknown>): Promise<void> {
  const { outside } = cluster.bed;
  const { host, id } = await cluster.container('echo_client');
  const pid = outputOf(await host.dockerOfEngine('inspect', '-f', '{{.State.Pid}}', id));
  const rule = 'INPUT -p icmp --icmp-type destination-unreachable -j DROP'.split(' ');
  outputOf(await runCommand([...outside, 'iptables', '-A', ...rule], {}));
  const clients = [
    [...outside, 'python3', script, host.address, `${echoPort}`, `${echoPort}`, '80'],
    ['nsenter', '-t', pid, '-n', '-m', '/usr/bin/python3', '/app/app.py', 'web', '8001', '8000'],
  ].map(([program = '', ...args]) => spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] }));
  const results = Promise.all(clients.map(({ stdout }) => json(stdout)));
  try {
    await sleep(2000);
    await work();
    await sleep(2000);
  } finally {
    for (const { stdin } of clients) stdin.end();
    await runCommand([...outside, 'iptables', '-D', ...rule], {});
  }
  for (const result of await results)
    expect(result).toEqual({ successes: expect.toSatisfy((count) => count > 10), failures: [] });
}
