/** Shows which attachments count as stopped while a container goes through its life on a fake engine. */
import { expect, test } from 'vitest';

import { seededRandom } from '../../../../common/pure/random.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { StoppedAttachments } from '../../../../worker/attachments/stopped-attachments.ts';
import { FakeEngine } from '../../../lib/fakes/engine/fake-engine.ts';
import { memberOf, overlay, serviceOf } from '../../../lib/worker/network-fixture.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

test('an attachment is stopped from the end of its container until the next start', async () => {
  await using group = new TaskGroup();
  const { signal } = group;
  const clock = new VirtualClock();
  const images = [{ reference: 'db:latest', isLocal: true }];
  const engine = new FakeEngine({ clock, random: seededRandom(1), images });
  const watch = new StoppedAttachments({ nodeId: 'node1', engine, clock });
  const changes = [];
  group.spawn('watch', () => watch.run(() => changes.push([...watch.stopped]), signal));
  const after = async (step) => {
    await Promise.all([step, clock.advance(100)]);
    return changes.splice(0);
  };
  const front = overlay('front', 50);
  await after(
    engine.createNetwork({ Name: 'front', IPAM: { Config: [{ Subnet: front.subnet }] } }, signal),
  );
  expect(engine.callCount('events')).toBe(0);

  watch.follow([{ ...serviceOf(0, [front], [memberOf(1, 21, [front])]), serviceId: 't21' }]);
  expect(await after()).toEqual([]);
  const NetworkingConfig = {
    EndpointsConfig: { front: { IPAMConfig: { IPv4Address: '10.50.0.21' } } },
  };
  const body = { Image: 'db:latest', HostConfig: { NetworkMode: 'front' }, NetworkingConfig };
  expect(await after(engine.createContainer('db', body, signal))).toEqual([]);
  expect(await after(engine.startContainer('db', signal))).toEqual([]);
  expect(await after(engine.exitContainer('db', 1))).toEqual([['t21']]);
  expect(await after(engine.startContainer('db', signal))).toEqual([[]]);
  expect(await after(engine.dropContainer('db'))).toEqual([['t21']]);
});
