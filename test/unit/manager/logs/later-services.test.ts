import { expect, test } from 'vitest';

import { logRequest } from '../../../../manager/logs/log-target.ts';
import { newTaskPlacement, TaskState } from '../../../../proto/gen/objects.ts';
import { newServiceSpec } from '../../../../proto/gen/specs.ts';
import { containerOf, LogRig } from '../../../lib/worker/log-rig.ts';

test.each([
  [[], ['shop_api up', 'shop_db up']],
  [['web', 'db'], ['shop_db up']],
])("a stack's followed logs for %j include its later services", async (names, expected) => {
  await using rig = new LogRig();
  const { fixture } = rig.proposer;
  const selector = { kind: 'services', refs: ['web'], later: { stack: 'shop', names } };
  const client = await rig.read({ follow: true }, logRequest(fixture.view, selector, {}).target);
  for (const name of ['shop_api', 'shop_db', 'blog_db']) {
    const labels = new Map([['com.docker.stack.namespace', name.split('_')[0]]]);
    fixture.service(name, { spec: newServiceSpec({ name, labels }) });
    const placement = newTaskPlacement({ nodeId: 'one', placedAtMs: 1 });
    fixture.task(name, { serviceId: name, placement });
    await rig.container(name, 'one');
    rig.setState(name, TaskState.running);
    rig.at('one').engine.write(containerOf(name), 'up');
    await rig.clock.advance(1000);
  }
  expect(client.texts).toEqual(expected);
});
