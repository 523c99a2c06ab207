// The data plane on two real hosts with real engines. The test plays the dispatcher. Its steps build on each other.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { dnsPort } from '../../../../common/pure/net/data-plane.ts';
import {
  newBalancing,
  newNetworkUpdate,
  newNodeNetwork,
} from '../../../../proto/gen/dispatcher.ts';
import type {
  EndpointSet,
  NetworkMember,
  NetworkUpdate,
} from '../../../../proto/gen/dispatcher.ts';
import { newPortConfig } from '../../../../proto/gen/specs.ts';
import { portKey } from '../../../../worker/dataplane/kernel/nft-table.ts';
import { runCommand } from '../../../e2e/lib/clients.ts';
import { askUdp } from '../../../e2e/lib/udp.ts';
import { signal } from '../../../lib/worker/executor-world.ts';
import {
  memberOf,
  overlay,
  publishing,
  serviceOf,
  topologyOf,
} from '../../../lib/worker/network-fixture.ts';
import { outsideAddress } from '../../testbed/network.ts';
import { Testbed } from '../../testbed/testbed.ts';
import { get, PlaneHost, serve } from './plane-host.ts';

const ingress = overlay('ingress', 49, { ingress: true });
const front = overlay('front', 50);
const back = overlay('back', 51, { attachable: true });
const vault = overlay('vault', 52, { internal: true });
const all = [ingress, front, back, vault];

const web1 = memberOf(1, 11, [ingress, front]);
const web2 = memberOf(2, 12, [ingress, front]);
const client = memberOf(1, 21, [front]);
const other = memberOf(1, 31, [back]);
const vault1 = memberOf(1, 41, [vault]);
const vault2 = memberOf(2, 42, [vault]);
const web = { ...serviceOf(200, [front], [web1, web2]), ports: [newPortConfig({})] };
const sets = [
  web,
  serviceOf(201, [front], [client]),
  serviceOf(202, [back], [other]),
  serviceOf(203, [vault], [vault1, vault2]),
  serviceOf(204, [front], []),
];
const complete = { complete: true, topology: topologyOf(all), put: sets };

const api1 = memberOf(1, 51, [ingress, vault]);
const api2 = memberOf(2, 52, [ingress, vault]);
const bridged = memberOf(2, 53, [ingress]);
const boundPorts = new Set(
  [8000, 8001].flatMap((port) => [portKey('tcp', port), portKey('udp', port)]),
);

/** Port 8000 leads to port 5000 of the serving tasks, and 8001 to their web server. The proxy has not bound 8002. */
function api(...serving: NetworkMember[]): EndpointSet {
  const members = [api1, api2, bridged].map((member) => ({
    ...member,
    serving: serving.includes(member),
  }));
  const set = serviceOf(205, [], members);
  return publishing(publishing(publishing(set, 8000, 5000), 8001, 80), 8002, 80);
}

const dump = `ip -o link | cut -d: -f2; ip route show table all | grep -v -e fe80 -e ff00; ip rule; nft list tables | grep shoal || true; iptables -S DOCKER-USER; iptables -t raw -S`;
const soon = { timeout: 20_000, interval: 200 };
const withinPeriod = { timeout: 50_000, interval: 500 };

let bed: Testbed;
let one: PlaneHost;
let two: PlaneHost;
let before: string;
const servers = new DisposableStack();
const inside = new Map<string, readonly string[]>();

function from({ id }: NetworkMember): readonly string[] {
  return inside.get(id) ?? ['false'];
}

async function apply(update: Partial<NetworkUpdate>): Promise<void> {
  for (const { networks } of [one, two]) await networks.apply(newNetworkUpdate(update), signal);
}

async function launch(member: NetworkMember): Promise<void> {
  const networks = all.filter(({ id }) => member.addresses.some((own) => own.networkId === id));
  const host = member.nodeId === 'node1' ? one : two;
  inside.set(member.id, await host.launch(bed.image, member, networks));
}

async function answers(member: NetworkMember, target: string): Promise<string[]> {
  return await answersTo(from(member), target);
}

async function answersTo(caller: readonly string[], target: string): Promise<string[]> {
  const seen = new Set<string>();
  for (let round = 0; round < 30; round += 1) seen.add(await get(caller, target));
  return [...seen].toSorted();
}

describe('the data plane', { timeout: 90_000 }, () => {
  beforeAll(async () => {
    bed = await Testbed.start({ hosts: 2, withDaemons: false });
    one = await new PlaneHost(bed.host(1)).start();
    two = await new PlaneHost(bed.host(2)).start();
    for (const host of [one, two]) await host.sh('ip link set eth0 mtu 1400');
    before = await one.sh(dump);
  }, 180_000);

  afterAll(async () => {
    servers.dispose();
    await one?.[Symbol.asyncDispose]();
    await two?.[Symbol.asyncDispose]();
    await bed?.[Symbol.asyncDispose]();
  }, 120_000);

  test('leaves the kernel alone until the node has a bridge', async () => {
    expect(one.networks.overlayError).toBe('');
    await apply({ ...complete, put: sets.slice(1) });
    expect(await one.sh(dump)).toBe(before);
  });

  test('answers on a node without a task, and the task sees the client', async () => {
    await apply({ put: [api(api2)] });
    await launch(api2);
    servers.use(await serve(from(api2), 'api2', ['0.0.0.0', 5000]));
    expect(await askUdp(bed.outside, '10.99.0.1', 8000)).toBe('timeout');
    for (const { networks } of [one, two]) await networks.setBoundPorts(boundPorts, signal);
    await expect
      .poll(() => askUdp(bed.outside, '10.99.0.1', 8000), soon)
      .toBe(`api2 ${outsideAddress}`);
    // This datagram has the same source port as the earlier one.
    expect(await askUdp(bed.outside, '10.99.0.2', 8000)).toBe(`api2 ${outsideAddress}`);
    expect(await askUdp(bed.outside, '10.99.0.1', 8000)).toBe(`api2 ${outsideAddress}`);
    for (const node of ['10.99.0.1', '10.99.0.2']) {
      expect(await get(bed.outside, `${node}:8000`)).toBe(`api2 ${outsideAddress}`);
      expect(await get(bed.outside, `${node}:8001/slow?ms=1`)).toHaveLength(100_000);
      expect(await get(bed.outside, `${node}:8002`)).toBe('refused');
    }
  });

  test('serves a published port to hosts, containers and the task itself', async () => {
    await one.host.dockerOfEngine('run', '-d', '--name', 'local', bed.image);
    const pid = await one.host.dockerOfEngine('inspect', '-f', '{{.State.Pid}}', 'local');
    const onDocker0 = ['nsenter', '-t', pid.stdout.trim(), '-n', '--'];
    const callers = [one.host.engine.inside, two.host.engine.inside, onDocker0, from(api2)];
    const seen = await Promise.all(
      callers.map((caller) =>
        Promise.all(['10.99.0.1', '10.99.0.2'].map((node) => get(caller, `${node}:8000`))),
      ),
    );
    expect(seen).toEqual([
      ['api2 10.99.0.1', 'api2 10.99.0.1'],
      ['api2 10.200.0.1', 'api2 10.99.0.2'],
      ['api2 10.200.0.1', 'api2 10.99.0.1'],
      ['api2 10.200.0.1', 'api2 10.49.0.1'],
    ]);
    const docker0 = (await one.sh('ip -4 -br address show docker0')).match(/[\d.]+(?=\/)/)?.[0];
    expect(await get(one.host.engine.inside, `${docker0}:8000`)).toBe('api2 10.200.0.1');
    await one.host.dockerOfEngine('rm', '-f', 'local');
  });

  test("serves the task's own node through another node from a second address", async () => {
    await two.sh('ip address add 10.99.0.102/32 dev eth0');
    const peers = complete.topology.peers.map((peer) =>
      peer.nodeId === 'node2' ? { ...peer, otherAddresses: ['10.99.0.102'] } : peer,
    );
    await apply({ topology: { ...complete.topology, peers } });
    await two.sh('ip route add 10.99.0.1 dev eth0 src 10.99.0.102');
    expect(await get(two.host.engine.inside, '10.99.0.1:8000')).toBe('api2 10.200.0.1');
    await two.sh('ip route del 10.99.0.1; ip address del 10.99.0.102/32 dev eth0');
  });

  test('reaches a task whose default route is on the bridge network', async () => {
    const bridge = newNodeNetwork({
      id: 'b',
      name: 'bridge',
      localDriver: 'bridge',
      predefined: true,
    });
    await two.launch(bed.image, bridged, [ingress, bridge]);
    await apply({ put: [api(bridged)] });
    for (const node of ['10.99.0.1', '10.99.0.2'])
      expect(await get(bed.outside, `${node}:8001`)).toBe('t53');
  });

  test('balances a published port at random, or by client on all nodes alike', async () => {
    await launch(api1);
    servers.use(await serve(from(api1), 'api1', ['0.0.0.0', 5000]));
    await apply({ put: [api(api1, api2)] });
    expect(await answersTo(bed.outside, '10.99.0.1:8001')).toEqual(['t51', 't52']);
    await apply({
      put: [{ ...api(api1, api2), balancing: newBalancing({ clientAffinity: true }) }],
    });
    const chosen = await answersTo(bed.outside, '10.99.0.1:8001');
    expect(chosen).toHaveLength(1);
    expect(await answersTo(bed.outside, '10.99.0.2:8001')).toEqual(chosen);
  });

  test('moves UDP flows off a task that leaves a published port, and waits for its connections', async () => {
    await apply({ put: [api(api2)] });
    const ask = (): Promise<string> => askUdp(bed.outside, '10.99.0.1', 8000);
    await expect.poll(ask, soon).toMatch(/^api2/);
    const download = get(bed.outside, '10.99.0.1:8001/slow?ms=3000', 30);
    const established = 'conntrack -L -p tcp --state ESTABLISHED --reply-src 10.49.0.52';
    await expect.poll(() => two.sh(established), soon).not.toBe('');
    await apply({ put: [api(api1)] });
    await expect.poll(ask, soon).toMatch(/^api1/);
    await two.networks.drained('t52', signal);
    expect(await two.sh(established)).toBe('');
    expect(await download).toHaveLength(100_000);
  });

  test('refuses a port without backends, and leaves loopback and proxy mode to the proxy', async () => {
    using _proxy = await serve(one.host.engine.inside, 'proxy', ['0.0.0.0', 8000]);
    expect(await get(one.host.engine.inside, '127.0.0.1:8000')).toBe('proxy 127.0.0.1');
    await apply({ put: [api()] });
    for (const caller of [bed.outside, one.host.engine.inside])
      expect(await get(caller, '10.99.0.1:8000')).toBe('refused');
    await apply({ put: [{ ...api(api2), balancing: newBalancing({ proxy: true }) }] });
    expect(await get(bed.outside, '10.99.0.1:8000')).toBe(`proxy ${outsideAddress}`);
    await apply({ put: [api(api2)] });
  });

  test('counts each connection once, on its entry node, across a change of backends', async () => {
    const counts = () => Promise.all([one.connections(8001), two.connections(8001)]);
    const [onOne, onTwo] = await counts();
    for (let round = 0; round < 3; round += 1) await get(bed.outside, '10.99.0.1:8001/slow?ms=1');
    await apply({ put: [api(api1, api2)] });
    await get(one.host.engine.inside, '10.99.0.1:8001');
    await get(from(api2), '10.99.0.2:8001');
    await apply({ put: [api()] });
    await get(bed.outside, '10.99.0.2:8001');
    await apply({ put: [api(api2)] });
    expect(await counts()).toEqual([onOne + 4, onTwo + 2]);
    for (let round = 0; round < 2; round += 1) await askUdp(bed.outside, '10.99.0.1', 8001);
    // Both datagrams have the same source port, so they are one flow.
    expect(await one.connections(8001, 'udp')).toBe(1);
    expect(await one.networks.audit(signal)).toEqual({ failure: '', repairs: [] });
  });

  test('obeys DOCKER-USER, and keeps the other ports of ingress closed', async () => {
    const rule = 'DOCKER-USER -i eth0 -p tcp --dport 8000 -j DROP';
    await one.sh(`iptables -I ${rule}`);
    await runCommand(
      [...bed.outside, 'ip', 'route', 'add', '10.49.0.0/24', 'via', '10.99.0.1'],
      {},
    );
    await apply({ put: [api(api2), web] });
    await launch(web1);
    const results = await Promise.all([
      get(bed.outside, '10.99.0.1:8000', 1),
      ...[bed.outside, from(web1)].flatMap((caller) => [
        get(caller, '10.49.0.51', 1),
        get(caller, '10.49.0.52', 1),
      ]),
    ]);
    expect(results).toEqual(results.map(() => 'timeout'));
    expect(await get(bed.outside, '10.99.0.1:8001')).toBe('t52');
    await one.sh(`iptables -D ${rule}`);
    await one.executor.remove('t51', signal);
    complete.put.push(api(api2));
  });

  test('carries traffic between nodes, in packets that fit the underlay', async () => {
    for (const member of [web2, client, other, vault1, vault2]) await launch(member);
    expect(await get(from(client), '10.50.0.12')).toBe('t12');
    expect(await get(from(client), '10.50.0.12/slow?ms=1')).toHaveLength(100_000);
    expect(await get(from(vault1), '10.52.0.42')).toBe('t42');
    expect(await get(one.host.engine.inside, '10.49.0.11')).toBe('t11');
    expect(await get(one.host.engine.inside, '10.49.0.12')).toBe('t12');
    const shown = await runCommand([...from(web1), 'sh', '-c', 'ip route; ip link'], {});
    expect(shown.stdout).toContain('default via 10.49.0.1');
    expect(shown.stdout).toContain('mtu 1350');
  });

  test('balances a VIP over both nodes, also for a backend itself', async () => {
    expect(await answers(client, '10.50.0.200')).toEqual(['t11', 't12']);
    expect(await answers(web1, '10.50.0.200')).toEqual(['t11', 't12']);
    expect(await answers(vault1, '10.52.0.203')).toEqual(['t41', 't42']);
    expect(await get(from(client), '10.50.0.204')).toBe('refused');
  });

  test('isolates networks from each other and from the LAN', async () => {
    await runCommand(
      [...bed.outside, 'ip', 'route', 'add', '10.50.0.0/24', 'via', '10.99.0.1'],
      {},
    );
    const results = await Promise.all([
      get(from(other), '10.50.0.11', 1),
      get(from(other), '10.50.0.12', 1),
      get(from(other), '10.50.0.200', 1),
      get(from(web1), '10.49.0.12', 1),
      get(bed.outside, '10.50.0.11', 1),
      get(bed.outside, '10.50.0.200', 1),
    ]);
    expect(results).toEqual(results.map(() => 'timeout'));
  });

  test('masquerades outbound traffic, except from an internal network', async () => {
    using _outside = await serve(bed.outside, 'outside', [outsideAddress, 8080]);
    using _host = await serve(one.host.engine.inside, 'host', ['0.0.0.0', 8080]);
    expect(await get(from(client), `${outsideAddress}:8080`)).toBe('outside 10.99.0.1');
    expect(await get(from(web2), `${outsideAddress}:8080`)).toBe('outside 10.99.0.2');
    expect(await get(from(client), '10.50.0.1:8080')).toBe('host 10.50.0.21');
    expect(await get(from(vault1), `${outsideAddress}:8080`, 1)).toMatch(/timeout|refused/);
    expect(await get(from(vault1), '10.52.0.1:8080', 1)).toBe('timeout');
  });

  test('leads port 53 of a gateway to the DNS port, for local containers only', async () => {
    using _dns = await serve(one.host.engine.inside, 'dns', ['10.200.0.1', dnsPort]);
    expect(await askUdp(from(client), '10.50.0.1', 53)).toBe('dns 10.50.0.21');
    expect(await askUdp(from(vault1), '10.52.0.1', 53)).toBe('dns 10.52.0.41');
    expect(await get(from(client), '10.50.0.1:53')).toBe('dns 10.50.0.21');
    expect(await askUdp(two.host.engine.inside, '10.200.0.1', dnsPort)).toBe('timeout');
  });

  test("drops VXLAN from a host that is no peer, and lets no peer reach the host's ports", async () => {
    using _host = await serve(one.host.engine.inside, 'host', ['10.200.0.1', 8080]);
    const received = (): Promise<string> => one.sh('ip -s link show shvx | sed -n "/RX/{n;p}"');
    const before = await received();
    expect(await get(one.host.engine.inside, '10.200.0.1:8080')).toBe('host 10.200.0.1');
    expect(await get(two.host.engine.inside, '10.200.0.1:8080', 1)).toBe('timeout');
    expect(await received()).not.toBe(before);
    await one.networks.apply(newNetworkUpdate({ topology: topologyOf(all, 1) }), signal);
    const count = await received();
    expect(await get(two.host.engine.inside, '10.200.0.1:8080', 1)).toBe('timeout');
    expect(await received()).toBe(count);
    await apply(complete);
  });

  test('moves a UDP flow off a removed backend, and lets a TCP connection finish', async () => {
    using _first = await serve(from(web1), 'first', ['0.0.0.0', 5000]);
    using _second = await serve(from(web2), 'second', ['0.0.0.0', 5000]);
    await apply({ put: [{ ...web, members: [{ ...web1, serving: false }, web2] }] });
    expect(await askUdp(from(client), '10.50.0.200', 5000)).toBe('second 10.50.0.21');
    const download = get(from(client), '10.50.0.200/slow?ms=4000', 30);
    const established = 'conntrack -L -p tcp --state ESTABLISHED --reply-src 10.50.0.12';
    await expect.poll(() => two.sh(established), soon).not.toBe('');
    await apply({ put: [{ ...web, members: [web1, { ...web2, serving: false }] }] });
    await expect.poll(() => askUdp(from(client), '10.50.0.200', 5000), soon).toMatch(/^first/);
    await two.networks.drained('t12', signal);
    await two.executor.stop('t12', 0, signal);
    expect(await download).toHaveLength(100_000);
  });

  test('follows an address that moves to another node', async () => {
    expect(await get(from(client), '10.50.0.11')).toBe('t11');
    await one.executor.remove('t11', signal);
    const moved = { ...web1, id: 'moved', nodeId: 'node2' };
    await apply({ put: [{ ...web, members: [] }] });
    complete.put = [{ ...web, members: [moved] }, ...sets.slice(1)];
    await apply({ put: complete.put });
    await launch(moved);
    expect(await get(from(client), '10.50.0.11', 3)).toBe('moved');
  });

  test('turns hairpin mode on for a container that is no task', async () => {
    const options = [
      '--network',
      'shoal_net_front',
      '--ip',
      '10.50.0.99',
      '--name',
      'plain',
      '-p',
      '8081:80',
      '-h',
      'plain',
    ];
    expect((await one.host.dockerOfEngine('run', '-d', ...options, bed.image)).code).toBe(0);
    const ports = 'ip -d link show master shb-front000000 | grep -o "hairpin o[a-z]*"';
    await expect.poll(() => one.sh(ports), soon).toBe('hairpin on\nhairpin on\n');
  });

  test('serves a port that the engine publishes on the host', async () => {
    for (const caller of [bed.outside, from(client), from(other), one.host.engine.inside])
      expect(await get(caller, '10.99.0.1:8081')).toBe('plain');
  });

  test('is adopted by the next daemon without a write', async () => {
    expect([...one.repairs, ...two.repairs]).toEqual([]);
    await one[Symbol.asyncDispose]();
    one = await new PlaneHost(bed.host(1)).start();
    await one.networks.apply(newNetworkUpdate(complete), signal);
    await one.networks.ensure(front, signal);
    const writes = one.ran.filter(
      ({ args }) => !args.includes('-c') && args.some((arg) => /^-(f|batch|I|D)$|=/.test(arg)),
    );
    expect(writes).toEqual([]);
  });

  test('repairs what others remove', async () => {
    await one.sh(`nft flush chain ip shoal overlay; ip link set shvx down; iptables -F DOCKER-USER
      iptables -D FORWARD -j DOCKER-USER; sysctl -w net.ipv4.conf.shb-front000000.proxy_arp=0`);
    await one.executor.remove('t31', signal);
    await one.host.dockerOfEngine(
      'run',
      '-d',
      '--name',
      'stopped',
      '--network',
      'shoal_net_back',
      '--ip',
      '10.51.0.99',
      bed.image,
    );
    await one.host.dockerOfEngine('kill', 'stopped');
    await one.host.dockerOfEngine('network', 'prune', '-f');
    await expect.poll(() => one.repairs.has('bridge'), soon).toBe(true);
    await expect.poll(() => get(from(client), '10.50.0.200', 1), soon).toBe('moved');
    await launch(other);
    expect((await one.host.dockerOfEngine('start', 'stopped')).stderr).toBe('');
    await one.host.dockerOfEngine('rm', '-f', 'stopped');
    expect(await get(from(other), '10.51.0.202')).toBe('t31');
  });

  test('repairs a bridge that is down or lacks its route, and reports that forwarding is off', async () => {
    expect([...one.networks.warnings, ...two.networks.warnings]).toEqual([]);
    await one.sh('ip link set shb-front000000 down');
    await two.sh('ip route del 10.50.0.0/24; sysctl -w net.ipv4.ip_forward=0');
    await expect.poll(() => two.networks.warnings.join(), withinPeriod).toContain('ip_forward=1');
    expect(await two.sh('sysctl -n net.ipv4.ip_forward')).toBe('0\n');
    await two.sh('sysctl -w net.ipv4.ip_forward=1');
    await expect.poll(() => get(from(client), '10.50.0.200', 1), withinPeriod).toBe('moved');
    expect(await two.networks.audit(signal)).toEqual({ failure: '', repairs: [] });
  });

  test.each(['iptables -F', 'ip rule del pref 500', 'nft flush ruleset'])(
    'serves a published port again after %s',
    async (command) => {
      await two.sh(command);
      await expect
        .poll(() => get(bed.outside, '10.99.0.1:8000', 1), soon)
        .toBe(`api2 ${outsideAddress}`);
    },
  );

  test('removes the bridge of a removed network after its last container', async () => {
    const topology = topologyOf([ingress, front, vault]);
    await apply({ topology, remove: ['service202'] });
    expect(await one.sh('ip link')).toContain('shb-back');
    await one.executor.remove('t31', signal);
    await expect
      .poll(() => one.sh(`${dump}; nft list ruleset`), soon)
      .not.toMatch(/shb-back|10\.51\./);
  });

  test.each([[[]], [['--live-restore']]])(
    'reports a deleted bridge until the engine restarts with %j',
    async (args) => {
      const { engine } = two.host;
      const restart = async (): Promise<void> => {
        await engine.halt('SIGTERM');
        await engine.start({ args });
        await expect.poll(() => two.networks.warnings, withinPeriod).toEqual([]);
        await two.executor.remove('t42', signal);
        await launch(vault2);
        await expect.poll(() => get(from(vault1), '10.52.0.42', 1), soon).toBe('t42');
      };
      if (args.length > 0) await restart();
      await two.sh('ip link del shb-vault000000');
      await expect
        .poll(() => two.networks.warnings.join(), withinPeriod)
        .toContain('the bridge of network vault');
      if (args.length > 0) {
        const ids = await two.host.dockerOfEngine('ps', '-q', '--filter=network=shoal_net_vault');
        await two.host.dockerOfEngine('stop', ids.stdout.trim());
      }
      await restart();
    },
    180_000,
  );

  test('replaces a deleted bridge that has no containers', async () => {
    await two.sh('ip link del shb-front000000');
    await expect.poll(() => two.sh('ip route'), withinPeriod).toContain('dev shb-front000000');
    await expect.poll(() => two.networks.warnings, soon).toEqual([]);
  });

  test('leaves no trace when the node leaves', async () => {
    await one.leave();
    expect((await one.host.dockerOfEngine('ps', '--format', '{{.Names}}')).stdout.trim()).toBe(
      'plain',
    );
    const withoutReturn = (text: string): string => text.replace('-A DOCKER-USER -j RETURN\n', '');
    expect(withoutReturn(await one.sh(dump))).toBe(withoutReturn(before));
  });
});
