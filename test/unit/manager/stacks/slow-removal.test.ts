import { expect, it } from 'vitest';
import { removalStep } from '../../../../manager/volumes/api/remove-copies.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const volumes = { data: { name: 'shop_data' } };
const mount = { type: 'volume', source: 'data', target: '/files' };

it.each([
  ['its task uses a long grace period', { stopMs: 100_000, deleteMs: 0 }],
  ['its node needs minutes to delete it', { stopMs: 0, deleteMs: 200_000 }],
])("removes a stack's volume if %s", async (_, { stopMs, deleteMs }) => {
  const rig = new ReleasesRig();
  await rig.deploy({ app: { volumes: [mount], stop_grace_period: '2m' } }, { volumes });
  rig.hostPaths = { n1: {} };
  const remove = rig.api.volumes.remove.bind(rig.api.volumes);
  rig.api.volumes.remove = (context, request) =>
    rig.apiClock.sleep(deleteMs, context.signal).then(() => remove(context, request));
  const removal = rig.api.stacks.remove(rig.caller, 'shop', true);
  for (let ms = 0; ms < stopMs + deleteMs + 5000; ms += 1000) {
    await rig.apiClock.advance(1000);
    rig.playsNodes = ms >= stopMs;
    rig.run(1000);
  }
  expect(await removal).toMatchObject({ RemovedVolumes: ['shop_data'], Warnings: [] });
});

it('does not wait out a grace period on a stalled node', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ app: { volumes: [mount], stop_grace_period: '1h' } }, { volumes });
  rig.playsNodes = false;
  rig.nodeDescription('n1', { engineAvailable: false });
  let removal;
  void rig.api.stacks.remove(rig.caller, 'shop', true).then((result) => (removal = result));
  for (let seconds = 0; seconds < 40; seconds += 1) {
    await rig.apiClock.advance(1000);
    rig.run(1000);
  }
  expect(removal?.Warnings).toEqual([expect.stringContaining('its node n1 is impaired')]);
});

it('waits for a deletion only while the engine of its node answers', async () => {
  const rig = new ReleasesRig();
  const parts = { ca: { clock: rig.apiClock }, proposer: { view: rig.view } };
  let failure;
  removalStep(parts, 'n1', new AbortController().signal, ({ signal, deadlineMs }) =>
    rig.apiClock.sleep(deadlineMs, signal),
  ).catch((error: unknown) => (failure = error));
  await rig.apiClock.advance(100_000);
  expect(failure).toBeUndefined();
  rig.nodeDescription('n1', { engineAvailable: false });
  await rig.apiClock.advance(46_000);
  expect(failure?.code).toBe('timeout');
});
