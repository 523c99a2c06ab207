// The executor over the fake engine: networks that are missing, taken, left behind, or that a container is not on.
import { describe, expect, it } from 'vitest';
import { ShoalError } from '../../../../../common/pure/errors.ts';
import { newNodeNetwork } from '../../../../../proto/gen/dispatcher.ts';
import { newTaskAddress } from '../../../../../proto/gen/objects.ts';
import { Bridges } from '../../../../../worker/network/bridges.ts';
import {
  assignmentOf,
  failureOf,
  follow,
  ingress,
  makeWorld,
  onIngress,
  signal,
  silent,
} from '../../../../lib/worker/executor-world.ts';
import { plainNetworks } from '../../../../lib/worker/plain-networks.ts';
import { engineSettleMs } from '../../../../../worker/executor/docker/disconnect-watch.ts';

describe('networks', () => {
  it('that cannot isolate a task keep it from starting', async () => {
    const { executor, networks, run, launch } = makeWorld();
    const task = onIngress('t1', '10.0.0.7');
    networks.isolate = () => Promise.reject(new ShoalError('internal', 'nft failed'));
    await expect(launch({ ...task, spec: { ...task.spec, isIsolated: true } })).rejects.toThrow(
      'nft failed',
    );
    expect(await run(executor.inspect('t1', signal))).toMatchObject({ state: 'created' });
  });

  it('that vanished are made again when a container is to start', async () => {
    const { executor, engine, run } = makeWorld();
    const task = onIngress('t1', '10.0.0.7');
    await run(executor.prepare(task, silent, signal));
    await run(engine.removeNetwork('shoal_ingress', signal));
    await run(executor.start(task, signal));
    expect(await run(executor.inspect('t1', signal))).toMatchObject({ state: 'running' });
  });

  it('that a container has not joined when its daemon ends are joined by the next one', async () => {
    const { executor, makeExecutor, engine, run, launch, networks } = makeWorld();
    await networks.probe(signal);
    const backend = newNodeNetwork({
      id: 'backend0000000000000000id',
      name: 'backend',
      subnet: '10.0.1.0/24',
      gateway: '10.0.1.1',
    });
    const task = onIngress('t1', '10.0.0.7');
    const address = newTaskAddress({ networkId: backend.id, address: '10.0.1.7/24' });
    const both = {
      ...task,
      networks: [ingress, backend],
      addresses: [...task.addresses, address],
    };
    const connect = engine.connectNetwork.bind(engine);
    engine.connectNetwork = () =>
      Promise.reject(new ShoalError('engineUnavailable', 'the daemon ends'));
    expect(await failureOf(launch(both))).toMatchObject({ code: 'engineUnavailable' });
    engine.connectNetwork = connect;
    await run(makeExecutor().start(both, signal));
    expect(await run(executor.addresses('t1', signal))).toEqual(both.addresses);
  });

  it('are not laid over a network that the machine itself is on', async () => {
    const { engine, clock } = makeWorld();
    const networks = plainNetworks(engine, clock, {
      guard: { refusal: () => 'ingress overlaps the network of eth0', warnings: [] },
    });
    await expect(networks.ensure(ingress, signal)).rejects.toThrow('overlaps the network of eth0');
    expect(engine.networks().map(({ name }) => name)).not.toContain('shoal_ingress');
  });

  it('say whose subnet they overlap, and leave other people`s networks alone', async () => {
    const { executor, engine, run } = makeWorld();
    const other = {
      Name: 'mine',
      Driver: 'bridge',
      CheckDuplicate: true,
      IPAM: { Driver: 'default', Config: [{ Subnet: '10.0.0.0/16', Gateway: '10.0.0.1' }] },
      Options: {},
      Labels: {},
    } as const;
    await run(engine.createNetwork(other, signal));
    const task = onIngress('t1', '10.0.0.7');
    expect(await run(failureOf(executor.prepare(task, silent, signal)))).toEqual({
      code: 'engineRefused',
      message: 'network ingress (10.0.0.0/24): Pool overlaps with other one on this address space',
    });
    await run(engine.removeNetwork('mine', signal));
    await run(engine.createNetwork({ ...other, Name: 'shoal_ingress' }, signal));
    expect(await run(failureOf(executor.prepare(task, silent, signal)))).toEqual({
      code: 'engineRefused',
      message: 'network shoal_ingress exists on the engine and is not a network of this cluster',
    });
  });

  it('of an earlier cluster make room, and all go when the node leaves', async () => {
    const { executor, engine, run } = makeWorld();
    const stale = { ...ingress, id: 'another000000000000000000' };
    const old = assignmentOf('t0', {}, { networks: [stale] });
    await run(executor.prepare(old, silent, signal));
    await run(executor.prepare(onIngress('t1', '10.0.0.7'), silent, signal));
    const named = (): readonly string[] => engine.networks().map((network) => network.name);
    expect(named()).toContain('shoal_ingress');
    expect(engine.networks().find(({ name }) => name === 'shoal_ingress')?.labels).toEqual({
      'shoal.network.id': ingress.id,
      'shoal.node.id': 'node1',
    });
    await run(new Bridges(engine, 'node1').removeAll(signal));
    expect(named()).not.toContain('shoal_ingress');
  });

  it('of an earlier cluster whose containers still run are refused with the remedy', async () => {
    const { executor, makeExecutor, run } = makeWorld();
    const stale = { ...ingress, id: 'another000000000000000000' };
    const old = { ...onIngress('t0', '10.0.0.7'), networks: [stale] };
    const addresses = [newTaskAddress({ networkId: stale.id, address: '10.0.0.7/24' })];
    const earlier = makeExecutor(undefined, 'node0');
    await run(earlier.prepare({ ...old, addresses }, silent, signal));
    await run(earlier.start({ ...old, addresses }, signal));
    expect(
      await run(failureOf(executor.prepare(onIngress('t1', '10.0.0.8'), silent, signal))),
    ).toEqual({
      code: 'engineRefused',
      message:
        'network shoal_ingress of an earlier cluster is still used by web.1.t0: remove them with "docker rm -f $(docker ps -aq --filter network=shoal_ingress)"',
    });
  });

  it('refuse an address that a running container has', async () => {
    const { executor, run, launch } = makeWorld();
    await launch(onIngress('t1', '10.0.0.7'));
    const second = onIngress('t2', '10.0.0.7');
    await run(executor.prepare(second, silent, signal));
    expect(await run(failureOf(executor.start(second, signal)))).toEqual({
      code: 'engineRefused',
      message: 'Address already in use',
    });
    expect(await run(executor.inspect('t2', signal))).toMatchObject({
      state: 'exited',
      exitCode: 128,
      error: 'Address already in use',
    });
  });
});

describe('a container that is taken off its network', () => {
  it('is named by an event, and shows that it has no address', async () => {
    const { executor, engine, clock, run, launch } = makeWorld();
    const events = follow(executor);
    await clock.settle();
    await launch(onIngress('t1', '10.0.0.7'));
    await launch(onIngress('t2', '10.0.0.8'));
    expect((await run(executor.inspect('t1', signal)))?.addresses).toEqual(['10.0.0.7']);
    await clock.advance(5000);
    events.seen.length = 0;
    engine.disconnectNetwork('shoal_ingress', 'web.1.t1');
    await clock.advance(engineSettleMs);
    expect(events.seen).toEqual([{ kind: 'container', taskId: 't1' }]);
    expect((await run(executor.inspect('t1', signal)))?.addresses).toEqual([]);
    await events.stop();
  });

  it('by its end is looked at once', async () => {
    const { executor, engine, clock, run, launch } = makeWorld();
    const events = follow(executor);
    await clock.settle();
    await launch(onIngress('t1', '10.0.0.7'));
    await clock.advance(5000);
    events.seen.length = 0;
    engine.exitContainer('web.1.t1', 3);
    await clock.settle();
    await run(executor.inspect('t1', signal));
    const looks = engine.callCount('inspect');
    await clock.advance(5000);
    await run(executor.inspect('t1', signal));
    expect(events.seen).toEqual([{ kind: 'container', taskId: 't1' }]);
    expect(engine.callCount('inspect')).toBe(looks);
    await events.stop();
  });
});
