// The node's data plane over the fake engine and the model of the kernel.
import { describe, expect, it, vi } from 'vitest';
import type { Command } from '../../../../common/ports/commands.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { sweepNode } from '../../../../node/daemon/sweep.ts';
import { newNetworkUpdate, newNodeNetwork, newPeer } from '../../../../proto/gen/dispatcher.ts';
import type { NodeNetwork } from '../../../../proto/gen/dispatcher.ts';
import { newDnsConfig } from '../../../../proto/gen/specs.ts';
import { portKey } from '../../../../worker/dataplane/kernel/nft-table.ts';
import { failureOf, signal } from '../../../lib/worker/executor-world.ts';
import { webImage } from '../../../lib/fakes/engine/web-image.ts';
import { FakeKernel } from '../../../lib/fakes/kernel/fake-kernel.ts';
import { Refusal } from '../../../lib/fakes/kernel/nftables.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import {
  memberOf,
  overlay,
  publishing,
  serviceOf,
  topologyOf,
} from '../../../lib/worker/network-fixture.ts';
import { plainNetworks } from '../../../lib/worker/plain-networks.ts';
import { networkRulesCheckMs } from '../../../../worker/network/limits.ts';
import {
  ingress,
  front,
  back,
  local,
  remote,
  web,
  state,
  settleMs,
  makeHost,
  serving,
} from '../../../lib/worker/network-host.ts';

function refuse(program: Command['program']) {
  return (command: Command): undefined => {
    if (command.program === program) throw new Refusal('No buffer space available');
  };
}

describe('the audit for shoal doctor', () => {
  it('names what differs from the desired state, and repairs nothing', async () => {
    const { kernel, networks, run, writes, stop } = await serving();
    await stop();
    expect(await run(networks.audit(signal))).toEqual({ failure: '', repairs: [] });
    kernel.devices.routes.set('10.50.0.99', '10.200.0.2');
    const { repairs } = await run(networks.audit(signal));
    expect(repairs).toEqual(['ip route del 10.50.0.99 dev shvx']);
    kernel.reboot();
    expect((await run(networks.audit(signal))).repairs[0]).toContain('ip link add shvx');
    expect([writes(), kernel.traces()]).toEqual([[], []]);
  });
});

describe('kernel state', () => {
  it('is read once for the callers that wait together', async () => {
    const { networks, run, ran, stop } = await serving();
    await stop();
    await run(Promise.all([1, 2, 3].map(() => networks.apply(newNetworkUpdate(state), signal))));
    expect(ran.filter(({ args }) => args.includes('fdb'))).toHaveLength(1);
  });

  it('keeps a new bridge while a slow host sets it up', async () => {
    const { kernel, networks, clock, bridges } = await serving();
    const run = kernel.run.bind(kernel);
    vi.spyOn(kernel, 'run').mockImplementation((command, inner) =>
      clock.sleep(1000, inner).then(() => run(command, inner)),
    );
    const ready = networks.ensure(overlay('trial', 60), signal).then(bridges);
    await clock.advance(settleMs);
    networks.forget();
    await clock.advance(30_000);
    expect(await ready).toContain('shoal_net_trial');
  });

  it('covers only the networks that have a bridge here', async () => {
    const { kernel, apply, writes } = await serving();
    await apply({ put: [serviceOf(201, [back], [memberOf(2, 21, [back])])] });
    expect(writes()).toEqual([]);
    expect(Object.fromEntries(kernel.devices.routes)).toEqual({
      '10.200.0.2': '',
      '10.49.0.12': '10.200.0.2',
      '10.50.0.12': '10.200.0.2',
      '10.50.0.200': '',
    });
    expect(kernel.backends('10.50.0.200')).toEqual(['10.50.0.11', '10.50.0.12']);
    expect(kernel.devices.find('shvx')).toMatchObject({
      mac: '02:53:0a:c8:00:01',
      mtu: 8950,
      vxlan: { port: 4790, local: '10.99.0.1' },
    });
  });

  it('is not created when the engine has its bridges in another namespace', async () => {
    const { kernel, startDaemon } = makeHost(() => new FakeKernel());
    const { apply, launch } = await startDaemon();
    await apply(state);
    await launch(local, [ingress, front]);
    expect(kernel.traces()).toEqual([]);
  });

  it('has no VXLAN device until the topology lists the node', async () => {
    const { kernel, startDaemon } = makeHost();
    const { apply, launch } = await startDaemon();
    await launch(memberOf(1, 11, [ingress]), [ingress]);
    expect(kernel.traces()).not.toContain('shvx');
    expect([...kernel.nftables.elements('nets').keys()]).toEqual(['10.49.0.0/24']);
    await apply(state);
    expect(kernel.devices.routes.get('10.49.0.12')).toBe('10.200.0.2');
  });

  it('changes by one script each of ip and nft, however many services there are', async () => {
    const { apply, ran, writes } = await serving();
    const others = Array.from({ length: 50 }, (_, index) =>
      serviceOf(100 + index, [front], [memberOf(2, 30 + index, [front])]),
    );
    await apply({ put: others });
    writes();
    await apply({
      put: [{ ...web, members: [{ ...local, serving: false }, remote, memberOf(2, 13, [front])] }],
    });
    expect(ran.map(({ program }) => program).slice(0, 2)).toEqual(['ip', 'nft']);
    expect(writes()).toEqual([
      'route replace 10.50.0.13 via 10.200.0.2 dev shvx onlink',
      'delete element ip shoal backends { 10.50.0.200 . 65536, 10.50.0.200 . 65537 }',
      'add element ip shoal backends { 10.50.0.200 . 65536 : 10.50.0.12, 10.50.0.200 . 65537 : 10.50.0.13 }',
    ]);
  });

  it('keeps an address that passes from one service to another', async () => {
    const { kernel, apply } = await serving();
    await apply({ put: [serviceOf(201, [front], [remote])] });
    await apply({ remove: [web.serviceId] });
    expect(kernel.devices.routes.get('10.50.0.12')).toBe('10.200.0.2');
    expect(kernel.backends('10.50.0.201')).toEqual(['10.50.0.12']);
  });

  it('leaves out malformed addresses, and the ingress of a peer that cannot route it', async () => {
    const { kernel, apply, writes } = await serving();
    const addresses = [
      '10.50.0.7; flush ruleset',
      '10.50.0.8\n',
      '192.168.1.1/24',
      '10.50.0.1/24',
    ].map((address) => ({ networkId: front.id, address }));
    const peers = state.topology.peers.map((peer) => ({ ...peer, localIngressOnly: true }));
    const broken = newPeer({
      nodeId: 'node3',
      dataPathAddress: '10.99.0.3',
      tunnelAddress: '10.200.0.3 dev eth0',
    });
    await apply({
      topology: { ...state.topology, peers: [...peers, broken] },
      put: [serviceOf(999, [front], [{ ...remote, addresses }])],
    });
    expect(writes()).toEqual(['route del 10.49.0.12 dev shvx']);
    expect(kernel.devices.routes.has('10.50.0.12')).toBe(true);
  });

  it('is adopted by the next daemon, also before its first update', async () => {
    const { startDaemon, stop, writes, clock, repairs } = await serving();
    await stop();
    const next = await startDaemon();
    await next.apply(state);
    await clock.advance(2 * limits.networkReconcileMs);
    expect(writes()).toEqual([]);
    expect([...repairs]).toEqual([]);
  });

  it.each([
    ['in the same table', false],
    ['in a new table if the kernel refuses that', true],
  ])('of another release gets the new rules %s', async (_, isRefused) => {
    const { kernel, startDaemon, stop } = await serving();
    await stop();
    const current = structuredClone(kernel.nftables.table);
    kernel.nftables.transact('add chain ip shoal old\nadd rule ip shoal overlay jump old');
    let isReplaced = false;
    kernel.intercept = ({ args, input = '' }) => {
      if (isRefused && input.includes('flush table')) throw new Refusal('Operation not supported');
      isReplaced ||= !args.includes('-c') && input.includes('delete table');
    };
    await (await startDaemon()).apply(state);
    expect(kernel.nftables.table).toEqual(current);
    expect(isReplaced).toBe(isRefused);
  });

  it('is repaired within a period, and the rule stays last', async () => {
    const { kernel, clock, repairs } = await serving();
    kernel.reboot();
    kernel.userRules.unshift('-m mark --mark 0x1000/0x1000 -j ACCEPT', '-s 10.1.0.0/16 -j DROP');
    await clock.advance(limits.networkReconcileMs);
    expect(kernel.backends('10.50.0.200')).toHaveLength(2);
    expect(kernel.devices.routes.size).toBe(4);
    expect(kernel.userRules).toEqual([
      '-s 10.1.0.0/16 -j DROP',
      '-m mark --mark 0x1000/0x1000 -j ACCEPT',
      '-j RETURN',
    ]);
    expect(repairs).toEqual(new Set(['link', 'sysctl', 'route', 'nft', 'iptables']));
  });

  it('is repaired by an update that finds it changed', async () => {
    const { kernel, apply } = await serving();
    kernel.nftables.table = undefined;
    await apply({ put: [{ ...web, members: [local] }] });
    expect(kernel.backends('10.50.0.200')).toEqual(['10.50.0.11']);
  });

  it('of another daemon in the namespace is neither taken nor removed', async () => {
    const { kernel, engine, startDaemon, run, bridges } = await serving();
    const second = await startDaemon('node9');
    const foreign = overlay('foreign', 60);
    await second.apply({ complete: true, topology: topologyOf([foreign]) });
    expect((await run(failureOf(second.networks.ensure(foreign, signal)))).message).toContain(
      'containers of another Shoal node run on bridge shb-',
    );
    await second.stop();
    await run(sweepNode({ engine, commands: kernel, log: new KeptLog() }, asId('node9'), signal));
    expect(kernel.backends('10.50.0.200')).toHaveLength(2);
    expect(kernel.traces()).toHaveLength(5);
    expect(bridges()).toEqual(['shoal_ingress', 'shoal_net_front']);
  });
});

describe('published ports', () => {
  const site = publishing(serviceOf(200, [], [remote, memberOf(2, 13, [ingress])]), 8000, 80);
  const both = ['10.49.0.12 . 80', '10.49.0.13 . 80'];
  const bound = new Set([portKey('tcp', 8000), portKey('udp', 8000)]);

  async function withoutTask() {
    const host = makeHost();
    const daemon = await host.startDaemon();
    await daemon.apply({ ...state, put: [] });
    await host.clock.advance(1000);
    await daemon.apply({ put: [site] });
    await host.run(daemon.networks.setBoundPorts(bound, signal));
    await host.clock.advance(1000);
    return { ...host, ...daemon };
  }

  it('are translated on a node without a task, if the proxy has bound them', async () => {
    const { kernel, networks, run } = await withoutTask();
    expect(kernel.portBackends('udp', 8000)).toEqual(both);
    await run(networks.setBoundPorts(new Set([portKey('tcp', 8000)]), signal));
    expect(kernel.portBackends('udp', 8000)).toBeUndefined();
    expect(kernel.portBackends('tcp', 8000)).toEqual(both);
  });

  it.each(['request', 'response'])('work soon after the engine lost a %s', async (lost) => {
    const { engine, kernel, clock, run, startDaemon } = makeHost();
    const { apply, networks } = await startDaemon();
    const create = engine.createNetwork.bind(engine);
    vi.spyOn(engine, 'createNetwork').mockImplementationOnce(async (body, inner) => {
      if (lost === 'response') await create(body, inner);
      throw new ShoalError('engineUnavailable', 'the connection to the engine broke');
    });
    await apply({ ...state, put: [site] });
    await run(networks.setBoundPorts(bound, signal));
    await clock.advance(settleMs);
    expect(kernel.portBackends('tcp', 8000)).toEqual(both);
  });

  it('get no bridge that would shadow a network of the host', async () => {
    const { engine, kernel, clock, run, bridges } = makeHost();
    const guard = {
      refusal: ({ guarded }: NodeNetwork) => (guarded ? 'overlaps' : undefined),
      warnings: [],
    };
    const networks = plainNetworks(engine, clock, { commands: kernel, guard });
    await networks.probe(signal);
    await run(networks.apply(newNetworkUpdate(state), signal));
    const ending = new AbortController();
    const running = networks.run(ending.signal);
    await clock.advance(1000);
    ending.abort();
    await running;
    expect(bridges()).toEqual([]);
  });

  it('leave out the tasks of a peer with a local ingress bridge', async () => {
    const { kernel, apply, networks } = await withoutTask();
    const peers = state.topology.peers.map((peer) => ({ ...peer, localIngressOnly: true }));
    await apply({ topology: { ...state.topology, peers } });
    expect(kernel.portBackends('tcp', 8000)).toEqual([]);
    expect(networks.hasRoute('10.49.0.12')).toBe(false);
  });

  it('stay with the next daemon and follow their tasks before any proxy answers', async () => {
    const { kernel, stop, startDaemon, writes, clock } = await withoutTask();
    await stop();
    writes();
    const { apply } = await startDaemon();
    await apply({ ...state, put: [site] });
    await clock.advance(limits.networkReconcileMs);
    expect(writes()).toEqual([]);
    await apply({ put: [{ ...site, endpoints: site.endpoints.slice(1) }] });
    expect(kernel.portBackends('tcp', 8000)).toEqual(both.slice(1));
  });

  it.each([
    ['table', (kernel: FakeKernel) => void (kernel.nftables.table = undefined)],
    ['iptables rule', (kernel: FakeKernel) => void kernel.userRules.shift()],
    ['routing rules', (kernel: FakeKernel) => kernel.devices.rules.clear()],
  ])('get their lost %s back at the next check', async (_, remove) => {
    const { kernel, clock } = await withoutTask();
    const traces = kernel.traces();
    remove(kernel);
    await clock.advance(networkRulesCheckMs);
    expect(kernel.traces()).toEqual(traces);
    expect(kernel.portBackends('tcp', 8000)).toEqual(both);
  });

  it("replace an earlier release's routing rules, which have no protocol", async () => {
    const { kernel, clock } = await withoutTask();
    const { rules } = kernel.devices;
    const current = [...rules];
    for (const [table, [rule = '']] of current)
      rules.set(table, [rule.replace('kernel', 'unspec')]);
    await clock.advance(networkRulesCheckMs);
    expect([...rules]).toEqual(current);
    expect(current[0]?.[1]).toEqual(['0x2002/0x2fff kernel']);
  });

  it('lose the flows that lead to a removed task, and no others', async () => {
    const { kernel, apply, clock } = await withoutTask();
    const flow = (head: string, to: string, backend: string, port: number) =>
      `${head} src=192.0.2.9 dst=${to} sport=9 dport=8000 [UNREPLIED] src=${backend} dst=192.0.2.9 sport=${port} dport=9 mark=0 use=1`;
    const listing = (head: string) =>
      [
        flow(head, '10.99.0.1', '10.49.0.12', 80),
        flow(head, '10.99.0.1', '10.49.0.13', 80),
        flow(head, '127.0.0.1', '127.0.0.1', 8000),
        flow(head, '192.0.2.1', '192.0.2.1', 8000),
      ].join('\n');
    const deleted: string[] = [];
    kernel.intercept = ({ program, args }) => {
      if (program !== 'conntrack') return undefined;
      if (args[0] === '-D') deleted.push(args.slice(2).join(' '));
      return listing(args.includes('udp') ? 'udp      17 29' : 'tcp      6 119 SYN_SENT');
    };
    await apply({ put: [{ ...site, endpoints: site.endpoints.slice(1) }] });
    await clock.advance(1);
    const filter =
      '--orig-dst 10.99.0.1 --orig-port-dst 8000 --reply-src 10.49.0.12 --reply-port-src 80';
    expect(deleted).toEqual([`udp ${filter}`, `tcp --state SYN_SENT ${filter}`]);
  });

  it('announce the routes that the next daemon adopts after a failed first update', async () => {
    const { kernel, stop, startDaemon, clock, seenRoutes } = await withoutTask();
    await stop();
    const { apply, networks } = await startDaemon();
    kernel.intercept = refuse('nft');
    await apply({ ...state, put: [site] });
    expect(networks.hasRoute('10.49.0.12')).toBe(false);
    seenRoutes.length = 0;
    kernel.intercept = () => undefined;
    await clock.advance(settleMs);
    expect(seenRoutes).toEqual([true]);
  });

  it('lose the UDP flows to a removed task although conntrack fails at first', async () => {
    const { kernel, apply, clock } = await withoutTask();
    kernel.intercept = refuse('conntrack');
    await apply({ put: [{ ...site, endpoints: site.endpoints.slice(1) }] });
    await clock.advance(1);
    const deleted: (readonly string[])[] = [];
    kernel.intercept = ({ program, args }) => {
      if (program !== 'conntrack' || !args.includes('udp')) return undefined;
      if (args[0] === '-D') deleted.push(args);
      return 'udp      17 29 src=192.0.2.9 dst=10.99.0.1 sport=9 dport=8000 src=10.49.0.12 dst=192.0.2.9 sport=80 dport=9';
    };
    await clock.advance(3 * networkRulesCheckMs);
    expect(deleted).toEqual([expect.arrayContaining(['--reply-src', '10.49.0.12'])]);
  });

  it.each(['has just restarted', 'has failed to write the kernel'])(
    'let a task finish its connections when the daemon %s',
    async (what) => {
      const host = await serving();
      const { kernel, clock, run } = host;
      const isRestart = what === 'has just restarted';
      if (isRestart) await host.stop();
      const { networks, apply } = isRestart ? await host.startDaemon() : host;
      let flows =
        'tcp      6 431999 ESTABLISHED src=192.0.2.9 dst=10.49.0.11 sport=9 dport=80 src=10.49.0.11 dst=192.0.2.9 sport=80 dport=9';
      kernel.intercept = (command) => {
        if (command.program === 'conntrack') return flows;
        return isRestart ? undefined : refuse('nft')(command);
      };
      if (!isRestart) await failureOf(apply(state));
      let isDrained = false;
      const drained = networks.drained(local.id, signal).then(() => (isDrained = true));
      if (isRestart) await apply(state);
      await clock.advance(4 * limits.connectionPollMs);
      expect(isDrained).toBe(false);
      flows = '';
      expect(await run(drained)).toBe(true);
    },
  );

  it('lose the UDP flows that an ended task began, although conntrack fails at first', async () => {
    const { kernel, apply, clock } = await serving();
    kernel.intercept = refuse('conntrack');
    await apply({ put: [{ ...web, members: [remote] }] });
    await clock.advance(1);
    const flow = (source: string) =>
      `udp      17 29 src=${source} dst=192.0.2.9 sport=8000 dport=9 src=192.0.2.9 dst=10.99.0.1 sport=9 dport=8000 mark=0`;
    const deleted: string[] = [];
    kernel.intercept = ({ program, args }) => {
      if (program !== 'conntrack') return undefined;
      if (args[0] === '-D') deleted.push(args.join(' '));
      return args.includes('--src-nat') ? `${flow('10.49.0.11')}\n${flow('10.49.0.77')}` : '';
    };
    await clock.advance(3 * networkRulesCheckMs);
    expect(deleted).toEqual(['-D -p udp --orig-src 10.49.0.11']);
  });

  it('do not leave the connections of an ended task to the next one with its address', async () => {
    const { kernel, apply, clock } = await serving();
    const deleted: (readonly string[])[] = [];
    kernel.intercept = ({ program, args }) => {
      if (program !== 'conntrack' || !args.includes('ESTABLISHED')) return undefined;
      if (args[0] === '-D') deleted.push(args);
      return 'tcp      6 431999 ESTABLISHED src=192.0.2.9 dst=10.49.0.11 sport=9 dport=80 zone-orig=8194 src=10.49.0.11 dst=192.0.2.9 sport=80 dport=9';
    };
    await apply({ put: [{ ...web, members: [remote] }] });
    await clock.advance(1);
    expect(deleted).toEqual([expect.arrayContaining(['--reply-src', '10.49.0.11'])]);
  });
});

describe('bridges', () => {
  it.each([true, false])('show whether containers outlive their engine (%s)', async (survive) => {
    const { engine, networks, run } = await serving();
    engine.stop(survive);
    expect(await run(networks.areBridgesEmpty(signal))).toBe(!survive);
  });

  it('go after the last container of a removed stack, and the kernel state with them', async () => {
    const { kernel, apply, executor, clock, run, bridges } = await serving();
    await apply({ remove: [web.serviceId], topology: topologyOf([ingress]) });
    await clock.advance(settleMs);
    expect(bridges()).toHaveLength(2);
    await run(executor.remove(local.id, signal));
    await clock.advance(1000);
    expect([...bridges(), ...kernel.traces()]).toEqual([]);
  });

  it.each([
    ['name', overlay('front', 60, { id: 'again'.padEnd(25, '0') })],
    ['subnet', overlay('other', 50)],
  ])('wait for the stopping tasks of a removed network with the same %s', async (_, next) => {
    const { apply, networks, executor, run, bridges } = await serving();
    await apply({ topology: topologyOf([ingress, next]) });
    expect(await run(failureOf(networks.ensure(next, signal)))).toEqual({
      code: 'tooBusy',
      message: 'tasks of the removed network front are still stopping on this node',
    });
    await run(executor.stop(local.id, 0, signal));
    await run(networks.ensure(next, signal));
    expect(bridges()).toEqual(['shoal_ingress', `shoal_net_${next.name}`]);
  });

  it('come back after a prune, with their settings', async () => {
    const { kernel, engine, executor, clock, run, repairs } = await serving();
    await run(executor.stop(local.id, 0, signal));
    await run(engine.removeNetwork('shoal_net_front', signal));
    await clock.advance(1000);
    expect(kernel.devices.find('shb-front000000').callsNetfilter).toBe(true);
    expect(repairs).toContain('bridge');
  });

  it('are created for a stopped attached container after a restart', async () => {
    const { startDaemon, clock, bridges } = makeHost();
    const { apply } = await startDaemon();
    const attached = { ...serviceOf(1, [], [memberOf(1, 99, [back])]), serviceName: '' };
    await apply({ ...state, put: [web, attached] });
    await clock.advance(1000);
    expect(bridges()).toContain('shoal_net_back');
  });

  it.each(['removed', 'replaced'])('of a %s network lose their stopped containers', async (how) => {
    const { engine, networks, apply, clock, run, bridges } = await serving();
    await apply({ topology: topologyOf([ingress, front, { ...back, attachable: true }]) });
    await run(networks.ensure(back, signal));
    const body = { Image: webImage, HostConfig: { NetworkMode: 'shoal_net_back' } };
    await run(engine.createContainer('plain', body, signal));
    const successors = how === 'replaced' ? [{ ...back, id: 'new'.padEnd(25, '0') }] : [];
    await apply({ topology: topologyOf([ingress, front, ...successors]) });
    for (const one of successors) await run(networks.ensure(one, signal));
    await clock.advance(limits.networkReconcileMs);
    expect(bridges().includes('shoal_net_back')).toBe(how === 'replaced');
    await expect(run(engine.startContainer('plain', signal))).rejects.toThrow(
      `${back.id} not found`,
    );
  });

  it('of the first release serve their tasks, and are replaced once empty', async () => {
    const { engine, kernel, startDaemon, clock, run } = makeHost();
    const old = {
      Name: 'shoal_ingress',
      Driver: 'bridge',
      CheckDuplicate: true,
      IPAM: { Driver: 'default', Config: [{ Subnet: ingress.subnet, Gateway: ingress.gateway }] },
      Options: { 'com.docker.network.bridge.name': 'shoalingress000' },
      Labels: { 'shoal.network.id': ingress.id },
    } as const;
    await run(engine.createNetwork(old, signal));
    const { networks, executor, apply, launch } = await startDaemon();
    await launch(local, [ingress, front]);
    await apply(state);
    await clock.advance(limits.networkReconcileMs);
    expect(networks.localIngressOnly).toBe(true);
    expect([...kernel.nftables.elements('nets').keys()]).toEqual([front.subnet]);
    expect(networks.hasRoute('10.49.0.12')).toBe(true);
    await run(executor.stop(local.id, 0, signal));
    await clock.advance(1000);
    expect(networks.localIngressOnly).toBe(false);
    expect(kernel.devices.routes.get('10.49.0.12')).toBe('10.200.0.2');
  });

  it('take the MTU option as that of the underlay, and no other option', async () => {
    const { engine, networks, run } = await serving();
    const driverOptions = new Map([
      ['com.docker.network.driver.mtu', '1400'],
      ['com.docker.network.bridge.name', 'eth0'],
    ]);
    await run(networks.ensure({ ...back, driverOptions }, signal));
    expect(engine.networks().at(-1)?.options).toMatchObject({
      'com.docker.network.driver.mtu': '1350',
      'com.docker.network.bridge.name': 'shb-back0000000',
    });
  });
});

describe('a host without the kernel parts', () => {
  it('says why, keeps ingress local, and recovers when they are installed', async () => {
    const { kernel, engine, startDaemon, clock, run } = makeHost();
    kernel.missing.add('nft');
    const { networks, apply, launch } = await startDaemon();
    await apply(state);
    await launch(memberOf(1, 11, [ingress]), [ingress]);
    expect(networks.warnings).toEqual([
      'this node cannot run overlay networks: the nft command is not installed',
    ]);
    expect(engine.networks().at(-1)?.options).not.toHaveProperty([
      'com.docker.network.bridge.enable_ip_masquerade',
    ]);
    expect(await run(failureOf(networks.ensure(front, signal)))).toEqual({
      code: 'engineRefused',
      message: 'network front cannot be set up on this node: the nft command is not installed',
    });
    kernel.missing.clear();
    await clock.advance(limits.networkReconcileMs);
    expect(networks).toMatchObject({ overlayError: '', localIngressOnly: true });
  });
});

describe('a host that passes the probe but refuses the kernel state', () => {
  const refuseTunnel = ({ input }: Command) => {
    if (input?.includes('type vxlan')) throw new Refusal('Address already in use');
    return undefined;
  };

  it('still runs published tasks, on a local ingress bridge', async () => {
    const { kernel, engine, startDaemon, clock, run } = makeHost();
    const { networks, apply, launch } = await startDaemon();
    kernel.intercept = refuseTunnel;
    await apply(state);
    await clock.advance(1000);
    await apply(state);
    await launch(memberOf(1, 11, [ingress]), [ingress]);
    await clock.advance(limits.networkReconcileMs);
    expect(networks.localIngressOnly).toBe(true);
    expect(engine.networks().at(-1)?.options).not.toHaveProperty([
      'com.docker.network.bridge.enable_ip_masquerade',
    ]);
    expect((await run(failureOf(networks.ensure(front, signal)))).message).toContain(
      'Address already in use',
    );
  });

  it('keeps the routed ingress bridge that its tasks use', async () => {
    const { kernel, engine, networks, launch } = await serving();
    kernel.reboot();
    kernel.intercept = refuseTunnel;
    networks.forget();
    await launch(memberOf(1, 13, [ingress]), [ingress]);
    expect(engine.containers()).toHaveLength(2);
    expect(networks.localIngressOnly).toBe(false);
  });
});

describe('containers', () => {
  it('use our DNS server on an overlay network, and their own on ingress alone', async () => {
    const { engine, launch } = await serving();
    const dns = newDnsConfig({ nameservers: ['192.0.2.53'], search: ['example.test'] });
    await launch(memberOf(1, 13, [ingress, front]), [ingress, front], { dns });
    await launch(memberOf(1, 14, [ingress]), [ingress], { dns });
    expect(
      engine
        .containers()
        .slice(1)
        .map(({ body }) => body.HostConfig),
    ).toMatchObject([{ Dns: ['10.50.0.1'], DnsSearch: ['example.test'] }, { Dns: ['192.0.2.53'] }]);
  });

  it('join predefined and node-local networks; a local one goes with its last task', async () => {
    const { engine, executor, launch, clock, run, bridges } = await serving();
    const host = newNodeNetwork({ id: 'h', name: 'host', localDriver: 'host', predefined: true });
    const lan = newNodeNetwork({ id: 'l', name: 'lan', localDriver: 'bridge' });
    await launch(memberOf(1, 13, []), [host]);
    await launch(memberOf(1, 14, [front]), [front, lan]);
    await clock.advance(settleMs);
    expect(
      engine
        .containers()
        .slice(1)
        .map(({ networks }) => [...networks.keys()]),
    ).toEqual([['host'], ['shoal_net_front', 'shoal_net_lan']]);
    await run(executor.remove('t14', signal));
    await clock.advance(1000);
    expect(bridges()).toEqual(['shoal_ingress', 'shoal_net_front']);
  });
});
