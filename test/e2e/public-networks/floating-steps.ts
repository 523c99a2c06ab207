import { readFile, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { outsideAddress } from '../../integration/testbed/network.ts';
import { runCommand } from '../lib/clients.ts';
import {
  cutPower,
  holdersOf,
  killKeepalived,
  runDirectory,
  untilRemoved,
} from '../lib/floating.ts';
import type { Cluster } from '../lib/project-cluster.ts';
import { Traffic } from '../lib/traffic.ts';

const address = '10.99.0.200';
const routed = '10.98.7.7';
const soon = { timeout: 45_000, interval: 500 };

function observers(cluster: Cluster) {
  const holder = (not?: Host, ip = address): Promise<Host> =>
    vi.waitFor(async () => {
      const holders = await holdersOf(cluster.bed.hosts, ip);
      expect(holders.map(({ name }) => name)).toHaveLength(1);
      expect(holders[0]?.name).not.toBe(not?.name);
      return holders[0] as Host;
    }, soon);
  const listing = async (): Promise<string> =>
    (await cluster.bed.host(1).api('GET', '/shoal/addresses')).text;
  const settled = (standbys = 2): Promise<void> =>
    vi.waitFor(async () => {
      const text = await listing();
      expect(text.match(/"standby","Reason":""/g) ?? []).toHaveLength(standbys);
      expect(JSON.parse(text)).toMatchObject([{ Moving: false, Errors: [], Warnings: [] }]);
    }, soon);
  const expectServed = async (ip = address): Promise<void> => {
    const curl = ['curl', '-fsS', '--noproxy', '*', '-m', '5', '-H', 'Host: float.test'];
    for (const port of [80, 8301, 8302])
      expect(
        await runCommand([...cluster.bed.outside, ...curl, `http://${ip}:${port}`], {}),
      ).toMatchObject({ code: 0 });
  };
  const traffic = (): Traffic => new Traffic({ inside: cluster.bed.outside }, 8301, 10, address);
  return { holder, settled, expectServed, traffic };
}

function withServices(cluster: Cluster): void {
  beforeAll(async () => {
    const create = (name: string, port: number, flags: string): Promise<string> =>
      cluster.must(
        `shoal service create -q --name ${name} --replicas 2 -e PARALLEL=1 -e UDP_PORT=53 -p ${port}:80 -p ${port}:53/udp ${flags} ${cluster.bed.image}`,
      );
    await Promise.all([
      create('float', 8301, '-l shoal.http.host=float.test -l shoal.http.port=80'),
      create('float-proxy', 8302, '-l shoal.lb.mode=proxy'),
    ]);
  });
  afterAll(async () => {
    await cluster.run(
      `shoal service rm float float-proxy; shoal address rm ${address} || shoal address rm ${routed}`,
    );
    for (const host of cluster.bed.hosts) await untilRemoved(host);
  });
}

export function floatingSteps(cluster: Cluster): void {
  const { holder, settled, expectServed, traffic } = observers(cluster);

  withServices(cluster);

  test('an address that is not free is refused', async () => {
    const refusal = (ip: string): Promise<string> => cluster.refusal(`shoal address add ${ip}`);
    expect(await refusal(outsideAddress)).toMatch(/another machine \([\da-f:]+\) answers/);
    expect(await refusal(routed)).toContain('no interface in the subnet');
    expect(await refusal(`--provider ${routed}`)).toContain('no --address-program');
  });

  test('one node holds the address, and routes and ports answer on it at once', async () => {
    const added = await cluster.must(`shoal address add ${address}`);
    await expectServed();
    const { name } = await holder();
    expect(added).toMatch(new RegExp(`${address} on ${name} \\(standby: n\\d, n\\d\\)`));
    expect(await cluster.must('shoal status')).toContain(`Address   ${address} on ${name}`);
    for (const port of [8301, 8302]) {
      // A connected socket accepts only a reply from the floating address.
      const ask = `exec <>/dev/udp/${address}/${port}; echo >&0; timeout 3 head -c 4`;
      expect
        .soft(await runCommand([...cluster.bed.outside, 'bash', '-c', ask], {}))
        .toMatchObject({ code: 0 });
    }
  });

  test('a daemon restart, and a node that joins and leaves, fail no request', async () => {
    const before = await holder();
    await using load = traffic();
    await before.stop();
    await before.startDaemon();
    const extra = await cluster.bed.addHost();
    await cluster.swarm.join(extra, 'worker', cluster.bed.host(1));
    await settled(3);
    const directory = await runDirectory(extra);
    await extra.shoal('leave');
    expect((await extra.engine.exec('ls', [directory])).stdout).toBe('');
    await cluster.must(`shoal node rm --force ${extra.name}`);
    await cluster.bed.removeHost(extra);
    await settled();
    expect((await load.stop()).failures).toEqual([]);
    expect((await holder()).name).toBe(before.name);
  });

  test('it moves ahead of a drain, and does not move back', async () => {
    const before = await holder();
    await using load = traffic();
    await cluster.must(`shoal node drain --wait ${before.name}`);
    expect.soft(await holdersOf([before], address)).toHaveLength(0);
    const after = await holder(before);
    await cluster.must(`shoal node update --availability active ${before.name}`);
    await sleep(4000);
    expect((await holder()).name).toBe(after.name);
    // A connection that is open during the move is reset.
    expect(
      (await load.stop()).failures.filter(({ error }) => !/ECONNRESET|hang up/.test(error)),
    ).toEqual([]);
  });

  firewallStep(cluster);
  faultSteps(cluster);
}

function firewallStep(cluster: Cluster): void {
  const { holder, settled, expectServed } = observers(cluster);

  test("a firewall that closes the holder's route port is a problem, and moves nothing", async () => {
    const { name, engine } = await holder();
    const rule = 'INPUT ! -i lo -p tcp --dport 80 -j DROP'.split(' ');
    const cause = `${name} holds the floating address ${address}, but does not answer on TCP port 80`;
    await engine.exec('iptables', ['-I', ...rule]);
    try {
      await cluster.expectProblem('address-failing', cause);
      expect((await holder()).name).toBe(name);
    } finally {
      await engine.exec('iptables', ['-D', ...rule]);
    }
    await settled();
    await expectServed();
  });
}

function faultSteps(cluster: Cluster): void {
  const { holder, settled, expectServed } = observers(cluster);

  test('a killed keepalived is restarted, and leaves one holder', async () => {
    const before = await holder();
    await killKeepalived(before, await runDirectory(before));
    await holder(before);
    await settled();
    await expectServed();
  });

  test('two holders are a problem', async () => {
    const before = await holder();
    const { engine } = cluster.bed.hosts.find((host) => host !== before) as Host;
    const rules = 'for chain in INPUT OUTPUT; do iptables $0 $chain -p 112 -j DROP; done';
    await engine.exec('sh', ['-ec', rules, '-I']);
    await cluster.expectProblem('address-failing', 'has 2 holders');
    await engine.exec('sh', ['-ec', rules, '-D']);
    await settled();
  });

  test('without managers it survives a power loss, and the node takes it after its boot', async () => {
    const before = await holder();
    const others = cluster.bed.hosts.filter((host) => host !== before);
    await Promise.all(others.map((host) => host.kill()));
    await cutPower(before);
    await holder(before);
    await before.heal();
    const booted = before.powerOn();
    await vi.waitFor(async () => expect((await holder()).name).toBe(before.name), soon);
    await Promise.all([booted, ...others.map((host) => host.startDaemon())]);
    await settled();
    await vi.waitFor(() => expectServed(), soon);
  });

  test('rm removes the address and keepalived from every node', async () => {
    await cluster.must(`shoal address rm ${address}`);
    for (const host of cluster.bed.hosts) await untilRemoved(host);
  });

  test("each new holder points a provider's address at itself, and a failure is a problem", async () => {
    const { hosts, outside } = cluster.bed;
    const calls = cluster.path('provider-calls');
    const status = cluster.path('provider-status');
    await writeFile(status, 'true');
    await Promise.all(
      hosts.map(async (host) => {
        const program = cluster.path(`provider-${host.name}`);
        const route = `${outside.join(' ')} ip route replace "$1" via ${host.address}`;
        await writeFile(
          program,
          `#!/bin/sh -e\n. ${status}\n${route}\necho ${host.name} >>${calls}\n`,
          { mode: 0o755 },
        );
        await host.stop();
        await host.startDaemon({ '--address-program': program });
      }),
    );
    await vi.waitFor(() => cluster.must(`shoal address add --provider ${routed}`), soon);
    await expectServed(routed);
    const before = await holder(undefined, routed);
    expect.soft(await readFile(calls, 'utf8')).toBe(`${before.name}\n`);
    await writeFile(status, 'exit 3');
    await cluster.must(`shoal node drain ${before.name}`);
    await cluster.expectProblem('address-failing', 'exit code 3');
    await writeFile(status, 'true');
    await expectServed(routed);
    await cluster.must(`shoal node drain --wait ${before.name}`);
    const after = await holder(before, routed);
    await cluster.must(`shoal node update --availability active ${before.name}`);
    expect(await readFile(calls, 'utf8')).toMatch(new RegExp(`${after.name}\n$`));
    await expectServed(routed);
  });
}
