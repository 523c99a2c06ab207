// The node's data plane beside an engine with the nftables firewall backend.
import { expect, it, onTestFinished } from 'vitest';
import { limits } from '../../../../common/pure/limits.ts';
import { newNetworkUpdate, type NodeNetwork } from '../../../../proto/gen/dispatcher.ts';
import { newPortConfig } from '../../../../proto/gen/specs.ts';
import { auditDataPlane } from '../../../../worker/network/audit.ts';
import { engineTableListing, shoalMarkMatch } from '../../../lib/fakes/kernel/engine-table.ts';
import { FakeKernel } from '../../../lib/fakes/kernel/fake-kernel.ts';
import { failureOf, makeWorld, signal } from '../../../lib/worker/executor-world.ts';
import { memberOf, overlay, serviceOf, topologyOf } from '../../../lib/worker/network-fixture.ts';
import { plainNetworks } from '../../../lib/worker/plain-networks.ts';

const ingress = overlay('ingress', 49, { ingress: true });
const front = overlay('front', 50);
const members = [memberOf(1, 11, [ingress, front]), memberOf(2, 12, [ingress, front])];
const web = { ...serviceOf(200, [front], members), ports: [newPortConfig({})] };
const remedy = expect.stringContaining('"bridge-accept-fwmark": "0x1000/0x1000"');

async function startNode(engineTable: string | undefined, others: readonly NodeNetwork[] = []) {
  const { engine, clock, run } = makeWorld();
  const kernel = new FakeKernel({ engine, address: '10.99.0.1' });
  kernel.engineTable = engineTable;
  const networks = plainNetworks(engine, clock, { commands: kernel });
  await networks.probe(signal);
  const ending = new AbortController();
  const running = networks.run(ending.signal);
  onTestFinished(async () => {
    ending.abort();
    await running;
  });
  const topology = topologyOf([ingress, front, ...others]);
  await run(networks.apply(newNetworkUpdate({ complete: true, topology, put: [web] }), signal));
  await clock.advance(1000);
  const ensure = (network: NodeNetwork) => run(failureOf(networks.ensure(network, signal)));
  return { kernel, networks, clock, run, ensure };
}

it('refuses overlay networks until the engine accepts the mark', async () => {
  const { kernel, networks, clock, ensure } = await startNode(engineTableListing());
  expect([networks.warnings, networks.localIngressOnly]).toEqual([[remedy], true]);
  expect(await ensure(front)).toEqual({ code: 'engineRefused', message: remedy });
  kernel.engineTable = engineTableListing(shoalMarkMatch);
  await clock.advance(limits.networkReconcileMs);
  expect(await ensure(front)).toMatchObject({ code: 'none' });
  expect([networks.warnings, networks.localIngressOnly]).toEqual([[], false]);
  expect(kernel.backends('10.50.0.200')).toEqual(['10.50.0.11', '10.50.0.12']);
  expect(kernel.userRules).toEqual(['-j RETURN']);
});

it('notices an engine that starts after the daemon', async () => {
  const { kernel, networks, clock } = await startNode(undefined);
  expect(networks.overlayError).toBe('');
  kernel.engineTable = engineTableListing();
  networks.forget();
  await clock.advance(1000);
  expect(networks.overlayError).toEqual(remedy);
});

it('refuses internal networks although the engine accepts the mark', async () => {
  const closed = overlay('closed', 52, { internal: true });
  const { networks, run, ensure } = await startNode(engineTableListing(shoalMarkMatch), [closed]);
  const advice = expect.stringContaining('"firewall-backend": "iptables"');
  expect(await ensure(closed)).toEqual({ code: 'engineRefused', message: advice });
  expect(await ensure(front)).toMatchObject({ code: 'none' });
  expect(networks.warnings).toEqual([advice]);
  const facts = await run(auditDataPlane(networks, { collisions: () => [] }, signal));
  expect(facts.refusedInternal).toEqual(['closed']);
});
