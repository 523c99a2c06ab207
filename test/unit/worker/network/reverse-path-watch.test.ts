import { expect, it, onTestFinished } from 'vitest';

import { tunnelDevice } from '../../../../common/pure/net/data-plane.ts';
import { newNetworkUpdate } from '../../../../proto/gen/dispatcher.ts';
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
const path = `/proc/sys/net/ipv4/conf/${tunnelDevice}/rp_filter`;

/** Starts a node. @returns a function that makes its new tunnel strict once a millisecond, and counts the repairs */
async function startNode() {
  const { engine, clock, run } = makeWorld();
  const kernel = new FakeKernel({ engine, address: '10.99.0.1', mtu: 1500 });
  const watchers = new Set();
  let value = '2';
  const commands = {
    run: (command, inner) => {
      if (command.args.includes(`net.ipv4.conf.${tunnelDevice}.rp_filter=2`)) value = '2';
      return kernel.run(command, inner);
    },
  };
  const hostFiles = {
    read: (file) => (file === path ? value : ''),
    stamp: () => '',
    watch: (files, written) => {
      if (files.includes(path)) watchers.add(written);
      return { [Symbol.dispose]: () => watchers.delete(written) };
    },
  };
  const networks = plainNetworks(engine, clock, { commands, hostFiles });
  await networks.probe(signal);
  const ending = new AbortController();
  const running = networks.run(ending.signal);
  onTestFinished(async () => {
    ending.abort();
    await running;
  });
  const update = newNetworkUpdate({ complete: true, topology: topologyOf([ingress]), put: [site] });
  await run(networks.apply(update, signal));
  await clock.advance(500);
  return async (writes) => {
    let repairs = 0;
    for (let i = 0; i < writes; i++) {
      value = '1';
      for (const written of watchers) written();
      await clock.advance(1);
      if (value === '2') repairs++;
    }
    return repairs;
  };
}

it('undoes each of several writes to a new device at once', async () => {
  const repairsOf = await startNode();
  expect(await repairsOf(6)).toBe(6);
});

it('repairs ten times a second while a program insists on its value', async () => {
  const repairsOf = await startNode();
  await repairsOf(50);
  expect(await repairsOf(1000)).toBe(10);
});
