// The node's data plane beside an engine with the nftables firewall backend, whose table is recorded from Engine 29.7.2.
import { expect, it, onTestFinished } from 'vitest';
import { newNetworkUpdate } from '../../../../proto/gen/dispatcher.ts';
import { removeKernelState } from '../../../../worker/network/kernel-removal.ts';
import { KernelTools } from '../../../../worker/network/kernel-tools.ts';
import { bridgeSpareMs, networkRulesCheckMs } from '../../../../worker/network/limits.ts';
import { recordedEngineTable } from '../../../lib/fakes/kernel/engine-table.ts';
import { FakeKernel } from '../../../lib/fakes/kernel/fake-kernel.ts';
import { makeWorld, signal } from '../../../lib/worker/executor-world.ts';
import { overlay, topologyOf } from '../../../lib/worker/network-fixture.ts';
import { plainNetworks } from '../../../lib/worker/plain-networks.ts';

const markRule = 'filter-FORWARD: meta mark & 0x1000 == 0x1000 accept';
const tunnelRule = 'raw-PREROUTING: iifname "shvx*" accept';

/** Starts a node with the network `front`, which has the name of a bridge with containers in the recording. */
async function startNode(bridges: 'new' | 'old') {
  const { engine, clock, run } = makeWorld();
  const recorded = recordedEngineTable(bridges);
  const [, id = ''] = /"shb-(\w+)".*DROP DIRECT ACCESS/.exec(recorded) ?? [];
  const front = overlay('front', 50, { id: id.padEnd(25, '0') });
  const kernel = new FakeKernel({ engine, address: '10.99.0.1' });
  kernel.engineTable = recorded;
  const networks = plainNetworks(engine, clock, { commands: kernel });
  await networks.probe(signal);
  const ending = new AbortController();
  const running = networks.run(ending.signal);
  onTestFinished(async () => {
    ending.abort();
    await running;
  });
  const update = newNetworkUpdate({ complete: true, topology: topologyOf([front]) });
  await run(networks.apply(update, signal));
  await run(networks.ensure(front, signal));
  /** Shoal's rules that come first in their chains. */
  const rules = () =>
    [...(kernel.engineTable ?? '').matchAll(/chain (\S+) .*\n.*\n\t\t(.*) comment "shoal"/g)].map(
      ([, chain, rule]) => `${chain}: ${rule}`,
    );
  const bridgeId = () => engine.networks().find(({ name }) => name === 'shoal_net_front')?.id;
  return { kernel, networks, clock, run, recorded, rules, bridgeId };
}

it('adds one rule to the table, and restores it when the engine has rewritten the table', async () => {
  const { kernel, networks, clock, recorded, rules, bridgeId } = await startNode('new');
  const bridge = bridgeId();
  expect([rules(), networks.warnings, kernel.rawRules]).toEqual([[markRule], [], []]);
  await clock.advance(2 * bridgeSpareMs);
  kernel.engineTable = recorded;
  await clock.advance(networkRulesCheckMs);
  expect([rules(), bridgeId()]).toEqual([[markRule], bridge]);
});

it('opens a bridge of an engine before 28.2, warns, and replaces the bridge once it is empty', async () => {
  const { kernel, networks, clock, rules, bridgeId } = await startNode('old');
  const bridge = bridgeId();
  expect(rules()).toEqual([markRule, tunnelRule]);
  expect(networks.warnings).toEqual([expect.stringMatching(/^network front .* drain the node/)]);
  kernel.engineTable = recordedEngineTable('new');
  await clock.advance(3 * bridgeSpareMs);
  expect([undefined, bridge]).not.toContain(bridgeId());
  expect([rules(), networks.warnings]).toEqual([[markRule], []]);
});

it('leaves the table as it found it', async () => {
  const { kernel, run, recorded } = await startNode('old');
  await run(removeKernelState(new KernelTools(kernel), 'node1', signal));
  expect(kernel.engineTable).toBe(recorded);
});

it('follows an engine that changes to the iptables backend', async () => {
  const { kernel, clock } = await startNode('new');
  await clock.advance(2 * bridgeSpareMs);
  kernel.engineTable = undefined;
  await clock.advance(networkRulesCheckMs);
  expect(kernel.userRules).toContain('-m mark --mark 0x1000/0x1000 -j ACCEPT');
  expect(kernel.rawRules).toEqual(['-i shvx+ -j ACCEPT']);
});
