import { afterAll, expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import type { Cluster } from '../lib/project-cluster.ts';

const soon = { timeout: 30_000, interval: 500 };
const port = 8093;

const sh = async (host: Host, script: string): Promise<string> =>
  (await host.engine.exec('sh', ['-ec', script])).stdout;

/** What blocks the switch of encryption. */
export function switchSteps(cluster: Cluster): void {
  let worker: Host;
  const join = async (): Promise<string> => {
    const token = await cluster.must('shoal join-token -q worker');
    const result = await worker.shoal('join', '--token', token, cluster.bed.host(1).address);
    return result.stdout + result.stderr;
  };

  afterAll(async () => {
    await cluster.run('docker service rm everywhere');
    await cluster.bed.removeHost(worker);
    await cluster.run(`docker node rm --force ${worker.name}`);
    await cluster.run('shoal encryption off --yes --force');
  });

  test('init --encrypt needs WireGuard', async () => {
    worker = await cluster.bed.addHost({ nat: 'masquerade' });
    await sh(worker, 'mount --bind /dev/null /usr/bin/wg');
    const refused = await worker.shoal('init', '--encrypt');
    await sh(worker, 'umount /usr/bin/wg');
    expect(refused.stderr).toContain('cannot run an encrypted swarm: the wg command');
    expect((await worker.shoal('init', '--encrypt')).stdout).toContain('is encrypted');
    await worker.mustDocker('swarm', 'leave', '--force');
  });

  publicInitStep(() => worker);

  test('a closed port fails the switch by name', async () => {
    const rule = 'INPUT -p udp --dport 4790 -j DROP';
    await sh(cluster.bed.host(3), `iptables -I ${rule}`);
    const { code, stderr } = await cluster.run('shoal encryption on');
    await sh(cluster.bed.host(3), `iptables -D ${rule}`);
    expect(stderr).toContain('(4790/udp) does not pass between n1 and n3, between n2 and n3');
    expect(code).toBe(1);
  });

  test('encryption connects a worker behind NAT, and then stays on', async () => {
    expect(await join()).toContain('joined');
    const flags = `--mode global --hostname '{{.Node.Hostname}}' -p ${port}:80`;
    await cluster.must(`docker service create -d --name everywhere ${flags} ${cluster.bed.image}`);
    await cluster.must('shoal encryption on');
    await expect
      .poll(() => cluster.bed.curl(cluster.bed.host(1), port), soon)
      .toContain(worker.name);
    const refusal = await cluster.refusal('shoal encryption off --yes');
    expect(refusal).toContain(`does not pass between n1 and ${worker.name}`);
    expect(await cluster.must('shoal status')).toMatch(/^Traffic +encrypted \(/m);
  });
}

function publicInitStep(host: () => Host): void {
  test('init on a public address encrypts, or refuses and names the settings that go on', async () => {
    const worker = host();
    const init = ['init', '--advertise-addr', '203.0.113.9'];
    const leaveAs = async (state: string): Promise<void> => {
      const status = async () => JSON.parse((await worker.api('GET', '/shoal/encryption')).text);
      await expect.poll(status, soon).toMatchObject({ State: state });
      await worker.mustDocker('swarm', 'leave', '--force');
    };
    await sh(worker, 'ip address add 203.0.113.9/32 dev eth0');
    expect((await worker.shoal(...init)).stdout).toContain('is encrypted');
    await leaveAs('on');
    await worker.mustDocker('swarm', ...init);
    await leaveAs('on');

    await sh(worker, 'mount --bind /dev/null /usr/bin/wg');
    const refusals = [await worker.shoal(...init), await worker.docker('swarm', ...init)];
    const allowed = await worker.shoal(...init, '--no-encrypt');
    await sh(worker, 'umount /usr/bin/wg');
    for (const { stderr } of refusals)
      expect(stderr).toMatch(/public address.*--no-encrypt.*SHOAL_DEFAULT_ENCRYPTION=off/);
    expect(allowed.code).toBe(0);
    await leaveAs('off');

    await worker.mustDocker('swarm', ...init, '--data-path-addr', 'eth0');
    await leaveAs('off');
    await worker.stop();
    await worker.startDaemon({ '--default-encryption': 'off' });
    await worker.mustDocker('swarm', ...init);
    await leaveAs('off');
    await sh(worker, 'ip address del 203.0.113.9/32 dev eth0');
  }, 120_000);
}
