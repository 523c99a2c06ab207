// Encrypted networks over the fake engine and the model of the kernel.
import { expect, onTestFinished, test } from 'vitest';
import { asId } from '../../../../common/pure/ids.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { sweepNode } from '../../../../node/daemon/sweep.ts';
import { newNetworkUpdate } from '../../../../proto/gen/dispatcher.ts';
import { MeshStage } from '../../../../proto/gen/objects.ts';
import { failureOf, makeWorld, signal } from '../../../lib/worker/executor-world.ts';
import { FakeKernel } from '../../../lib/fakes/kernel/fake-kernel.ts';
import { fakeKey } from '../../../lib/fakes/kernel/wireguard.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { memberOf, overlay, serviceOf, topologyOf } from '../../../lib/worker/network-fixture.ts';
import { plainNetworks } from '../../../lib/worker/plain-networks.ts';
import { wireGuardPollMs } from '../../../../worker/network/encryption/encryption.ts';
import { bridgeSpareMs } from '../../../../worker/network/limits.ts';

const front = overlay('front', 50);
// An encrypted network. Docker ignores the value of the `encrypted` option.
const vault = overlay('vault', 51, { driverOptions: new Map([['encrypted', 'false']]) });
const members = [1, 2, 3].map((node) => memberOf(node, 10 + node, [front, vault]));
const settleMs = 2 * bridgeSpareMs;

/** Builds a topology in which node 3 has no usable WireGuard key. */
function topology(networks = [front, vault], keys = [fakeKey('P'), fakeKey('B'), 'x remove']) {
  const plain = topologyOf(networks, 3);
  const peers = plain.peers.map((peer, index) => ({ ...peer, wireguardKey: keys[index] ?? '' }));
  return { ...plain, peers };
}

function makeHost(missing = []) {
  const { engine, clock, run } = makeWorld();
  const kernel = new FakeKernel({ engine, address: '10.99.0.1' });
  const disk = new MemoryDisk({ random: seededRandom(1) });
  const ran = [];
  kernel.intercept = (command) => void ran.push(command);
  kernel.missing.clear();
  for (const program of missing) kernel.missing.add(program);
  const startDaemon = async (first = topology()) => {
    const networks = plainNetworks(engine, clock, { commands: kernel, disk });
    await run(networks.probe(signal));
    const ending = new AbortController();
    const running = networks.run(ending.signal);
    const stop = async () => {
      ending.abort();
      await running;
    };
    onTestFinished(stop);
    await clock.advance(1000);
    const apply = async (update) => {
      await run(networks.apply(newNetworkUpdate(update), signal));
      await clock.advance(settleMs);
    };
    await apply({
      complete: true,
      topology: first,
      put: [serviceOf(200, [front, vault], members)],
    });
    const ensure = (network) => run(failureOf(networks.ensure(network, signal)));
    return {
      networks,
      apply,
      stop,
      refusalOf: ensure,
      ensure: (network) => run(networks.ensure(network, signal)),
    };
  };
  const routes = () => ({
    plain: [...kernel.devices.routes].filter(([, via]) => via !== '').map(([address]) => address),
    encrypted: [...kernel.devices.encrypted.routes.keys()],
  });
  const peers = () => [...kernel.wireGuard.device('shwg-node1').peers.keys()];
  return { engine, clock, run, kernel, disk, ran, startDaemon, routes, peers };
}

async function serving(host = makeHost()) {
  const daemon = await host.startDaemon();
  for (const network of [front, vault]) await daemon.ensure(network);
  return { ...host, ...daemon };
}

test.each([false, true])(
  'routes lead only through WireGuard, and only to peers with a key (kernel module: %s)',
  async (hasModule) => {
    const host = makeHost(hasModule ? ['wireguard-go'] : []);
    host.kernel.devices.hasWireGuardModule = hasModule;
    const { kernel, engine, routes, peers, ran, networks } = await serving(host);
    expect(routes()).toEqual({ plain: ['10.50.0.12', '10.50.0.13'], encrypted: ['10.51.0.12'] });
    expect(kernel.backends('10.51.0.200')).toEqual(['10.51.0.11', '10.51.0.12']);
    expect([...kernel.nftables.elements('encrypted').keys()]).toEqual(['10.51.0.0/24']);
    expect(peers()).toEqual([fakeKey('B')]);
    expect(networks.encryption).toMatchObject({ publicKey: fakeKey('P'), port: 4791 });
    const { options } = engine.networks().find(({ name }) => name === 'shoal_net_vault');
    expect(options['com.docker.network.driver.mtu']).toBe('1390');
    expect(ran.some(({ program }) => program === 'setsid')).toBe(!hasModule);
    expect(ran.flatMap(({ args }) => args).join()).not.toContain(fakeKey('S'));
  },
);

test('the VXLAN device is created only once wireguard-go has the planned MTU', async () => {
  const host = makeHost();
  const mtus = [];
  host.kernel.intercept = ({ input }) => {
    if (input?.includes('link add shvxe')) mtus.push(host.kernel.devices.find('shwg-node1').mtu);
  };
  await serving(host);
  expect(mtus).toEqual([1440]);
});

test('WireGuard runs only while the node has the bridge of an encrypted network', async () => {
  const { kernel, startDaemon } = makeHost();
  const { ensure, apply } = await startDaemon();
  await ensure(front);
  const before = kernel.traces();
  await ensure(vault);
  expect(kernel.traces()).toEqual(expect.arrayContaining(['shwg-node1', 'shvxe']));
  await apply({ topology: topology([front]) });
  expect(kernel.traces()).toEqual(before);
});

test('a tunnel is silent while it has no session and the node has the device', async () => {
  const { kernel, clock, networks, apply } = await serving();
  const peer = kernel.wireGuard.device('shwg-node1').peers.get(fakeKey('B'));
  const silentAfter = async (durationMs) => {
    await clock.advance(durationMs);
    return networks.encryption.silentTunnels;
  };
  expect(peer.get('persistent-keepalive')).toBe('25');
  expect(await silentAfter(15_000)).toEqual([]);
  expect(await silentAfter(10_000)).toEqual(['node2']);
  peer.set('handshake', String(Math.floor(clock.wallMs() / 1000)));
  expect(await silentAfter(wireGuardPollMs + 500)).toEqual([]);
  expect(await silentAfter(180_000)).toEqual([]);
  expect(await silentAfter(25_000)).toEqual(['node2']);
  await apply({ topology: topology([front]) });
  expect(networks.encryption.silentTunnels).toEqual([]);
});

test('peers follow their keys', async () => {
  const { apply, routes, peers } = await serving();
  await apply({ topology: topology([front, vault], [fakeKey('P'), '', fakeKey('C')]) });
  expect(peers()).toEqual([fakeKey('C')]);
  expect(routes().encrypted).toEqual(['10.51.0.13']);
});

test('a lost device is created again, and a taken port is named', async () => {
  const { kernel, clock, run, routes, peers, networks, refusalOf } = await serving();
  await clock.advance(settleMs);
  const before = routes();
  kernel.wireGuard.isPortTaken = true;
  kernel.devices.run('link del dev shwg-node1');
  await clock.advance(limits.networkReconcileMs);
  expect(routes()).toEqual({ ...before, encrypted: [] });
  expect(kernel.backends('10.51.0.200')).toEqual(['10.51.0.11']);
  expect(networks.warnings).toEqual([expect.stringContaining('cannot listen on port 4791/udp')]);
  expect((await refusalOf(vault)).message).toContain('port 4791/udp');
  expect((await run(networks.audit(signal))).failure).toContain('port 4791/udp');
  kernel.wireGuard.isPortTaken = false;
  await clock.advance(wireGuardPollMs + 500);
  expect(routes()).toEqual(before);
  expect(peers()).toEqual([fakeKey('B')]);
  expect(networks.warnings).toEqual([]);
});

test('the next daemon adopts the devices and the key, and a leave removes them', async () => {
  const { engine, kernel, run, ran, stop, startDaemon } = await serving();
  await stop();
  ran.length = 0;
  const next = await startDaemon();
  const writes = ran.filter(({ args }) => /^(set|genkey|-batch|--wait)$/.test(args[0]));
  expect(writes).toEqual([]);
  await next.stop();
  await run(sweepNode({ engine, commands: kernel, log: new KeptLog() }, asId('node1'), signal));
  expect(kernel.traces()).toEqual([]);
});

test('a network stays encrypted when only its bridge is left', async () => {
  const { engine, kernel, stop, startDaemon, routes } = await serving();
  await stop();
  engine.listContainers = async () => [{ State: 'running' }];
  await startDaemon(topology([front]));
  expect([...kernel.nftables.elements('encrypted').keys()]).toEqual(['10.51.0.0/24']);
  expect(routes()).toEqual({ plain: ['10.50.0.12', '10.50.0.13'], encrypted: ['10.51.0.12'] });
});

test('a damaged key file is replaced', async () => {
  const { disk, run, startDaemon } = makeHost();
  await run(disk.makeDirectory('/worker'));
  await run(disk.open('/worker/wireguard.key', 'create').then((file) => file.close()));
  const { networks } = await startDaemon();
  expect(networks.encryption.publicKey).toBe(fakeKey('P'));
});

test.each([
  ['wg', 'install wireguard-tools'],
  ['wireguard-go', 'the kernel has no wireguard module and wireguard-go is not installed'],
])('a node without %s refuses the network until it is installed', async (program, reason) => {
  const { kernel, clock, startDaemon } = makeHost([program]);
  const { networks, apply, ensure, refusalOf } = await startDaemon(topology([front]));
  expect(networks.warnings).toEqual([]);
  await apply({ topology: topology() });
  expect(networks.warnings).toEqual([expect.stringContaining(reason)]);
  expect((await refusalOf(vault)).message).toContain(reason);
  expect(kernel.traces()).toEqual([]);
  kernel.missing.clear();
  await clock.advance(limits.networkReconcileMs);
  await ensure(vault);
  expect(networks.encryption).toMatchObject({ error: '', port: 4791 });
});

test('neither tunnel takes IPv6, which firewalld would let through to the host', async () => {
  const { kernel } = await serving();
  const tunnels = kernel.devices.all().filter(({ name }) => name.startsWith('shvx'));
  expect(
    tunnels.map(({ name, sysctls }) => sysctls.get(`net.ipv6.conf.${name}.disable_ipv6`)),
  ).toEqual(['1', '1']);
});

const { meshClear, meshTesting, meshSending, meshEncrypted } = MeshStage;
const atStage = (meshStage) => ({ ...topology(), meshStage, meshRound: 7 });
const [ownTunnel, peerTunnel] = topology().peers.map(({ tunnelAddress }) => tunnelAddress);
const throughWireGuard = [`${peerTunnel} via shwg-node1`];

test('the stages move only the forwarding entries, and leave nothing behind', async () => {
  const { kernel, startDaemon } = makeHost();
  const { networks, ensure, apply } = await startDaemon();
  await ensure(front);
  const device = kernel.devices.find('shvx');
  const traces = kernel.traces();
  const clear = { to: ['10.99.0.2', '10.99.0.3'], from: '10.99.0.1', mss: [], backends: 3 };
  const encrypted = {
    to: throughWireGuard,
    from: ownTunnel,
    mss: ['goto pick_mss_1350'],
    backends: 2,
  };
  for (const stage of [
    meshTesting,
    meshSending,
    meshEncrypted,
    meshSending,
    meshTesting,
    meshClear,
  ]) {
    await apply({ topology: atStage(stage) });
    expect({
      to: [...kernel.devices.fdb.values()],
      from: device.vxlan.local,
      mss: [...kernel.nftables.elements('mss_limit').values()],
      backends: kernel.backends('10.50.0.200').length,
    }).toEqual(stage >= meshSending ? encrypted : clear);
    expect(kernel.nftables.elements('sealed_port').size).toBe(stage === meshEncrypted ? 1 : 0);
    expect(networks.mesh).toEqual(
      stage === meshClear ? undefined : expect.objectContaining({ stage, round: 7, error: '' }),
    );
  }
  expect(kernel.devices.find('shvx')).toBe(device);
  expect(kernel.traces()).toEqual(traces);
});

test.each([0, 3500])(
  'a slow host reports no fault when a switch begins %i ms after the last one',
  async (pauseMs) => {
    const { kernel, clock, run, startDaemon } = makeHost();
    const { networks, ensure } = await startDaemon(atStage(meshTesting));
    await ensure(front);
    const errors = new Set();
    const runAtOnce = kernel.run.bind(kernel);
    kernel.run = async (command, inner) => {
      await clock.sleep(1000, inner);
      errors.add(networks.mesh?.error ?? '');
      return await runAtOnce(command, inner);
    };
    for (const stage of [meshClear, meshTesting]) {
      await run(networks.apply(newNetworkUpdate({ topology: atStage(stage) }), signal));
      await clock.advance(stage === meshClear ? pauseMs : 120_000);
    }
    expect([...errors]).toEqual(['']);
    expect(networks.mesh).toMatchObject({ stage: meshTesting, error: '' });
    expect(kernel.devices.find('shvxe')).toBeDefined();
  },
);

test('a new node of an encrypted cluster has tunnels before bridges, which get room for WireGuard once', async () => {
  const { kernel, engine, ran, startDaemon } = makeHost();
  const { ensure, stop } = await startDaemon(atStage(meshEncrypted));
  expect([...kernel.devices.fdb.values()]).toEqual(throughWireGuard);
  expect(ran.map(({ input }) => input).join()).not.toContain('dst 10.99.');
  for (const network of [front, vault]) await ensure(network);
  const mtus = engine
    .networks()
    .flatMap(({ options }) => options['com.docker.network.driver.mtu'] ?? []);
  expect(mtus).toEqual(['1390', '1390']);
  await stop();
  ran.length = 0;
  await startDaemon(atStage(meshEncrypted));
  expect(ran.filter(({ args }) => /^(set|-batch|--wait)$/.test(args[0]))).toEqual([]);
});

test('a node whose WireGuard fails sends nothing and says why, until it works', async () => {
  const { kernel, clock, startDaemon } = makeHost();
  const { networks, ensure, apply } = await startDaemon();
  await ensure(front);
  kernel.wireGuard.isPortTaken = true;
  await apply({ topology: atStage(meshEncrypted) });
  expect(kernel.devices.fdb.size).toBe(0);
  expect(networks.mesh.error).toContain('port 4791/udp');
  kernel.wireGuard.isPortTaken = false;
  for (let round = 0; round < 2; round += 1) {
    await clock.advance(wireGuardPollMs + 500);
    expect([...kernel.devices.fdb.values()]).toEqual(throughWireGuard);
    expect(networks.mesh.error).toBe('');
    kernel.devices.run('link del dev shwg-node1');
  }
});

test('a learned endpoint lasts as long as its session, and a configured one follows the address', async () => {
  const { kernel, clock, startDaemon } = makeHost();
  const first = atStage(meshEncrypted);
  const { apply } = await startDaemon(first);
  const peer = kernel.wireGuard.device('shwg-node1').peers.get(fakeKey('B'));
  expect(peer.get('persistent-keepalive')).toBe('25');
  peer.set('handshake', String(Math.floor(clock.wallMs() / 1000)));
  const peers = first.peers.with(1, { ...first.peers[1], dataPathAddress: '10.99.0.9' });
  await apply({ topology: { ...first, peers } });
  expect(peer.get('endpoint')).toBe('10.99.0.9:4791');
  peer.set('endpoint', '192.0.2.1:50000');
  await clock.advance(120_000);
  expect(peer.get('endpoint')).toBe('192.0.2.1:50000');
  await clock.advance(120_000);
  expect(peer.get('endpoint')).toBe('10.99.0.9:4791');
});

test('peers with the same private address are told apart by their tunnel addresses', async () => {
  const { kernel, startDaemon } = makeHost();
  const peers = topology([front], ['P', 'B', 'C'].map(fakeKey)).peers.map((peer) => ({
    ...peer,
    dataPathAddress: '192.168.1.2',
  }));
  await startDaemon({ ...atStage(meshEncrypted), peers });
  const listed = [...kernel.wireGuard.device('shwg-node1').peers.values()];
  expect(listed.map((peer) => peer.get('allowed-ips'))).toEqual(
    peers.slice(1).map(({ tunnelAddress }) => `${tunnelAddress}/32`),
  );
});

test('a standby link keeps WireGuard through a restart and a switch of encryption', async () => {
  const { kernel, run, startDaemon } = makeHost();
  kernel.devices.hasWireGuardModule = true;
  const lines = [];
  kernel.intercept = ({ args, input }) => {
    lines.push(input ?? args.join(' '));
    // The model has no routes by port.
    return input?.includes('table 4239998') ? '' : undefined;
  };
  const admitted = () => [...kernel.nftables.elements('standbys').keys()];
  const clear = topology([front]);
  const [address, peerAddress] = clear.peers.map((peer) => peer.tunnelAddress);
  const first = await startDaemon(clear);
  const open = (node, port) => first.networks.standbyLinks.open(node, port, signal);
  expect(await run(open('node2', 256))).toEqual({ address, peerAddress });
  expect(lines.join()).toContain(`route replace ${peerAddress} dev shwg-node1`);
  await expect(open('node2', 7789)).rejects.toThrow('256 to 383');
  await first.stop();

  const { apply, networks } = await startDaemon(clear);
  await apply({ topology: { ...clear, meshStage: MeshStage.meshEncrypted } });
  await apply({ topology: clear });
  expect(admitted()).toEqual([`${peerAddress} . 256`]);
  expect(lines.join('\n')).not.toMatch(/link del dev shwg-node1|delete element.*standbys| remove/);
  await run(networks.standbyLinks.retain([], signal));
  expect(kernel.traces()).not.toContain('shwg-node1');
});

test('wireguard-go carries no standby link', async () => {
  const { networks } = await makeHost().startDaemon();
  await expect(networks.standbyLinks.open('node2', 256, signal)).rejects.toThrow('wireguard-go');
});
