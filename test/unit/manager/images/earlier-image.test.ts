import { expect, test } from 'vitest';

import { earlierImage } from '../../../../manager/images/pushed/earlier-image.ts';
import { pushChange } from '../../../../manager/images/pushed/pushed-image.ts';
import { submitChange } from '../../../../manager/proposer/submit.ts';
import { newImageVersion, newNodeStatus, NodeState } from '../../../../proto/gen/objects.ts';
import { context, ControlRig } from '../../../lib/manager/control-rig.ts';

const idOf = (digit: number) => `sha256:${String(digit).repeat(64)}`;
const rig = new ControlRig();
rig.proposer.fixture.node('up', { status: newNodeStatus({ state: NodeState.nodeReady }) });
rig.proposer.fixture.node('down', { status: newNodeStatus({ state: NodeState.nodeDown }) });
const pushes = [
  ['shop', 'shop-web:latest', 'up'],
  ['shop', 'shop-web:latest', 'up'],
  ['shop', 'shop-web:latest', 'down'],
  ['shop', 'api:5ad1', 'up'],
  ['blog', 'api:77fe', 'up'],
];
for (const [at, [stack, tag, holder]] of pushes.entries()) {
  const version = newImageVersion({ imageId: idOf(at), stack, holders: [holder], pushedAtMs: at });
  const change = (view) => pushChange(view, { id: `id${at}`, tag, version });
  await submitChange({ proposer: rig.proposer, newSetId: () => `set${at}` }, context, change);
}

test.for([
  ['the newest version that a live node has', undefined, 'shop', 'shop-web:latest', 1, false],
  ["the stack's last build under another tag", undefined, 'shop', 'api:9c2b', 3, false],
  ["another stack's build of the repository", undefined, 'wiki', 'api:9c2b', 4, false],
  [
    'the same service, for a preview',
    { stacks: ['shop*'] },
    'shop-pr-7',
    'shop-pr-7-web:latest',
    1,
    true,
  ],
  ['none for a new service', undefined, 'shop', 'shop-cron:latest'],
  ["none of another stack's, for a token", { stacks: ['wiki'] }, 'wiki', 'api:77fe'],
])('the earlier image is %s', ([, scope, stack, tag, at, IsGuess]) => {
  const expected = at === undefined ? {} : { Earlier: `${pushes[at][1]}@${idOf(at)}`, IsGuess };
  expect(earlierImage(rig.proposer.view, scope, { stack, tag })).toEqual(expected);
});
