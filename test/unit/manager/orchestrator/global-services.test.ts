// Shows that the index of global services matches a full scan, even when services change while it
// is read.
import { expect, test } from 'vitest';

import { deleteOp } from '../../../../manager/store/ops.ts';
import { GlobalServices, isGlobal } from '../../../../manager/orchestrator/slot/global-services.ts';
import { Table } from '../../../../proto/gen/objects.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';

const globalSpec = parseServiceSpec(new Map([['mode', 'global']]));
const replicatedSpec = parseServiceSpec(new Map([['replicas', '0']]));

test('global services are known as they come, change and go', () => {
  const rig = new DeciderRig();
  const index = new GlobalServices();
  const watcher = rig.fixture.store.watch(undefined, () => undefined);
  const follow = (): void => {
    const take = watcher.take();
    if (take.kind === 'events') for (const event of take.events) index.follow(event);
  };
  const check = (names: readonly string[]): void => {
    follow();
    expect(index.in(rig.view)).toEqual(rig.view.services().filter(isGlobal));
    expect(index.in(rig.view).map(({ current }) => current.spec.name)).toEqual(names);
  };
  for (let n = 0; n < 300; n += 1)
    rig.service(`web-${n}`, n % 100 === 0 ? globalSpec : replicatedSpec);
  const steps = index.restart(rig.view);
  steps.next();
  rig.service('early', globalSpec);
  follow();
  while (steps.next().done !== true);
  check(['early', 'web-0', 'web-100', 'web-200']);
  rig.service('agent', globalSpec);
  check(['agent', 'early', 'web-0', 'web-100', 'web-200']);
  rig.fixture.change({ ops: [deleteOp(Table.services, 'early')] });
  check(['agent', 'web-0', 'web-100', 'web-200']);
});
