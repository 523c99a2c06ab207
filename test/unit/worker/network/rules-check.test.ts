import { expect, it, onTestFinished, vi } from 'vitest';

import type { Command, Commands } from '../../../../common/ports/commands.ts';
import { Wakeup } from '../../../../common/run/wakeup.ts';
import { newNetworkUpdate } from '../../../../proto/gen/dispatcher.ts';
import { networkRulesCheckMs } from '../../../../worker/network/limits.ts';
import { monitorLifeMs } from '../../../../worker/network/kernel-monitor.ts';
import { FakeKernel } from '../../../lib/fakes/kernel/fake-kernel.ts';
import { makeWorld, signal } from '../../../lib/worker/executor-world.ts';
import {
  memberOf,
  overlay,
  publishing,
  serviceOf,
  topologyOf,
} from '../../../lib/worker/network-fixture.ts';
import { plainNetworks } from '../../../lib/worker/plain-networks.ts';

const ingress = overlay('ingress', 49, { ingress: true });
const site = publishing(serviceOf(200, [], [memberOf(2, 12, [ingress])]), 8000, 80);

/** A node with a published port, 12 s after its start, on a kernel that reports the node's own writes too. */
async function monitoredNode({ legacyTables = '', canMonitor = true } = {}) {
  const { engine, clock, run } = makeWorld();
  const kernel = new FakeKernel({ engine, address: '10.99.0.1', mtu: 1500 });
  const ran: string[] = [];
  const started: string[] = [];
  const monitors = new Map<string, { printed: () => void; exit: Wakeup }>();
  const commands: Commands = {
    run: (command: Command, inner) => {
      ran.push(command.program);
      if (command.input !== undefined) for (const { printed } of monitors.values()) printed();
      return kernel.run(command, inner);
    },
    follow: async ({ program }, printed, inner) => {
      started.push(program);
      if (!canMonitor) return;
      const exit = new Wakeup();
      monitors.set(program, { printed, exit });
      await exit.wait(inner);
      monitors.delete(program);
    },
  };
  const hostFiles = {
    read: (path: string) => (path.endsWith('ip_tables_names') ? legacyTables : ''),
    stamp: () => '',
    watch: () => ({ [Symbol.dispose]: () => undefined }),
  };
  const networks = plainNetworks(engine, clock, { commands, hostFiles });
  await networks.probe(signal);
  const ending = new AbortController();
  const running = networks.run(ending.signal);
  const stop = async (): Promise<void> => {
    ending.abort();
    await running;
  };
  onTestFinished(stop);
  const update = newNetworkUpdate({ complete: true, topology: topologyOf([ingress]), put: [site] });
  await run(networks.apply(update, signal));
  await clock.advance(12_000);
  const programsIn = async (checks: number): Promise<string[]> => {
    ran.length = 0;
    await clock.advance(checks * networkRulesCheckMs);
    return [...ran];
  };
  return { networks, kernel, clock, monitors, started, programsIn, stop, traces: kernel.traces() };
}

it('starts no process while the kernel reports nothing, and ends its monitors when it stops', async () => {
  const { programsIn, monitors, stop } = await monitoredNode();
  expect(await programsIn(5)).toEqual([]);
  expect(monitors.size).toBe(2);
  await stop();
  expect(monitors.size).toBe(0);
});

it.each([
  ['table', 'nft', (kernel: FakeKernel) => void (kernel.nftables.table = undefined)],
  ['iptables rule', 'nft', (kernel: FakeKernel) => void kernel.userRules.shift()],
  ['routing rules', 'ip', (kernel: FakeKernel) => kernel.devices.rules.clear()],
])('restores the %s after a notification, and is then quiet again', async (_, program, remove) => {
  const { kernel, monitors, programsIn, traces } = await monitoredNode();
  remove(kernel);
  expect(kernel.traces()).not.toEqual(traces);
  monitors.get(program)?.printed();
  await programsIn(1);
  expect(kernel.traces()).toEqual(traces);
  await programsIn(1);
  expect(await programsIn(3)).toEqual([]);
});

it("warns from the flush of the engine's rules until they are back", async () => {
  const { networks, kernel, monitors, programsIn } = await monitoredNode();
  const run = kernel.run.bind(kernel);
  const empty = { exitCode: 0, stdout: '-P FORWARD ACCEPT', stderr: '' };
  const flushed = vi
    .spyOn(kernel, 'run')
    .mockImplementation((command, inner) =>
      command.program === 'iptables' ? Promise.resolve(empty) : run(command, inner),
    );
  await programsIn(40);
  expect(networks.warnings).toEqual([expect.stringContaining('systemctl restart docker')]);
  flushed.mockRestore();
  monitors.get('nft')?.printed();
  await programsIn(1);
  expect(networks.warnings).toEqual([]);
});

it('keeps reading iptables-legacy, which reports nothing', async () => {
  const { kernel, programsIn, traces } = await monitoredNode({ legacyTables: 'nat\nfilter\n' });
  expect(await programsIn(2)).toEqual(['iptables', 'iptables']);
  kernel.userRules.shift();
  await programsIn(1);
  expect(kernel.traces()).toEqual(traces);
});

it('misses no change while a monitor is dead, and starts it again', async () => {
  const { kernel, monitors, programsIn, started, traces } = await monitoredNode();
  monitors.get('nft')?.exit.notify();
  kernel.nftables.table = undefined;
  await programsIn(1);
  expect(kernel.traces()).toEqual(traces);
  expect(started).toEqual(['nft', 'ip', 'nft']);
  await programsIn(3);
  expect(await programsIn(3)).toEqual([]);
});

it('polls where no monitor can run, and tries them less and less often', async () => {
  const { kernel, clock, programsIn, started, traces } = await monitoredNode({ canMonitor: false });
  kernel.nftables.table = undefined;
  await programsIn(1);
  expect(kernel.traces()).toEqual(traces);
  await clock.advance(60_000);
  started.length = 0;
  await clock.advance(60_000);
  expect(started).toEqual(['nft', 'ip']);
});

it('replaces its monitors when they are old', async () => {
  const { clock, started } = await monitoredNode();
  await clock.advance(monitorLifeMs);
  expect(started).toEqual(['nft', 'ip', 'nft', 'ip']);
});
