// Shows that a VIP released by one service is offered to services whose allocation failed.
import { expect, test } from 'vitest';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { newNetwork, newNetworkAllocation } from '../../../../proto/gen/objects.ts';
import {
  newNetworkAttachmentConfig,
  newNetworkSpec,
  newTaskSpec,
} from '../../../../proto/gen/specs.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';

test('a service that leaves a network wakes those that found no address in it', () => {
  const rig = new DeciderRig();
  const value = newNetwork({
    id: 'back',
    spec: newNetworkSpec({ name: 'back' }),
    network: newNetworkAllocation({ subnet: '10.0.0.0/30', gateway: '10.0.0.1', vni: 4096 }),
  });
  rig.fixture.change({ ops: [createOp({ kind: 'network', value })] });
  const task = newTaskSpec({ networks: [newNetworkAttachmentConfig({ target: 'back' })] });
  for (const id of ['first', 'second']) {
    rig.service(id, { task });
    rig.settle(new Allocator(), `service/${id}`);
  }
  rig.update('first', {});
  const watcher = rig.fixture.store.watch(undefined, () => undefined);
  rig.settle(new Allocator(), 'service/first');
  const take = watcher.take();
  const events = take.kind === 'events' ? take.events : [];
  expect(events.flatMap((event) => new Allocator().keysOf(event, rig.view))).toEqual([
    'service/second',
  ]);
});
