import { mkdir, writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';

const database = 5460;
const site = 8460;
const ofHost = 8461;
const on = (node: string) => ({ placement: { constraints: [`node.hostname==${node}`] } });

/** @param address precedes the database's port */
async function writeVault(cluster: Cluster, address = ''): Promise<void> {
  const image = `${cluster.registry}/sqlite`;
  const services = {
    db: {
      image: `${cluster.registry}/postgres`,
      ports: [`${address}${database}:5432`],
      deploy: on('n2'),
    },
    web: {
      image,
      init: true,
      command: 'httpd -f -h /etc',
      ports: [`${site}:80`, { published: ofHost, target: 80, mode: 'host' }],
      deploy: on('n3'),
      'x-shoal': { route: { host: 'vault.test', port: 80, tls: 'off', allow: ['10.0.0.0/8'] } },
    },
    client: {
      image,
      init: true,
      command: 'sleep 9999',
      extra_hosts: ['host.docker.internal:host-gateway'],
      deploy: on('n1'),
    },
  };
  await mkdir(cluster.path('vault'), { recursive: true });
  await writeFile(cluster.path('vault/compose.yaml'), JSON.stringify({ services }));
}

/** A shell command that prints each `HOST:PORT` that accepts a connection. */
function reaching(targets: readonly string[], connect: string): string {
  return `for t in ${targets.join(' ')}; do h=\${t%:*} p=\${t#*:}; if ${connect} 2>/dev/null; then echo $t; fi; done`;
}

export function portSteps(cluster: Cluster): void {
  const must = (line: string) => cluster.must(`exec 2>&1; ${line}`, 'vault');
  const onNodes = (...ports: number[]) =>
    cluster.bed.hosts.flatMap(({ address }) => ports.map((port) => `${address}:${port}`));
  const connect = 'timeout 2 bash -c "</dev/tcp/$h/$p"';
  const fromOutside = () =>
    must(cluster.outside(reaching(onNodes(database, site, ofHost), connect)));

  test('private ports serve loopback and containers, and no outside client', async () => {
    await writeVault(cluster);
    expect(await must('shoal deploy --yes')).toContain(`publish 0.0.0.0:${database}:5432`);
    const inside = ['db:5432', `host.docker.internal:${database}`, ...onNodes(database, site)];
    const fromClient = () =>
      cluster.exec('vault_client', reaching(inside, 'nc -w 2 $h $p -e true'));
    await expect.poll(fromClient, patience).toBe(inside.join('\n'));
    for (const host of cluster.bed.hosts)
      for (const address of ['127.0.0.1', host.address])
        expect(await host.curl(`http://${address}:${site}/hostname`)).toBeDefined();
    expect(await cluster.bed.host(3).curl(`http://127.0.0.1:${ofHost}/hostname`)).toBeDefined();
    expect(await fromOutside()).toBe('');
  });

  test('an open port closes after a question, and neither a rollback nor Docker reopens it', async () => {
    await writeVault(cluster, '0.0.0.0:');
    await must('shoal deploy --yes');
    await expect.poll(fromOutside, patience).toBe(onNodes(database).join('\n'));
    await writeVault(cluster);
    expect(await cluster.refusal('shoal deploy --yes', 'vault')).toContain('--accept close/db');
    await must('shoal deploy --accept close/db');
    expect(await fromOutside()).toBe('');
    expect(await must('shoal stack rollback --yes vault')).toContain('stays open only on loopback');
    await must('docker service update -q --label-rm shoal.ports.address vault_db');
    expect(await fromOutside()).toBe('');
    await must('shoal stack rm --volumes --yes vault');
  });
}
