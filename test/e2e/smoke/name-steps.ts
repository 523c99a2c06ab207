import { expect, test } from 'vitest';

import { loadNginxImage } from '../../integration/lib/server-images.ts';
import type { Cluster } from './cluster.ts';

const image = 'shoal-test/nginx-resolver:1';
/** Fetches from the host in the parameter `name`, and shows the address that it resolved. */
const site = `server {
  listen 80;
  resolver 127.0.0.11;
  location / { proxy_pass http://$arg_name; add_header X-Upstream $upstream_addr; }
}`;

/** Runs nginx on n1 with `ndots`, beside a replica whose host name is its service's name. */
export function nameSteps(cluster: Cluster): void {
  test('nginx with `resolver 127.0.0.11` gets VIPs, and host names of other nodes', async () => {
    const { bed } = cluster;
    const host = bed.host(1);
    const docker = (line: string, ...more: string[]) =>
      host.mustDocker(...line.split(' '), ...more);
    const create = (node: string, line: string) =>
      docker(
        `service create -d --no-resolve-image --network names --constraint node.hostname==${node} ${line}`,
      );
    await loadNginxImage(host.engine.socketPath, image, { '/etc/nginx/conf.d/default.conf': site });
    await docker('network create -d overlay names');
    await create('n1', `--name site --hostname site ${bed.image}`);
    await create('n4', `--name mq --hostname mq-{{.Task.Slot}} ${bed.image}`);
    await create('n1', `--name edge --dns-option ndots:1 ${image}`);
    const fetch = async (name: string) => {
      const url = `http://127.0.0.1/?name=${name}`;
      const { stdout, stderr } = await host.docker('exec', 'edge.1', 'wget', '-qSO-', url);
      return `${stderr}\n${stdout}`;
    };
    const patiently = { timeout: 30_000, interval: 200 };
    for (const name of ['site', 'mq']) {
      const vip = await docker(
        'service inspect -f',
        '{{(index .Endpoint.VirtualIPs 0).Addr}}',
        name,
      );
      await expect
        .poll(() => fetch(name), patiently)
        .toContain(`X-Upstream: ${vip.split('/')[0]}:80`);
    }
    await expect.poll(() => fetch('mq-1'), patiently).toMatch(/^mq-1$/m);
    await docker('service rm site mq edge');
    await docker('network rm names');
  });
}
