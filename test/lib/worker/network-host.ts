// A node's data plane over the fake engine and the model of the kernel.
import { onTestFinished } from 'vitest';
import type { Command } from '../../../common/ports/commands.ts';
import { noMetrics } from '../../../common/ports/metrics.ts';
import { newNetworkUpdate } from '../../../proto/gen/dispatcher.ts';
import type { NetworkMember, NetworkUpdate, NodeNetwork } from '../../../proto/gen/dispatcher.ts';
import { newPortConfig } from '../../../proto/gen/specs.ts';
import { assignmentOf, follow, makeWorld, signal, silent } from './executor-world.ts';
import { FakeKernel } from '../fakes/kernel/fake-kernel.ts';
import { memberOf, overlay, serviceOf, topologyOf } from './network-fixture.ts';
import { plainNetworks } from './plain-networks.ts';
import { bridgeSpareMs } from '../../../worker/network/limits.ts';

export const ingress = overlay('ingress', 49, { ingress: true });
export const front = overlay('front', 50);
export const back = overlay('back', 51);
export const local = memberOf(1, 11, [ingress, front]);
export const remote = memberOf(2, 12, [ingress, front]);
export const web = { ...serviceOf(200, [front], [local, remote]), ports: [newPortConfig({})] };
export const state = { complete: true, topology: topologyOf([ingress, front, back]), put: [web] };
export const settleMs = 2 * bridgeSpareMs;

export function makeHost(
  kernelOf = (engine: ReturnType<typeof makeWorld>['engine']) =>
    new FakeKernel({ engine, address: '10.99.0.1', mtu: 9000 }),
) {
  const world = makeWorld();
  const { engine, clock, run } = world;
  const kernel = kernelOf(engine);
  const ran: Command[] = [];
  kernel.intercept = (command) => void ran.push(command);
  const repairs = new Set<string | undefined>();
  const metrics = {
    ...noMetrics,
    counter: (_: unknown, kind?: string) => (by: number) => {
      if (by > 0) repairs.add(kind);
    },
  };
  /** Whether the remote task had a route, each time that a change of routes was announced. */
  const seenRoutes: boolean[] = [];
  /** The isolated tasks in the node's journal. */
  const isolated = [];
  const hostFiles = {
    read: (path: string) => (path === '/proc/net/route' ? kernel.devices.routeTable() : ''),
    stamp: () => '',
    watch: () => new DisposableStack(),
  };
  const startDaemon = async (nodeId = 'node1') => {
    const routesChanged = () => void seenRoutes.push(networks.hasRoute('10.49.0.12'));
    const parts = { nodeId, commands: kernel, metrics, routesChanged, isolated: () => isolated };
    const networks = plainNetworks(engine, clock, { ...parts, hostFiles });
    const executor = world.makeExecutor(networks);
    await networks.probe(signal);
    const ending = new AbortController();
    const running = networks.run(ending.signal);
    const events = follow(executor);
    const stop = async () => {
      ending.abort();
      await Promise.all([running, events.stop()]);
    };
    onTestFinished(stop);
    await clock.advance(1000);
    const apply = (update: Partial<NetworkUpdate>) =>
      run(networks.apply(newNetworkUpdate(update), signal));
    const launch = async ({ id, addresses }: NetworkMember, on: NodeNetwork[], container = {}) => {
      const task = assignmentOf(id, container, { addresses, networks: on });
      await run(executor.prepare(task, silent, signal));
      await run(executor.start(task, signal));
    };
    return { networks, executor, apply, launch, stop };
  };
  const bridges = () =>
    engine.networks().flatMap(({ name }) => (name.startsWith('shoal') ? name : []));
  /** Returns what the kernel commands have written since the last call. */
  const writes = () =>
    ran
      .splice(0)
      .flatMap(({ args, input }) => (args.includes('-c') ? [] : (input?.trim().split('\n') ?? [])));
  return { ...world, kernel, ran, repairs, seenRoutes, isolated, startDaemon, bridges, writes };
}

export async function serving() {
  const host = makeHost();
  const daemon = await host.startDaemon();
  await daemon.apply(state);
  await daemon.launch(local, [ingress, front]);
  await host.clock.advance(settleMs);
  host.writes();
  return { ...host, ...daemon };
}
