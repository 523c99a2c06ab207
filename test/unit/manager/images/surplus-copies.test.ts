// Shows which copies of an image three nodes may remove when they all ask at once.
import { expect, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { keeperTag } from '../../../../common/pure/images/image-reference.ts';
import { selectSurplus } from '../../../../manager/images/pushed/surplus-copies.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import { newContainerSpec, newTaskSpec } from '../../../../proto/gen/specs.ts';
import { context, ControlRig, spec } from '../../../lib/manager/control-rig.ts';

const id = `sha256:${'1'.repeat(64)}`;
const pinned = `app:1@${id}`;
const all = ['a', 'b', 'c'];
const hourMs = 3_600_000;
const { releaseSucceeded, releaseRunning } = objects.ReleaseState;
const specOf = (container) =>
  spec('web', { task: newTaskSpec({ container: newContainerSpec(container) }) });

/** Returns the holders that keep their copy at hour 100. The only release of the stack `s` began at hour 50. */
async function keepers({ holders = all, released, state = releaseSucceeded, runsOn, pushed }) {
  const rig = new ControlRig();
  const { fixture } = rig.proposer;
  const create = (kind, value) => fixture.change({ ops: [createOp({ kind, value })] });
  const description = objects.newNodeDescription({ engineAvailable: true });
  const status = objects.newNodeStatus({ state: objects.NodeState.nodeReady, description });
  for (const node of all) fixture.node(node, { status });
  const history = [
    objects.newRelease({
      id: 'r',
      number: 1,
      state,
      startedAtMs: 50 * hourMs,
      endedAtMs: Number(state !== releaseRunning),
    }),
  ];
  create('stack', objects.newStack({ id: 's', releases: objects.newStackReleases({ history }) }));
  const part = objects.newReleasePartSpec({
    stack: 's',
    releaseId: 'r',
    service: specOf(released),
  });
  create('releasePart', objects.newReleasePart({ id: 'r/0', spec: part }));
  if (runsOn !== undefined)
    fixture.task('t', {
      serviceId: await rig.create(specOf({ image: pinned })),
      desired: objects.newTaskDesired({ state: objects.TaskState.running }),
      status: objects.newTaskStatus({ state: objects.TaskState.running }),
      placement: objects.newTaskPlacement({ nodeId: runsOn }),
    });
  const versions = (pushed ?? []).map(([stack, hour]) =>
    objects.newImageVersion({ imageId: id, stack, pushedAtMs: hour * hourMs }),
  );
  create(
    'pushedImage',
    objects.newPushedImage({
      id: 'i',
      spec: objects.newPushedImageSpec({ tag: 'own:1', versions }),
    }),
  );
  const image = { id, names: pushed ? [keeperTag(id)] : [pinned, 'app:1'] };
  const channelTo = (node) => ({
    unary: async (_, request) => {
      if (!holders.includes(node) || !image.names.includes(request.image))
        throw new ShoalError('notFound', 'No such image');
    },
  });
  const query = { ...context, view: rig.proposer.view, wallMs: 100 * hourMs, nodes: { channelTo } };
  const list = { images: [], pushed: pushed ? [image] : [], spares: [image] };
  const lists = await Promise.all(
    holders.map((nodeId) => selectSurplus({ ...query, nodeId }, list)),
  );
  return holders.filter((_, at) => Object.values(lists[at]).flat().length === 0);
}

test('one copy of the image of an old release stays, whichever nodes have it', async () => {
  for (const holders of ['a', 'b', 'c', 'ab', 'ac', 'bc', 'abc'])
    expect(await keepers({ holders: holders.split(''), released: { image: pinned } })).toHaveLength(
      1,
    );
});

test("a service's image stays where it runs, and everywhere while it does not run", async () => {
  for (const runsOn of all) expect(await keepers({ runsOn })).toEqual([runsOn]);
  expect(await keepers({ runsOn: '' })).toEqual(all);
});

test.each([
  ['of a release in progress', 3, { released: { image: pinned }, state: releaseRunning }],
  ["that needs a release's own login", 3, { released: { image: pinned, registryAuth: 'x' } }],
  ['without a digest', 3, { released: { image: 'app:1' } }],
  ['built before all kept releases', 0, { pushed: [['s', 49]] }],
  ['built for a kept release', 1, { pushed: [['s', 49]], released: { image: pinned } }],
  ['built for a later release', 1, { pushed: [['s', 51]] }],
  ['that a deploy has just pushed', 3, { pushed: [['new', 100]] }],
  ['built for a stack that is gone', 0, { pushed: [['gone', 70]] }],
  [
    'that was also pushed by hand',
    1,
    {
      pushed: [
        ['s', 1],
        ['', 1],
      ],
    },
  ],
  ['that the store does not know', 3, { pushed: [] }],
])('of an image %s, %i copies stay', async (_, count, facts) => {
  expect(await keepers(facts)).toHaveLength(count);
});
