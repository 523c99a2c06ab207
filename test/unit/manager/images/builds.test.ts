import { beforeEach, describe, expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { BuildControl } from '../../../../manager/images/pushed/build-control.ts';
import { pushedFor } from '../../../../manager/images/pushed/push-rights.ts';
import { pushChange } from '../../../../manager/images/pushed/pushed-image.ts';
import { pushedVersion } from '../../../../manager/controlapi/services/image.ts';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { platformsOf } from '../../../../node/httpapi/release-images.ts';
import { newImageVersion, newVolumeInventory } from '../../../../proto/gen/objects.ts';
import { newPlatform } from '../../../../proto/gen/specs.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig, requestOf } from '../../../lib/manager/releases-rig.ts';

const admin = { ...context, role: 'admin' };
const operator = { ...context, role: 'operator' };
const token = { ...operator, scope: { stacks: ['shop'], grants: [] } };
const idOf = (digit) => `sha256:${String(digit).repeat(64)}`;
const linux = (architecture) => newPlatform({ os: 'linux', architecture });
const Tag = 'web:1';
let rig: ReleasesRig, builds: BuildControl, held: string[];

beforeEach(() => {
  [rig, held] = [new ReleasesRig(), []];
  const { proposer } = rig;
  const unary = async (_, { reference }) => {
    if (reference) throw new ShoalError('notFound', 'only an archive has it');
    return { held };
  };
  const nodes = { channelTo: () => ({ unary }) };
  builds = new BuildControl({ proposer, newSetId: proposer.newSetId, ...nodes });
});

function push(digit, more = {}) {
  const fields = { imageId: idOf(digit), platform: linux('amd64'), holders: ['n1'], stack: 'shop' };
  const { ops, claims } = pushChange(rig.view, {
    id: 'i',
    tag: Tag,
    version: newImageVersion({ ...fields, ...more }),
  });
  rig.fixture.change({ ops, claims });
  held.push(idOf(digit));
}

const record = (digit, key, caller = admin) =>
  builds.record(caller, 'shop', { Tag, ID: idOf(digit), Key: key?.repeat(64) });
const find = (key, stack = 'shop') => builds.find(operator, stack, { Tag, Keys: [key.repeat(64)] });

describe("a build's key", () => {
  beforeEach(async () => {
    push(1);
    await record(1, 'a');
  });

  test('finds its image only in its stack, and while a node has it', async () => {
    push(1);
    expect(await find('a')).toEqual({ ID: idOf(1), StoresKeys: true, NewestLost: false });
    expect([(await find('b')).ID, (await find('a', 'other')).ID]).toEqual([undefined, undefined]);
    expect(JSON.stringify(await rig.api.images.list(admin))).not.toContain('aaaa');
    held = [];
    expect(await find('a')).toEqual({ StoresKeys: true, NewestLost: true });
  });

  test('moves to the image of a forced build', async () => {
    push(2);
    await record(2, 'a');
    await record(1, 'b');
    expect([(await find('a')).ID, (await find('b')).ID]).toEqual([idOf(2), idOf(1)]);
  });

  test.each([
    ['a stack token', token],
    ['an operator', operator],
  ])('lets %s go back in its stack only', async (_, caller) => {
    push(2);
    await record(2, undefined, caller);
    await record(1, undefined, caller);
    const ids = ['shop', 'other'].map((stack) => pushedVersion(rig.view, Tag, { stack }).imageId);
    expect(ids).toEqual([idOf(1), idOf(2)]);
  });

  test("is refused if malformed, or for another stack's image", async () => {
    push(2, { stack: 'other', isConfined: true });
    await expect(record(2, 'b', token)).rejects.toThrow('no longer has that image');
    await expect(record(1, 'x')).rejects.toThrow('SHA-256');
  });
});

describe('in a mixed cluster', () => {
  const addArm = (id) =>
    rig.node(id, { description: { platform: linux('aarch64'), volumes: newVolumeInventory() } });
  const choose = (more = {}) =>
    builds.platform(admin, 'shop', {
      Services: [{ Name: 'web', Constraints: [], Volumes: [], ...more }],
    });
  const onArm = { placement: { constraints: ['node.hostname==a1'] } };
  beforeEach(() => addArm('a1'));

  test('an image is for the most nodes that may run it, and keeps its platform', async () => {
    expect(await choose()).toEqual({ Platform: 'linux/amd64', Others: ['linux/arm64'] });
    expect(await choose({ Constraints: onArm.placement.constraints })).toEqual({
      Platform: 'linux/arm64',
      Others: [],
    });
    push(1, { platform: linux('arm64') });
    await rig.deploy({ web: { deploy: { replicas: 3 } } });
    expect([...rig.view.tasks()].map(({ nodeId }) => nodeId)).toEqual(['a1', 'a1', 'a1']);
    expect((await choose()).Platform).toBe('linux/arm64');
  });

  test('an image is for the home of its volume', async () => {
    const volumes = [{ type: 'volume', source: 'data', target: '/data' }];
    await rig.deploy(
      { db: { volumes, deploy: onArm } },
      { volumes: { data: { name: 'shop_data' } } },
    );
    expect((await choose({ Volumes: ['shop_data'] })).Platform).toBe('linux/arm64');
  });

  test('a plan moves a service to the platform of its next image', async () => {
    push(1);
    await rig.deploy({ web: {} });
    const web = { platform: 'linux/arm64', deploy: onArm };
    const plan = await rig.plan({ web }, { options: { PendingImages: [{ Tag }] } });
    expect(plan.Errors).toEqual([]);
    expect(plan.Services[0].Changes).toEqual([
      'an image for linux/arm64 is pushed',
      'constraints +node.hostname==a1',
    ]);
  });

  test("a registry's image for ARM alone stays off x86 nodes", () => {
    const platforms = platformsOf(
      new JsonFields({ Platforms: [{ os: 'linux', architecture: 'arm' }] }),
    );
    expect(platforms).toEqual([linux('armv7l'), linux('arm64')]);
  });
});

test("a release stores and renews the client's login, without a restart or showing it", async () => {
  const withLogin = (RegistryAuth) => ({
    options: { Services: [{ ...requestOf({ web: {} }).Services[0], RegistryAuth }] },
  });
  for (const login of ['b25l', 'dHdv', undefined]) {
    const result = await rig.deploy({ web: {} }, withLogin(login));
    expect(JSON.stringify(result)).not.toMatch(/b25l|dHdv/);
  }
  expect(rig.named('web').current.spec.task.container.registryAuth).toBe('dHdv');
  expect(rig.started).toHaveLength(1);
  expect((await rig.plan({ web: {} }, withLogin('a\r\nb'))).Errors[0].Message).toContain('base64');
});

describe('a tag that two deploys of one stack push at once', () => {
  const own = (digit) => ({ options: { BuiltImages: [{ Tag, ID: idOf(digit) }] } });

  test('gives a release its own image', async () => {
    push(1);
    push(2);
    await rig.deploy({ web: {} }, own(1));
    expect(rig.named('web').current.spec.task.container).toMatchObject({
      image: `${Tag}@${idOf(1)}`,
      pushedImage: true,
    });
  });

  test("gives an operator's release its own image", async () => {
    push(1, { isConfined: true });
    push(2, { isConfined: true });
    rig.caller.context = operator;
    await rig.deploy({ web: {} }, own(1));
    expect(rig.named('web').current.spec.task.container.image).toBe(`${Tag}@${idOf(1)}`);
  });

  test("is refused if that image is gone, or is a stack token's that an admin names", async () => {
    push(1, { isConfined: true });
    push(2, { isConfined: true });
    const errors = async (digit) =>
      JSON.stringify((await rig.plan({ web: {} }, own(digit))).Errors);
    for (const digit of [1, 3]) expect(await errors(digit)).toContain('another push has replaced');
    expect(await errors(2)).toBe('[]');
    const { Errors } = await rig.plan({ web: { privileged: true } }, own(2));
    expect(Errors[0].Message).toContain('a stack token has pushed');
  });
});

describe('a tag that two stacks build', () => {
  const built = (web = {}) => ({
    options: { Services: requestOf({ web }).Services.map((one) => ({ ...one, Built: true })) },
  });
  const runs = async (more = built()) => {
    await rig.deploy({ web: {} }, more);
    return rig.named('web').current.spec.task.container.image.split('@')[1];
  };
  const staging = { stack: 'staging' };

  test("means the stack's own build or a plain push, and without `build` the newest", async () => {
    push(1);
    push(2, staging);
    const listed = await rig.api.images.list(admin, 'shop');
    expect(listed.filter(({ Own }) => Own)).toMatchObject([{ ID: idOf(1), Current: false }]);
    await record(1, undefined, operator);
    expect(await runs()).toBe(idOf(1));
    push(3, { stack: '' });
    push(1, staging);
    push(4, staging);
    expect([await runs(), await runs({})]).toEqual([idOf(3), idOf(4)]);
  });

  test('keeps an equal build that an older version has recorded for the other stack', async () => {
    push(1);
    push(2, staging);
    await runs({});
    push(3, staging);
    expect((await rig.plan({}, built())).Unchanged).toBe(true);
  });

  test('comes from its registry or is refused, until the stack has built it', async () => {
    push(2, staging);
    const { lookUpImage } = rig.caller;
    rig.caller.lookUpImage = () => lookUpImage('web:silent');
    await expect(runs()).rejects.toThrow('only another stack has built web:1');
    rig.caller.lookUpImage = lookUpImage;
    expect(await runs()).toBe((await lookUpImage(Tag)).digest);
  });

  test("gives a privileged service no stack token's build", async () => {
    push(1, { isConfined: true });
    push(2, staging);
    await expect(runs(built({ cap_add: ['SYS_ADMIN'] }))).rejects.toThrow(
      'a stack token has pushed',
    );
  });
});

const mounting = { volumes: [{ type: 'volume', source: 'v', target: '/data' }] };

describe.each([
  ["a privileged service's volume", { web: mounting, root: { ...mounting, privileged: true } }, []],
  ['a volume that maps a host path', { web: mounting }, ['shop_v']],
  ['a privileged sidecar', { web: {}, root: { pid: 'service:web', privileged: true } }, []],
])("an operator's image for a service with %s", (_, services, hostPathVolumes) => {
  const more = { volumes: { v: { name: 'shop_v' } } };
  beforeEach(() => {
    rig.nodeDescription('n2', { volumes: newVolumeInventory({ hostPathVolumes }) });
  });

  test('cannot be pushed', async () => {
    await rig.deploy(services, more);
    expect(() => pushedFor(rig.view, operator, { stack: 'shop', tag: Tag })).toThrow('admin role');
  });

  test("is refused in an admin's deploy, if it was pushed first", async () => {
    push(1, { isConfined: true });
    expect((await rig.plan(services, more)).Errors).toMatchObject([
      { Service: 'web', Message: expect.stringContaining(`has pushed ${Tag}`) },
    ]);
  });
});
