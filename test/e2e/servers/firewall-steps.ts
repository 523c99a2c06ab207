import { beforeAll, describe, expect, test } from 'vitest';

import type { Server } from '../../integration/testbed/server.ts';
import { eventually } from '../lib/shoal-node.ts';
import type { SharedServers } from './cluster.ts';
import { inTask, limitMs, reachesAll, sampleApp, startApp, until } from './sample-app.ts';

const name = 'walled';
const publishedPort = 8170;
/** A port of the hosts that their firewalls do not admit. */
const privatePort = 8171;

async function route(servers: SharedServers, server: Server): Promise<string> {
  const request = ['-sf', '-m', '2', '-H', 'Host: walled.test', `http://${server.address}/`];
  return (await servers.bed.laptop('curl', ...request)).stdout;
}

/** The service's name, its VIP with tasks on all nodes, its published port and its route. */
async function expectTraffic(servers: SharedServers, server: Server): Promise<void> {
  const { bed } = servers;
  const published = reachesAll(`http://${server.address}:${publishedPort}`);
  await eventually('the VIP', () => inTask(server, name, reachesAll(`http://${name}`)), limitMs);
  await eventually(
    'the published port',
    async () => (await bed.laptop('sh', '-c', published)).code === 0 || undefined,
    limitMs,
  );
  await expect.poll(() => route(servers, server), { timeout: limitMs }).toMatch(/^s\d/);
  // firewalld accepts translated packets anyway, so the VIP alone does not show that tasks reach each other.
  const addresses = `nslookup -type=a tasks.${name}. | sed -n 's/^Address: //p'`;
  const direct = `for one in $(${addresses}); do timeout 3 wget -qO- $one; done | sort`;
  await expect.poll(() => inTask(server, name, direct), { timeout: limitMs }).toBe('s1\ns2\ns3');
}

/** s2 has ufw and s3 firewalld. Only the cluster's ports between nodes are open. */
export function firewallSteps(servers: SharedServers): void {
  describe('host firewalls', { timeout: 4 * limitMs }, () => {
    sampleApp(
      servers,
      name,
      `-p ${publishedPort}:80 --label shoal.http.host=walled.test --label shoal.http.port=80`,
    );

    test('pass names, overlay traffic, published ports and routes without manual rules', async () => {
      for (const server of servers.bed.all) await expectTraffic(servers, server);
    });

    test.each([
      [2, 'ufw reload'],
      [2, 'ufw disable; ufw --force enable'],
      [2, 'ufw default reject incoming'],
      [2, 'ufw default deny incoming; iptables -F SHOAL-INPUT'],
      [3, 'firewall-cmd --reload'],
      [3, 'systemctl restart firewalld'],
    ])('still do on s%i after "%s"', async (number, script) => {
      await servers.bed.server(number).must(script);
      await expectTraffic(servers, servers.bed.server(number));
    });

    test("keep the hosts' own ports closed, also through the tunnel", async () => {
      const { bed } = servers;
      const tunnelAddress = "ip -4 -o address show dev shvx | sed 's/.*inet //; s,/.*,,'";
      const get = (host: string): string => `curl -s -m 2 http://${host}:${privatePort}/`;
      for (const server of bed.all.slice(1)) {
        await server.must(
          `systemd-run -q --unit private systemd-socket-activate -a --inetd -l ${privatePort} echo 'HTTP/1.0 200 OK\n'`,
        );
        await until(server, `ss -ltn | grep -q :${privatePort}`);
        for (const host of [server.address, await server.must(tunnelAddress)])
          expect([7, 28]).toContain((await bed.server(1).sh(get(host))).code);
        await server.must('systemctl stop private');
      }
    });

    operatorSteps(servers);

    test('still pass the traffic after a reboot', async () => {
      for (const server of servers.bed.all.slice(1)) {
        await server.reboot();
        await expectTraffic(servers, server);
      }
    });
  });
}

function operatorSteps(servers: SharedServers): void {
  const only = 'rule family=ipv4 source address=192.0.2.1 service name=http accept';
  test.each([
    [
      2,
      'ufw allow from 192.0.2.1 to any port 80',
      'ufw delete allow from 192.0.2.1 to any port 80',
    ],
    [
      3,
      `firewall-cmd --permanent --add-rich-rule '${only}'; firewall-cmd --reload`,
      `firewall-cmd --permanent --remove-rich-rule '${only}'; firewall-cmd --reload`,
    ],
  ])("leave a port of s%i to the operator's rule for it", async (number, add, remove) => {
    const server = servers.bed.server(number);
    await server.must(add);
    await expect.poll(() => route(servers, server), { timeout: limitMs }).toBe('');
    await server.must(remove);
    await expect.poll(() => route(servers, server), { timeout: limitMs }).toMatch(/^s\d/);
  });

  test("let containers reach routes through a port that only admits the nodes' network", async () => {
    const { bed } = servers;
    const lan = bed.server(1).address.replace(/\d+$/, '0/24');
    const rule = `allow from ${lan} to any port 80`;
    await bed.server(2).must(`ufw ${rule}`);
    const labels = ['host=staff.test', 'port=80', `allow=${lan}`];
    await startApp(servers, 'staff', labels.map((one) => `--label shoal.http.${one}`).join(' '));
    const status = (server: Server, host: string) =>
      inTask(
        server,
        name,
        `(printf 'GET / HTTP/1.0\\r\\nHost: ${host}\\r\\n\\r\\n'; sleep 1) | timeout 5 nc ${bed.server(1).address} 80 | head -n 1`,
      );
    for (const server of bed.all.slice(1)) {
      await expect.poll(() => status(server, 'staff.test'), { timeout: limitMs }).toContain(' 403');
      await expect
        .poll(() => status(server, 'walled.test'), { timeout: limitMs })
        .toContain(' 200');
    }
    await bed.server(1).must('shoal service rm staff');
    await bed.server(2).must(`ufw delete ${rule}`);
  });

  test('are reported when they reject translated traffic', async () => {
    const server = servers.bed.server(3);
    const strict = (value: string): string =>
      `sed -i 's/^StrictForwardPorts=.*/StrictForwardPorts=${value}/' /etc/firewalld/firewalld.conf; firewall-cmd --reload`;
    const status = async (): Promise<string> =>
      (await servers.bed.server(1).shoal('status')).stdout;
    await server.must(strict('yes'));
    await expect.poll(status, { timeout: limitMs }).toContain('StrictForwardPorts=no');
    await server.must(strict('no'));
    await expect.poll(status, { timeout: limitMs }).not.toContain('StrictForwardPorts');
  });
}

/** Ends the cluster, so these steps come last. */
export function firewallLeaveSteps(servers: SharedServers): void {
  describe('a node that leaves', { timeout: 2 * limitMs }, () => {
    beforeAll(
      () =>
        startApp(servers, 'last', '--label shoal.http.host=last.test --label shoal.http.port=80'),
      limitMs,
    );

    test.each([
      [2, '(iptables -S; ip6tables -S) | grep SHOAL'],
      [3, "(firewall-cmd --list-all-zones; cat /etc/firewalld/zones/*.xml) | grep -E 'shvx|32753'"],
    ])('removes its rules from the firewall of s%i', async (number, findRules) => {
      const server = servers.bed.server(number);
      await until(server, findRules);
      await server.must('docker -H unix:///run/shoal.sock swarm leave --force');
      await until(server, `! ${findRules}`);
    });
  });
}
