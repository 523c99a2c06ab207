// Traefik with the Docker provider serves the sites of two stacks, also after a drain and a volume move.
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';

import { loadTraefikImage } from '../../integration/lib/server-images.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { deploy } from './site.ts';
import { outputOf } from '../lib/clients.ts';

const site = (cluster: Cluster, name: string, volumes: string[] = []): object => ({
  // The image also has busybox.
  image: `${cluster.registry}/traefik`,
  entrypoint: [
    'sh',
    '-c',
    `mkdir -p /www; echo ${name} >>/www/index.html; exec busybox httpd -f -h /www`,
  ],
  init: true,
  restart: 'always',
  volumes,
  labels: [
    'traefik.enable=true',
    `traefik.http.routers.${name}.rule=Host(\`${name}.test\`)`,
    `traefik.http.services.${name}.loadbalancer.server.port=80`,
  ],
});

export function groupSteps(cluster: Cluster): void {
  /** Waits until all sites answer from one node, and returns its name. Each start adds a line to a site's page. */
  const served = async (starts: number): Promise<string> => {
    const { address } = cluster.bed.host(1);
    const curl = `${cluster.bed.outside.join(' ')} curl -sm 3 --noproxy ${address} http://${address}:8089`;
    const pages = `for site in home wiki blog docs; do ${curl} -H "Host: $site.test"; done`;
    const nodes = `for stack in edge later; do shoal compose -p $stack ps --format '{{.Node}}'; done | sort -u`;
    return await vi.waitFor(async () => {
      expect(await cluster.must(pages)).toBe(
        `home\n${'wiki\n'.repeat(starts)}${'blog\n'.repeat(starts)}docs`,
      );
      const node = await cluster.must(nodes);
      expect(node).toMatch(/^\S+$/);
      return node;
    }, patience);
  };

  beforeAll(async () => {
    await cluster.pushImages({ traefik: loadTraefikImage });
    for (const { engine } of cluster.bed.hosts)
      await engine.exec('ln', ['-sf', engine.socketPath, '/srv/docker.sock']);
  });

  test('two stacks behind one proxy move together', { timeout: 300_000 }, async () => {
    onTestFinished(async () => {
      await cluster.run('for stack in later edge; do shoal compose -p $stack down -v --yes; done');
    }, patience.timeout);
    const traefik = {
      image: `${cluster.registry}/traefik`,
      command: [
        '--global.checkNewVersion=false',
        '--entryPoints.web.address=:80',
        '--providers.docker.exposedByDefault=false',
      ],
      ports: ['8089:80'],
      restart: 'always',
      volumes: ['/srv/docker.sock:/var/run/docker.sock:ro'],
    };
    const first = await deploy(cluster, 'edge', {
      services: {
        traefik,
        home: site(cluster, 'home'),
        wiki: site(cluster, 'wiki', ['pages:/www']),
      },
      networks: { default: { name: 'proxy' } },
      volumes: { pages: {} },
    });
    outputOf(first);
    const second = await deploy(cluster, 'later', {
      services: { blog: site(cluster, 'blog', ['posts:/www']), docs: site(cluster, 'docs') },
      networks: { default: { name: 'proxy', external: true } },
      volumes: { posts: {} },
    });
    outputOf(second);
    const node = await served(1);
    expect(second.stdout).toContain(
      `together on ${node}: edge_home, edge_traefik, edge_wiki, blog`,
    );

    const drain = await cluster.run(`shoal node drain --wait ${node} 2>&1`);
    await cluster.must(`shoal node update --availability active ${node}`);
    outputOf(drain);
    expect(await served(2)).not.toBe(node);

    await cluster.must(`shoal volume move --yes later_posts ${node}`);
    expect(await served(3)).toBe(node);
    await vi.waitFor(() => cluster.must('shoal status --check'), patience);
  });
}
