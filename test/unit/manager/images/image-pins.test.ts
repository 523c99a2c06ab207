// Which digest a release runs, and how the leader pins an image that a failed lookup has left without one.
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { choosePin } from '../../../../manager/images/pins/pin-choice.ts';
import { ImagePinner } from '../../../../manager/images/pins/pin-job.ts';
import { admitService } from '../../../../manager/controlapi/services/admission.ts';
import { unpinnedImageRisks } from '../../../../manager/reports/risks/unpinned-images.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import { newTaskStatus } from '../../../../proto/gen/objects.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const [old, moved] = ['a', 'b'].map((one) => `sha256:${one.repeat(64)}`);
let rig;
/** What the registry answers; undefined while it is silent. */
let digest;

beforeEach(() => {
  rig = new ReleasesRig();
  digest = undefined;
  rig.caller.lookUpImage = async () =>
    digest ? { kind: 'found', digest, platforms: [] } : { kind: 'unpinned', message: 'no answer' };
});

const images = () =>
  [...rig.view.tasks()]
    .filter(isLive)
    .map((task) => assignmentOf(rig.view, task).spec.container.image);
const risks = () => unpinnedImageRisks(rig).map(({ cause }) => cause);
const always = { db: { pull_policy: 'always' } };

async function unary(_, { containerId }) {
  if (containerId) return { digests: [old] };
  if (digest === undefined) throw new ShoalError('timeout', 'no answer');
  return { digest, architectures: [] };
}

async function startPinner(answer = unary) {
  for (const { id, reportedState: state } of Array.from(rig.view.tasks())) {
    const value = newTaskStatus({ state, containerId: id });
    rig.fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value })] });
  }
  const clock = new VirtualClock();
  const stop = new AbortController();
  const { proposer } = rig;
  const parts = { proposer, newSetId: proposer.newSetId, clock, subscribe: () => () => undefined };
  const running = new ImagePinner({ ...parts, channelTo: () => ({ unary: answer }) }, 0).run(
    stop.signal,
  );
  onTestFinished(async () => {
    stop.abort(new Error('ended'));
    await running.catch((error: unknown) => {
      if (error !== stop.signal.reason) throw error;
    });
  });
  await clock.settle();
  return clock;
}

function updateImage(image) {
  const { id: ref, current } = rig.named('db');
  const { task } = current.spec;
  const spec = { ...current.spec, task: { ...task, container: { ...task.container, image } } };
  rig.fixture.change(admitService(rig.view, { ...current, kind: 'update', ref, spec }, {}));
  rig.run(30_000);
}

describe("a plan's answers", () => {
  test.each([moved, undefined])('hold although the registry then says %s', async (later) => {
    digest = old;
    const { Lookups } = await rig.plan(always);
    digest = later;
    await rig.deploy(always, { options: { Lookups } });
    expect(images()).toEqual([`db:1@${old}`]);
  });

  test('are refused if they are edited, or those of another stack', async () => {
    digest = old;
    const { Lookups } = await rig.plan(always);
    const edited = { Lookups: Lookups.replace(old, moved) };
    await expect(rig.start(always, { options: edited })).rejects.toThrow('plan it again');
    await expect(rig.start(always, { name: 'b', options: { Lookups } })).rejects.toThrow(
      'plan it again',
    );
  });
});

describe('after a failed lookup', () => {
  const pair = { db: { deploy: { replicas: 2 } } };

  /** Gives each node a pulled copy of every tag, and what its own lookup finds. */
  function playNodes(copies, found = {}) {
    rig.answerCall = ({ name }, _, id) => {
      if (name.endsWith('lookUpImage') && found[id]) return { digest: found[id] };
      if (name.endsWith('describeImage') && copies[id]) return {};
      if (name.endsWith('readOrigin') && copies[id]) return { digests: [copies[id]] };
      throw new ShoalError('notFound', 'not here');
    };
  }

  test('the replicas run the digest that the nodes have pulled', async () => {
    playNodes({ n1: old });
    await rig.deploy(pair);
    expect(images()).toEqual([`db:1@${old}`, `db:1@${old}`]);
  });

  test('different copies are refused, unless the service may run on only one of them', async () => {
    playNodes({ n1: old, n2: moved });
    expect((await rig.plan(pair)).Errors).toMatchObject([
      { Message: expect.stringMatching(/different images.*"shoal push --from n1 db:1"/) },
    ]);
    await rig.deploy({ db: { deploy: { placement: { constraints: ['node.id==n2'] } } } });
    expect(images()).toEqual([`db:1@${moved}`]);
  });

  test('a worker asks the registry, and its answer holds for the release', async () => {
    playNodes({ n1: old, n2: old }, { n1: moved });
    const { Lookups } = await rig.plan(pair);
    playNodes({ n1: old, n2: old });
    await rig.deploy(pair, { options: { Lookups } });
    expect(images()).toEqual([`db:1@${moved}`, `db:1@${moved}`]);
  });
});

test('an unpinned image is named until the registry answers, and nothing restarts', async () => {
  const project = { db: {}, job: { deploy: { mode: 'replicated-job' } } };
  expect((await rig.deploy(project)).Plan.Warnings[0].Message).toMatch(/^no answer.*newer image/);
  const clock = await startPinner();
  await clock.advance(2000);
  const named = expect.stringContaining('not pinned to a digest (its registry does not answer)');
  expect(risks()).toEqual([named, named]);
  expect((await rig.plan(project)).Warnings).toMatchObject([
    { Message: named },
    { Message: named },
  ]);
  digest = old;
  await clock.advance(10_000);
  rig.run(30_000);
  expect(risks()).toEqual([]);
  expect(await rig.plan(project)).toMatchObject({ Unchanged: true, Warnings: [] });
  expect(rig.started).toHaveLength(2);
});

test('replicas that cannot be pinned cost one lookup a day for each digest', async () => {
  await rig.deploy({ db: { deploy: { replicas: 2 } } });
  let lookups = 0;
  const clock = await startPinner(async (_, { containerId }) => {
    if (containerId) return { digests: [containerId] };
    lookups += 1;
    return { digest: moved, architectures: [] };
  });
  await clock.advance(1_000_000);
  expect([lookups, risks()]).toEqual([3, [expect.stringContaining('different images')]]);
});

describe('a late pin', () => {
  beforeEach(async () => {
    await rig.deploy({ db: {} });
    digest = old;
    await startPinner();
  });

  test('gives way to a pull only if the tag has moved, and returns with a rollback', async () => {
    expect((await rig.plan(always)).Unchanged).toBe(true);
    digest = moved;
    await rig.deploy(always);
    expect(images()).toEqual([`db:1@${moved}`]);
    await rig.rollBack();
    expect(images()).toEqual([`db:1@${old}`]);
  });

  test('is named by a forced update, which would otherwise pull', () => {
    const { id: ref, current } = rig.named('db');
    const spec = { ...current.spec, task: { ...current.spec.task, forceUpdate: 7 } };
    const { result } = admitService(rig.view, { ...current, kind: 'update', ref, spec }, {});
    expect(result).toContainEqual(expect.stringContaining(`keep the pinned image db:1@${old}`));
  });

  test('does not return when a deploy names the tag again', async () => {
    await rig.deploy({ db: { image: 'db:2' } });
    digest = undefined;
    await rig.deploy({ db: {} });
    expect(images()).toEqual(['db:1']);
  });

  test('is not for a tag that was set without resolution', async () => {
    digest = moved;
    await rig.deploy(always);
    updateImage('db:1');
    await startPinner();
    expect(images()).toEqual(['db:1']);
  });
});

const both = ['amd64', 'arm64'];
const obstacle = (text) => ({ digest: '', obstacle: expect.stringContaining(text) });
const pin = (one) => ({ digest: one, obstacle: '' });

test.each([
  ['the tag', [['new'], ['old', 'new']], false, pin('new')],
  ['an older image', [['old'], ['old']], true, pin('old')],
  ['a manifest of an index', [['amd', 'old']], false, pin('old')],
  ['an image for one of two architectures', [['amd']], false, obstacle('every node')],
  ['an image that the registry has deleted', [['gone']], false, obstacle('every node')],
  ['two images', [['old'], ['new']], true, obstacle('different')],
  ['a pulled and a built image', [['new'], []], false, obstacle('different')],
  ['a built image', [[]], false, 'local'],
  ['images built in containerd stores', [['x'], ['y']], true, 'local'],
])('the pin of replicas that run %s', async (_, replicas, mayBeLocal, expected) => {
  const registry = { new: both, old: both, amd: ['amd64'] };
  const nodes = ['x86_64', 'aarch64'].map((architecture) => ({
    status: { description: { platform: { architecture } } },
  }));
  const origins = replicas.map((digests) => ({ digests, mayBeLocal }));
  const chosen = await choosePin(origins, nodes, async (suffix) => {
    const name = suffix.slice(1) || 'new';
    return { digest: name in registry ? name : '', architectures: registry[name] };
  });
  expect(chosen).toEqual(expected);
});
