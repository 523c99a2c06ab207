// HAProxy stands in for a CDN that reaches the nodes only over HTTPS, and checks their health.
import { spawn, type ChildProcess } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { outsideAddress } from '../../integration/testbed/network.ts';
import { Pebble } from '../../lib/peers/pebble.ts';
import { runCommand } from '../lib/clients.ts';
import type { Cluster } from '../cluster-features/cluster.ts';

const patiently = { timeout: 60_000, interval: 250 };
const healthPath = '/.well-known/shoal/health';
/** HAProxy sends a server name for the first, and speaks HTTP/2. For the second it does neither. */
const names = ['cdn.test', 'nameless.test'];
const allNodes = ['200 n1', '200 n2', '200 n3', '200 n4'];

function haproxyConfig(hosts: readonly Host[]): string {
  const servers = (options: string) =>
    hosts
      .map(
        ({ address }, index) => `  server n${index + 1} ${address}:443 ssl verify none ${options}`,
      )
      .join('\n');
  return `defaults
  mode http
  timeout connect 5s
  timeout client 20s
  timeout server 20s
  timeout check 5s
frontend edge
  bind ${outsideAddress}:80
  http-response set-header X-Node %s
  use_backend named if { req.hdr(host),field(1,:) -m str cdn.test }
  default_backend nameless
backend named
${servers('sni str(cdn.test) alpn h2')}
backend nameless
  balance roundrobin
  option httpchk GET ${healthPath}
${servers('check inter 500ms')}
`;
}

function clientOf(cluster: Cluster) {
  const curl = (...rest: string[]) =>
    runCommand([...cluster.bed.outside, 'curl', '-sS', '-m', '10', '--noproxy', '*', ...rest], {});
  const health = async ({ address }: Host) => (await curl(`http://${address}${healthPath}`)).stdout;
  const answersFor = async (host: string) => {
    const report = ['-w', '%{stderr}%{http_code} %header{x-node}\n'];
    const { stderr } = await curl(
      ...report,
      '-H',
      `Host: ${host}`,
      `http://${outsideAddress}/?[1-8]`,
    );
    return [...new Set(stderr.split('\n'))].toSorted();
  };
  return { curl, health, answersFor, answers: () => answersFor('nameless.test') };
}

export function cdnSteps(cluster: Cluster): void {
  let pebble: Pebble;
  let haproxy: ChildProcess;
  const { curl, answers, answersFor } = clientOf(cluster);

  beforeAll(async () => {
    const { outside, hosts } = cluster.bed;
    const target = { address: outsideAddress, port: 80 };
    pebble = await Pebble.start({
      inside: outside,
      address: outsideAddress,
      target,
      validitySeconds: 30,
    });
    const config = join(dirname(pebble.rootFile), 'haproxy.cfg');
    await writeFile(config, haproxyConfig(hosts));
    const [program, ...args] = [...outside, 'haproxy', '-db', '-f', config];
    haproxy = spawn(program, args, { stdio: 'ignore' });
  });
  afterAll(async () => {
    haproxy.kill('SIGKILL');
    await pebble[Symbol.asyncDispose]();
    await cluster.bed.host(1).docker('service', 'rm', 'cdn');
  });

  test('a temporary certificate serves the route and its default host, and does not count as issued', async () => {
    const manager = cluster.bed.host(1);
    await manager.shoal('route', 'config', '--acme-directory', `https://${outsideAddress}:1/dir`);
    const labels = [`host=${names.join()},*`, 'tls=auto'].map((one) => `--label=shoal.http.${one}`);
    const flags = ['-d', '--name=cdn', '--constraint=node.role==manager'];
    await manager.mustDocker('service', 'create', ...flags, ...labels, cluster.bed.image);
    await expect.poll(answers, patiently).toEqual(allNodes);
    await expect.poll(() => answersFor('unknown.test'), patiently).toEqual(allNodes);
    const { Certificates } = JSON.parse((await manager.api('GET', '/shoal/routes/cdn')).text);
    expect(Certificates).toMatchObject(
      names.map((Host) => ({ Host, State: expect.stringMatching(/pending|failed/) })),
    );
  });

  test('certificates are issued and renewed through the HTTPS port', async () => {
    const settings = ['--acme-directory', pebble.directory, '--acme-ca', pebble.serverFile];
    expect(await cluster.bed.host(1).shoal('route', 'config', ...settings)).toMatchObject({
      code: 0,
    });
    const renewals = names.map(async (name) => {
      const verified = new Set<string>();
      const count = async () => {
        const direct = [
          '--resolve',
          `${name}:443:${cluster.bed.host(4).address}`,
          `https://${name}/`,
        ];
        const { code, stdout } = await curl(
          '--cacert',
          pebble.rootFile,
          '-o',
          '/dev/null',
          '-w',
          '%{certs}',
          ...direct,
        );
        if (code === 0) verified.add(stdout);
        return verified.size;
      };
      await expect.poll(count, { timeout: 90_000, interval: 1000 }).toBe(2);
    });
    await Promise.all(renewals);
  });

  healthSteps(cluster);
}

function healthSteps(cluster: Cluster): void {
  const { health, answers } = clientOf(cluster);

  test('the health check takes a drained node out, and back in', async () => {
    const manager = cluster.bed.host(1);
    const worker = cluster.bed.host(4);
    const id = await worker.mustDocker('info', '--format', '{{.Swarm.NodeID}}');
    await manager.mustDocker('node', 'update', '--availability=drain', id);
    await expect.poll(answers, patiently).toEqual(allNodes.slice(0, 3));
    expect(await health(worker)).toBe('the node is drained');
    await manager.mustDocker('node', 'update', '--availability=active', id);
    await expect.poll(answers, patiently).toEqual(allNodes);
  });

  test('the health check takes out a node whose overlay traffic is dropped', async () => {
    const worker = cluster.bed.host(4);
    const rule = ['INPUT', '-p', 'udp', '-j', 'DROP'];
    await worker.engine.exec('iptables', ['-I', ...rule]);
    try {
      await expect
        .poll(() => health(worker), patiently)
        .toBe('the node cannot reach the tasks on any other node');
      await expect.poll(answers, patiently).toEqual(allNodes.slice(0, 3));
    } finally {
      await worker.engine.exec('iptables', ['-D', ...rule]);
    }
    await expect.poll(answers, patiently).toEqual(allNodes);
  });
}
