import { expect, it } from 'vitest';

import { limits } from '../../../../common/pure/limits.ts';
import { signal } from '../../../lib/worker/executor-world.ts';
import { back, serving, settleMs } from '../../../lib/worker/network-host.ts';

const periodMs = limits.networkReconcileMs + settleMs;
const device = 'shb-front000000';

it.each([
  [{ isUp: false }, `link set dev ${device} up`],
  [{ subnetRoute: '' }, `route append 10.50.0.0/24 dev ${device} proto kernel src 10.50.0.1`],
])('repairs a bridge with %j once, and tells the doctor until then', async (damage, line) => {
  const { kernel, clock, networks, writes, repairs, run } = await serving();
  Object.assign(kernel.devices.find(device), damage);
  expect((await run(networks.audit(signal))).repairs).toEqual([`ip ${line}`]);
  await clock.advance(2 * periodMs);
  expect(writes()).toEqual([line]);
  expect([...repairs]).toEqual(['bridge']);
});

it('reports a deleted bridge with containers until it is back, and replaces an empty one', async () => {
  const { kernel, clock, networks, run } = await serving();
  await run(networks.ensure(back, signal));
  const used = kernel.devices.find(device);
  used.isDeleted = true;
  kernel.devices.find('shb-back0000000').isDeleted = true;
  await clock.advance(periodMs);
  expect(kernel.devices.find('shb-back0000000').callsNetfilter).toBe(true);
  expect(networks.warnings).toEqual([expect.stringMatching(/network front .*restart docker/)]);
  expect((await run(networks.audit(signal))).failure).toBe(networks.warnings[0]);
  used.isDeleted = false;
  networks.forget();
  await clock.advance(1000);
  expect(networks.warnings).toEqual([]);
});

it('does not report a bridge that is missing for a moment, however many passes see it', async () => {
  const { kernel, clock, networks } = await serving();
  const link = kernel.devices.find(device);
  for (let pass = 0; pass < 20; pass += 1) {
    link.isDeleted = pass % 5 > 0;
    networks.forget();
    await clock.advance(500);
    expect(networks.warnings).toEqual([]);
  }
});

it('reports that IP forwarding is off, and leaves the setting alone', async () => {
  const { kernel, clock, networks, ran } = await serving();
  kernel.isForwarding = false;
  await clock.advance(periodMs);
  expect(networks.warnings).toEqual([expect.stringContaining('sysctl -w net.ipv4.ip_forward=1')]);
  expect(ran.flatMap(({ args }) => args).join()).not.toContain('ip_forward=');
  kernel.isForwarding = true;
  await clock.advance(periodMs);
  expect(networks.warnings).toEqual([]);
});
