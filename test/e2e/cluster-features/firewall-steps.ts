import { afterAll, expect, test } from 'vitest';

import type { Cluster } from './cluster.ts';

const patiently = { timeout: 90_000, interval: 300 };
/** The rules of Oracle Cloud's images, with the ports between nodes. */
const oracle = `iptables -F INPUT
iptables -A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
iptables -A INPUT -p icmp -j ACCEPT
iptables -A INPUT -i lo -j ACCEPT
iptables -A INPUT -p tcp --dport 2377:2378 -j ACCEPT
iptables -A INPUT -p udp --dport 4789:4790 -j ACCEPT
iptables -A INPUT -j REJECT --reject-with icmp-host-prohibited`;
const noChain = 'iptables -F INPUT; iptables -F SHOAL-LOCAL; iptables -X SHOAL-LOCAL';
const noTable = "nft 'add table inet wall; delete table inet wall'";
const wall = (hook: string, rules: string) =>
  `${noTable}; nft 'table inet wall { chain own { type filter hook ${hook} priority 0; ${rules}; }; }'`;

/** Runs a routed service on n3, whose firewall is neither ufw nor firewalld. */
export function firewallSteps(cluster: Cluster): void {
  const host = () => cluster.bed.host(3);
  const sh = (script: string) => host().engine.exec('sh', ['-ec', script]);
  const docker = (line: string) => host().mustDocker(...line.split(' '));
  const status = async () => (await host().shoal('status', '--json')).stdout;
  const lookup = 'exec walled.1 /busybox timeout 2 /busybox nslookup -type=a tasks.walled.'.split(
    ' ',
  );
  const connect = 'exec walled.1 /busybox timeout 2 /busybox nc'.split(' ');
  const resolves = async () => /^Name:/m.test((await host().docker(...lookup)).stdout);

  afterAll(async () => {
    await sh(`${noTable}; (${noChain}) || true`);
    await docker('service rm walled');
    await docker('network rm walled');
  });

  test('lets tasks resolve names, also after a reload', async () => {
    await sh(`${oracle}; iptables -A FORWARD -j REJECT`);
    try {
      await docker('network create -d overlay walled');
      const flags =
        '--network walled --mount type=bind,src=/bin/busybox,dst=/busybox,ro --constraint node.hostname==n3 --stop-grace-period 1s --label shoal.http.host=walled.test --label shoal.http.port=80';
      await docker(
        `service create -d --no-resolve-image --name walled ${flags} ${cluster.bed.image}`,
      );
      await expect.poll(resolves, patiently).toBe(true);
      await sh(`${noChain}; ${oracle}`);
      await expect.poll(resolves, patiently).toBe(true);
    } finally {
      await sh('iptables -D FORWARD -j REJECT');
    }
  });

  test("keeps a route's port closed, and status has the rule that opens it", async () => {
    const request = ['-s', '-m', '5', '-H', 'Host: walled.test', `http://${host().address}`];
    const visit = () => cluster.bed.host(4).engine.exec('curl', ['-f', ...request]);
    const rule = 'iptables -I INPUT -p tcp --dport 80 -j ACCEPT';
    await expect.poll(status, patiently).toContain(rule);
    await expect(visit()).rejects.toThrow(/curl/);
    await sh(rule);
    await expect.poll(visit, patiently).toBeDefined();
    await expect.poll(status, patiently).not.toContain('firewall');
  });

  test('passes an nftables chain that drops by default', async () => {
    const admitted = 'ct state established,related accept; iifname { lo, eth0 } accept';
    await sh(wall('input', `policy drop; ${admitted}`));
    await expect.poll(resolves, patiently).toBe(true);
  });

  test.for([
    ['DNS queries', 'input', 'iifname "shb-*" meta l4proto udp drop'],
    ['DNS responses', 'output', 'oifname "shb-*" meta l4proto udp drop'],
    ['connections', 'forward', 'policy drop'],
  ])('shows in status while it blocks %s', { tags: ['long'] }, async ([what, hook, rule]) => {
    const [{ Endpoint }] = JSON.parse(await docker('service inspect walled'));
    const id = await docker('network inspect -f {{.Id}} walled');
    const [vip] = Endpoint.VirtualIPs.find(({ NetworkID }) => NetworkID === id).Addr.split('/');
    await sh(wall(hook, rule));
    await expect
      .poll(
        () => Promise.all([resolves(), host().docker(...connect, vip, '80')]).then(status),
        patiently,
      )
      .toContain(`blocks their ${what}`);
    await sh(noTable);
    await host().shoal('doctor');
    await expect.poll(status, patiently).not.toContain('firewall');
  });
}
