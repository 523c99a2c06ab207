import { expect, test } from 'vitest';

import type { DoctorReport } from '../../../proto/http/doctor-report.ts';
import type { Host } from '../../integration/testbed/host.ts';
import type { Cluster } from './cluster.ts';

/** Runs the doctor before any node has a VXLAN device, and then on a cluster with a published service, healthy and damaged. */
export function doctorSteps(cluster: Cluster): void {
  test('finds nothing wrong with a fresh cluster', async () => {
    const { code, stdout } = await cluster.bed.host(2).shoal('doctor');
    expect(stdout).toContain('Checks of 4 nodes: 17 passed.');
    expect(code).toBe(0);
    for (const host of cluster.bed.hosts) await expectNoLeftovers(host);
  });

  test('checks only the local node on a worker, and says so', async () => {
    const { code, stdout } = await cluster.bed.host(4).shoal('doctor');
    expect(stdout).toContain('not checked: only a manager can ask other nodes');
    expect(stdout).toContain('Checks of this node only: 7 incomplete, 10 passed.');
    expect(code).toBe(0);
  });

  test('names a blocked VXLAN port and a smaller path MTU, and leaves no table', async () => {
    const { bed, swarm } = cluster;
    const n1 = bed.host(1);
    const n2 = bed.host(2);
    const n3 = bed.host(3);
    const n4 = bed.host(4);
    const flags = '--name checked --mode global -p 8090:80 --stop-grace-period 1s --detach';
    await swarm.must(n1, 'service', 'create', ...flags.split(' '), bed.image);
    const block = 'INPUT -p udp --dport 4789 -j DROP';
    const route = `${n3.address} dev eth0 mtu lock 1400`;
    try {
      for (const host of bed.hosts) {
        const running = async () => (await host.containers()).some(({ isRunning }) => isRunning);
        await expect.poll(running, { timeout: 60_000, interval: 200 }).toBe(true);
      }
      expect(await findings(n1)).toEqual({ code: 0, lines: [] });
      await sh(n4, `iptables -I ${block}`);
      await sh(n2, `ip route add ${route}`);
      const { code, lines } = await findings(n1);
      expect(lines).toEqual(
        expect.arrayContaining([
          'fail n4: 4789/udp (VXLAN) is blocked from n1, n2, n3',
          'warn n3: the path MTU from n2 is about 1400: packets of 1500 bytes are fragmented',
        ]),
      );
      expect(code).toBe(1);
      for (const host of bed.hosts) expect(await sh(host, 'nft list tables')).not.toMatch('doctor');
    } finally {
      await sh(n4, `iptables -D ${block} || true`);
      await sh(n2, `ip route del ${route} || true`);
      await swarm.must(n1, 'service', 'rm', 'checked');
    }
    for (const host of bed.hosts)
      await expect.poll(() => host.containers(), { timeout: 60_000, interval: 200 }).toEqual([]);
  });

  trafficSteps(cluster);
}

/** Faults that only containers' own packets meet. */
function trafficSteps(cluster: Cluster): void {
  const long = { tags: ['long'], timeout: 240_000 };

  test('finds what blocks containers before any service exists', long, async () => {
    const { bed } = cluster;
    await using _dns = await blocked(bed.host(2), 'input priority 0', 'udp dport 4753 drop');
    await using _raw = await blocked(bed.host(3), 'prerouting priority raw', 'iifname shvx drop');
    await using _forward = await blocked(bed.host(4), 'forward priority 10', 'reject');
    expect((await findings(bed.host(1))).lines.toSorted()).toEqual([
      'fail n2: DNS queries of containers are blocked in INPUT',
      'fail n3: packets from other nodes are dropped in the raw table',
      'fail n4: packets from other nodes are blocked in FORWARD',
      'fail n4: packets to other nodes are blocked in FORWARD',
    ]);
  });

  test('leaves nothing behind when a daemon is killed during a run', long, async () => {
    const { bed, swarm } = cluster;
    const victim = bed.host(3);
    await expectNoLeftovers(victim);
    const run = bed.host(1).shoal('doctor');
    await sh(victim, 'timeout 30 sh -c "until ip link show shb-shoaldoctor; do sleep 0.02; done"');
    await victim.node.end('SIGKILL');
    expect((await run).stdout).not.toMatch(/^FAIL +(overlay|dns)/m);
    await victim.startDaemon();
    await expectNoLeftovers(victim);
    await swarm.settled();
  });

  test("tests tasks' own networks, whether plain, internal or encrypted", long, async () => {
    const { bed, swarm } = cluster;
    const n1 = bed.host(1);
    const n2 = bed.host(2);
    const n3 = bed.host(3);
    const docker = (line: string) => swarm.must(n1, ...line.split(' '));
    const kinds = { plain: '--attachable', inner: '--internal', vault: '--opt encrypted' };
    for (const [index, [name, flag]] of Object.entries(kinds).entries()) {
      await docker(`network create -d overlay --subnet 10.201.${index}.0/24 ${flag} ${name}`);
      const flags = `--mode global --constraint node.role==manager --stop-grace-period 1s --network ${name}`;
      await docker(`service create -q --name ${name} ${flags} ${bed.image}`);
    }
    try {
      const concurrent = await Promise.all([findings(n1), findings(n2)]);
      expect(concurrent).toMatchObject([{ code: 0 }, { code: 0 }]);
      expect(await findings(n1)).toEqual({ code: 0, lines: [] });
      const toInner = 'iifname shvx ip daddr 10.201.1.0/24 drop';
      await using _raw = await blocked(n2, 'prerouting priority raw', toInner);
      await using _dns = await blocked(
        n3,
        'output priority 0',
        'oifname "shb-*" udp sport 4753 drop',
      );
      expect((await findings(n1)).lines).toEqual([
        'fail n2: packets from other nodes on inner are dropped in the raw table',
        'fail n3: DNS queries of containers on inner, plain, vault reach the server, but no name resolves (ETIMEOUT)',
      ]);
    } finally {
      await docker('service rm plain inner vault');
      for (const host of bed.hosts)
        await expect.poll(() => host.containers(), { timeout: 60_000, interval: 200 }).toEqual([]);
      await docker('network rm plain inner vault');
    }
  });
}

/** Adds a rule in an nftables table of its own, which no rule of Shoal can override. */
async function blocked(host: Host, hook: string, rule: string): Promise<AsyncDisposable> {
  await sh(host, `nft 'table ip fault { chain fault { type filter hook ${hook}; ${rule}; }; }'`);
  return {
    [Symbol.asyncDispose]: async () => {
      await sh(host, 'nft delete table ip fault');
    },
  };
}

async function expectNoLeftovers(host: Host): Promise<void> {
  const state = () => sh(host, 'nft list tables; ip -br link');
  await expect.poll(state, { timeout: 20_000, interval: 200 }).not.toMatch(/doctor|vethshd|shb-/);
}

async function sh({ engine }: Host, script: string): Promise<string> {
  return (await engine.exec('sh', ['-ec', script])).stdout;
}

async function findings(host: Host): Promise<{ code: unknown; lines: string[] }> {
  const { code, stdout } = await host.shoal('doctor', '--json');
  const all = (JSON.parse(stdout) as DoctorReport).Checks.flatMap(({ Findings }) => Findings);
  const lines = all.map(({ Status, Nodes, Message }) => `${Status} ${Nodes.join()}: ${Message}`);
  return { code, lines };
}
