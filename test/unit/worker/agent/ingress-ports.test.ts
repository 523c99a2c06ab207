import { describe, expect, it, onTestFinished } from 'vitest';
import {
  newNetworkUpdate,
  newTopology,
  type EndpointSet,
} from '../../../../proto/gen/dispatcher.ts';
import { newProxyAcknowledge, NodeHealth, type PortFailure } from '../../../../proto/gen/node.ts';
import { newHttpRoute, newRouteSettings, RouteTls } from '../../../../proto/gen/specs.ts';
import { IngressPorts } from '../../../../worker/agent/ingress-ports.ts';
import { PortSink } from '../../../../worker/agent/port-sink.ts';
import { reservedPorts } from '../../../../worker/dataplane/proxy-share.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import {
  memberOf,
  overlay,
  publishing,
  serviceOf,
  topologyOf,
} from '../../../lib/worker/network-fixture.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { boundPortsPollMs } from '../../../../worker/agent/ingress-ports.ts';

const ingress = overlay('ingress', 49, { ingress: true });
const tasks = serviceOf(
  200,
  [],
  [1, 2, 3].map((node) => memberOf(node, 10 + node, [ingress])),
);
const web = publishing(tasks, 80, 80);
const taken = { port: 80, protocol: 'tcp', error: 'address already in use' };

function makeNode() {
  const clock = new VirtualClock();
  const log = new KeptLog();
  const proxy = {
    running: true,
    failures: [] as PortFailure[],
    sets: [] as readonly EndpointSet[],
  };
  const kernel = {
    routes: new Set(['10.49.0.12']),
    bound: [] as string[][],
    started: Promise.resolve(),
  };
  const network = {
    endpoints: new Map(),
    topology: newTopology(),
    isReachable: true,
    hasManager: true,
  };
  const ports = new IngressPorts({
    state: () => network,
    reaches: () => network.isReachable,
    hasManager: () => network.hasManager,
    nodeId: 'node1',
    hostname: 'alpha',
    clock,
    log,
    reservedPorts: () => reservedPorts(2377, topologyOf([])),
    proxy: {
      apply: (version, sets, _, http) => {
        Object.assign(proxy, { sets, http });
        return Promise.resolve(newProxyAcknowledge({ version, failures: proxy.failures }));
      },
      drained: () => Promise.resolve(),
      status: () => ({ ...proxy, pid: 1, version: 1 }),
    },
    kernel: {
      whenStarted: () => kernel.started,
      hasRoute: (address) => kernel.routes.has(address),
      bridgeSubnets: ['172.17.0.1/16'],
      setOpenPorts: () => undefined,
      setBoundPorts: (keys) => Promise.resolve(void kernel.bound.push([...keys])),
      drained: () => Promise.resolve(),
    },
  });
  const ending = new AbortController();
  const running = ports.run(ending.signal).catch(() => undefined);
  onTestFinished(async () => {
    ending.abort();
    await running;
  });
  const apply = (...sets: EndpointSet[]) => ports.apply(1, sets, ending.signal);
  const given = () => proxy.sets.flatMap(({ endpoints }) => endpoints.map(({ taskId }) => taskId));
  return { network, clock, proxy, kernel, ports, apply, given };
}

describe('the two paths of published ports', () => {
  it('give the proxy local tasks, and remote ones once they have a route', async () => {
    const { clock, kernel, ports, apply, given } = makeNode();
    await apply(web);
    expect(given()).toEqual(['t11', 't12']);
    kernel.routes.add('10.49.0.13');
    ports.routesChanged();
    await clock.advance(1);
    expect(given()).toEqual(['t11', 't12', 't13']);
  });

  it('leave a running proxy alone until a new daemon knows its routes', async () => {
    const { clock, kernel, apply, given } = makeNode();
    const started = Promise.withResolvers<void>();
    kernel.started = started.promise;
    const applied = apply(web);
    await clock.advance(boundPortsPollMs);
    expect(given()).toEqual([]);
    started.resolve();
    await applied;
    expect(given()).toEqual(['t11', 't12']);
  });

  it('leave a port to the program that holds it, until a running proxy has bound it', async () => {
    const { clock, proxy, kernel, ports, apply } = makeNode();
    proxy.failures = [taken];
    await apply(web);
    expect(ports.warnings).toEqual([
      'published port 80/tcp is not served on node alpha: address already in use',
    ]);
    Object.assign(proxy, { running: false, failures: [] });
    await clock.advance(3 * boundPortsPollMs);
    expect(kernel.bound).toEqual([['17 . 80']]);
    proxy.running = true;
    await clock.advance(boundPortsPollMs);
    expect(kernel.bound.at(-1)).toEqual(['6 . 80', '17 . 80']);
    expect(ports.warnings).toEqual([]);
  });

  it("never take the node's own ports", async () => {
    const { proxy, kernel, ports, apply } = makeNode();
    await apply(publishing(publishing(tasks, 2378, 80), 4790, 80));
    expect(proxy.sets[0]?.ports).toHaveLength(2);
    expect(kernel.bound).toEqual([['17 . 2378', '6 . 4790']]);
    expect(ports.failures).toEqual([
      {
        port: 2378,
        protocol: 'tcp',
        error: 'Shoal uses this port for cluster management',
        errno: '',
      },
      { port: 4790, protocol: 'udp', error: 'Shoal uses this port for overlay traffic', errno: '' },
    ]);
  });
});

describe('HTTP routes', () => {
  const route = newHttpRoute({ hosts: ['shop.test'], path: '/api', tls: RouteTls.internal });
  const endpoints = web.endpoints.map((endpoint) => ({ ...endpoint, routePort: 8080 }));
  const shop = { ...web, ports: [], route, endpoints };

  it("are not needed for the node's health", async () => {
    const { network, ports, apply } = makeNode();
    expect(ports.health).toBe(NodeHealth.starting);
    await apply();
    expect(ports.health).toBe(NodeHealth.serving);
    network.topology = newTopology({ drainedNodes: ['node1'] });
    expect(ports.health).toBe(NodeHealth.drained);
  });

  it("carry the node's health to the proxy without an update from a manager", async () => {
    const { network, clock, proxy, ports } = makeNode();
    const remote = { ...shop, endpoints: endpoints.slice(1) };
    network.endpoints.set(remote.serviceId, remote);
    await ports.apply(
      1,
      [remote],
      new AbortController().signal,
      newRouteSettings({ httpPort: 80 }),
    );
    expect(ports.health).toBe(NodeHealth.noCertificates);
    network.isReachable = false;
    await clock.advance(boundPortsPollMs);
    expect(proxy).toMatchObject({ http: { health: NodeHealth.cutOff } });
  });

  it('have a verdict after a reboot, before the agent exists', () => {
    const { network, ports } = makeNode();
    Object.defineProperty(network, 'hasManager', { get: () => expect.unreachable() });
    network.isReachable = false;
    network.endpoints.set('shop', shop).set('lost', { ...shop, endpoints: endpoints.slice(1) });
    expect(ports.health).toBe(NodeHealth.cutOff);
  });

  it('stay healthy on a last survivor, until managers show that its peers live', async () => {
    const { network, clock, proxy, ports } = makeNode();
    Object.assign(network, { isReachable: false, hasManager: false });
    network.endpoints.set('shop', shop).set('lost', { ...shop, endpoints: endpoints.slice(1) });
    await ports.apply(1, [shop], new AbortController().signal, newRouteSettings({ httpPort: 80 }));
    await clock.advance(60_000);
    expect([proxy.http.health, ports.health]).toEqual([NodeHealth.serving, NodeHealth.cutOff]);
    network.hasManager = true;
    await clock.advance(30_000);
    expect(proxy.http.health).toBe(NodeHealth.serving);
    await clock.advance(10_000);
    expect(proxy.http.health).toBe(NodeHealth.cutOff);
  });

  it('reach the proxy with the reachable tasks, and follow the settings', async () => {
    const { proxy, ports } = makeNode();
    const sink = new PortSink(ports);
    const send = (httpsPort: number, put: EndpointSet[]) => {
      const topology = newTopology({ routes: newRouteSettings({ httpPort: 80, httpsPort }) });
      return sink.apply(newNetworkUpdate({ topology, put }), 1, new AbortController().signal);
    };
    await send(443, [shop]);
    const backends = ['t11', 't12'].map((taskId) => ({ taskId, port: 8080 }));
    const routes = [{ hosts: ['shop.test'], pathPrefix: '/api', tls: true, backends }];
    expect(proxy).toMatchObject({ sets: [], http: { httpPort: 80, httpsPort: 443, routes } });
    await send(2377, []);
    expect(proxy).toMatchObject({ http: { httpPort: 80, httpsPort: 0, routes } });
    expect(ports.failures).toEqual([
      {
        port: 2377,
        protocol: 'https',
        error: 'Shoal uses this port for cluster management',
        errno: '',
      },
    ]);
  });
});
