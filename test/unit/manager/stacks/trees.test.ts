import { afterEach, describe, expect, test } from 'vitest';

import { systemCalendar } from '../../../../common/platform/calendar.ts';
import { treeStream } from '../../../../common/pure/stacks/tree-mounts.ts';
import { acceptedStream, connectWithHello } from '../../../../proto/streams/connect.ts';
import { admitService } from '../../../../manager/controlapi/services/admission.ts';
import { deadlines } from '../../../../manager/deadlines.ts';
import { TreeArchives } from '../../../../manager/stacks/files/tree-archives.ts';
import {
  endSeedChange,
  expiryChange,
  seedChange,
  treeGraceMs,
  uploadChange,
  wantChange,
} from '../../../../manager/stacks/files/tree-changes.ts';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { privilegedSetting } from '../../../../manager/specs/services/privileged.ts';
import { newSeed, Table } from '../../../../proto/gen/objects.ts';
import { fixedEntropy, testCipher } from '../../../lib/manager/consensus.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { HomesRig, volumeSpec } from '../../../lib/manager/homes-rig.ts';
import { ManagerGroup } from '../../../lib/manager/manager-group.ts';
import { chunkIdsOf, manyFiles, treeOf } from '../../../lib/trees.ts';
import { encodePatch } from '../../../../common/pure/stacks/tree-patch.ts';

const [one, two] = ['1', '2'].map((digit) => digit.repeat(64));
const files = (label, more = {}) => ({ mounts: [], labels: { 'shoal.files': label }, ...more });

function cluster() {
  const rig = new HomesRig();
  const apply = (change) => change.ops.length > 0 && rig.fixture.change(change);
  const upload = (hash, facts = {}) =>
    apply(
      uploadChange(rig.view, {
        hash,
        nodeId: 'n1',
        hasSetId: false,
        isFile: false,
        wantedAtMs: rig.fixture.wallMs,
        ...facts,
      }),
    );
  return { rig, apply, upload };
}

describe('the label shoal.files', () => {
  test('becomes part of the task, which needs a node that knows it', () => {
    const { rig, upload } = cluster();
    upload(one);
    rig.create('web', files(` ro:${one}:/etc//a%2Cb%25/ ,rw:${one}:/m0`, { mounts: ['conf'] }));
    const { spec } = rig.serviceNamed('web').current;
    expect(spec.task.container.trees).toMatchObject([
      { hash: one, target: '/etc/a,b%', writable: false },
      { hash: one, target: '/m0', writable: true },
    ]);
  });

  test.each([
    [`ro:${two}:/a`, 'has not been uploaded'],
    [`ro:${one}:a`, 'invalid value'],
    [`ro:${one}:/a/..`, 'invalid value'],
    ['ro:../x:/a', 'invalid value'],
    [`rw:${one}:/a`, 'needs a named volume at /a'],
    [`ro:${one}:/m0`, 'duplicate mount point'],
    [`ro:${one}:/a,ro:${one}:/a/`, 'duplicate mount point'],
  ])('%s is refused', (label, message) => {
    const { rig, upload } = cluster();
    upload(one);
    expect(() => rig.create('web', files(label, { mounts: ['conf'] }))).toThrow(message);
  });

  test('may name a pending tree in a plan', () => {
    const request = { kind: 'create', id: 's', spec: volumeSpec('web', files(`ro:${one}:/a`)) };
    const { spec } = admitService(cluster().rig.view, request, {
      calendar: systemCalendar,
      role: 'admin',
      pendingTrees: [one],
    });
    expect(spec.task.container.trees).toHaveLength(1);
  });

  test('has no effect if an older release stored it', () => {
    const { rig } = cluster();
    rig.createOld('web', files('anything'));
    rig.change('web', files('anything', { replicas: 2 }));
    expect(rig.serviceNamed('web').current.spec.task.container.trees).toEqual([]);
  });

  test("keeps setuid bits only in an admin's own service", () => {
    const { rig, apply, upload } = cluster();
    upload(one, { hasSetId: true });
    const options = files(`ro:${one}:/a`);
    const request = { kind: 'create', id: 's', spec: volumeSpec('theirs', options) };
    apply(admitService(rig.view, request, { calendar: systemCalendar, role: 'operator' }));
    rig.change('theirs', { ...options, replicas: 2 });
    rig.create('own', options);
    const specs = ['theirs', 'own'].map((name) => rig.serviceNamed(name).current.spec);
    expect(specs.map(({ task }) => task.container.trees[0].keepsSetId)).toEqual([false, true]);
    expect(specs.map(privilegedSetting)).toEqual([undefined, expect.stringContaining('setuid')]);
  });
});

describe('an unused tree', () => {
  function ageing() {
    const { rig, apply, upload } = cluster();
    const after = (ms) => {
      rig.advance(ms);
      apply(expiryChange(rig.view, rig.fixture.wallMs));
      return rig.view.rows(Table.fileTrees).map(({ id }) => id);
    };
    upload(one);
    upload(two);
    return { rig, apply, after };
  }

  test('is removed after the grace time, unless a spec or a previous spec has it', () => {
    const { rig, after } = ageing();
    rig.create('web', files(`ro:${one}:/a`));
    rig.change('web', files(''));
    rig.run(20_000);
    expect(after(treeGraceMs - 30_000)).toEqual([one, two]);
    expect(after(30_000)).toEqual([one, two]);
    expect(() => rig.create('late', files(`ro:${two}:/a`))).toThrow('has not been uploaded');
    expect(after(61_000)).toEqual([one]);
  });

  test('stays while it is a seed, and when a client asks for it', () => {
    const { rig, apply, after } = ageing();
    apply(seedChange(rig.view, one, newSeed({ volume: 'data' })));
    after(treeGraceMs + 1);
    apply(wantChange(rig.view, [two], rig.fixture.wallMs));
    expect(after(61_000)).toEqual([one, two]);
  });
});

describe('a seed', () => {
  const seed = newSeed({ volume: 'data' });

  test("goes to the first task's node, and to no task after it has ended", () => {
    const { rig, apply, upload } = cluster();
    upload(one);
    upload(two);
    apply(seedChange(rig.view, one, seed));
    rig.create('db');
    rig.copy(rig.live('db').nodeId, 'data', { empty: true });
    apply(seedChange(rig.view, two, seed));
    expect(rig.view.rows(Table.fileTrees).map(({ spec }) => spec.seeds.length)).toEqual([0, 1]);
    expect(assignmentOf(rig.view, rig.live('db')).volumesToSeed).toEqual(['data']);
    apply(endSeedChange(rig.view, 'data'));
    expect(assignmentOf(rig.view, rig.live('db')).volumesToSeed).toEqual([]);
    expect(() => seedChange(rig.view, one, seed)).toThrow('volume data is in use by a task on');
  });

  test('is refused for a volume with data, and if it is one file', () => {
    const { rig, upload } = cluster();
    upload(one);
    upload(two, { isFile: true });
    expect(() => seedChange(rig.view, two, seed)).toThrow('must be a directory');
    rig.copy('n2', 'data', { empty: false });
    expect(() => seedChange(rig.view, one, seed)).toThrow('volume data already has data on');
  });
});

describe("the managers' copies", () => {
  const { hash, archive } = treeOf({ key: 'correct horse '.repeat(50_000) });
  const path = `/trees/${hash}`;
  let group: ManagerGroup;
  afterEach(async () => {
    expect(group.failures).toEqual([]);
    await group.end();
  });
  const trees = (number) => group.manager(number).api.trees;
  const holders = (number) =>
    group.manager(number).view.row(Table.fileTrees, hash)?.spec.holders.length;
  const stored = (number, name = hash) => {
    const place = {
      disk: group.treeDisk(number),
      directory: '/trees',
      cipher: testCipher(),
      entropy: fixedEntropy(1),
    };
    return group.run(
      Array.fromAsync(new TreeArchives(place).read(name)).then((all) => Buffer.concat(all)),
    );
  };
  const fetchAs = async (nodeId) => {
    const channel = group.members[0].life.server.channel({ nodeId, clusterId: '', role: 'worker' });
    const hello = { handler: treeStream, request: Buffer.from(hash) };
    using stream = await acceptedStream(
      await connectWithHello(channel, hello, context.signal),
      group.clock,
      context.signal,
    );
    return await stream.read();
  };

  test('are encrypted, on a majority before the upload ends, and reach new and returning managers', async () => {
    group = await ManagerGroup.of(3);
    await group.kill(3);
    await expect(group.run(trees(2).upload(context, one, archive))).rejects.toThrow(
      `has the hash ${hash}`,
    );
    expect(await group.run(trees(2).missing(context, [hash]))).toEqual([hash]);
    await group.run(trees(2).upload(context, hash, archive));
    expect(holders(2)).toBe(2);
    expect(await group.run(trees(1).missing(context, [hash]))).toEqual([]);
    expect(Buffer.from(await group.run(group.treeDisk(1).readFile(path))).includes('horse')).toBe(
      false,
    );
    await group.restart(3);
    await group.join();
    await group.clock.advanceUntil(() => holders(1) === 4, 30_000);
    for (const number of [3, 4]) expect((await stored(number)).equals(archive)).toBe(true);
    await expect(group.run(fetchAs(group.members[1].nodeId))).rejects.toThrow(
      'no task on the node mounts',
    );
  });

  describe('of edited trees', () => {
    const many = manyFiles(500);
    const [first, second, third] = [{}, { a: '2' }, { a: '2', '00000/00009/00190.js': '3' }].map(
      (edits) => treeOf({ ...many, ...edits }),
    );
    const patchOf = (tree, base, known = chunkIdsOf(base.archive)) =>
      Buffer.concat(encodePatch(tree.archive, chunkIdsOf(tree.archive), known, base.hash));
    const upload = (tree, body, caller = context) =>
      group.run(trees(1).upload(caller, tree.hash, body));
    const edit = async (tree, base) =>
      upload(tree, patchOf(tree, base, await group.run(trees(1).chunks(context, base.hash))));
    const filesOn = (number) => group.run(group.treeDisk(number).list('/trees'));

    test('are patches on every manager, and are copied again when a base is lost', async () => {
      group = await ManagerGroup.of(2);
      await upload(first, first.archive);
      await edit(second, first);
      await edit(third, second);
      await edit(first, third);
      for (const number of [1, 2]) {
        const large = (await filesOn(number)).filter(({ bytes }) => bytes > 200_000);
        expect(large.map(({ name }) => name)).toEqual([first.hash]);
        expect((await stored(number, third.hash)).equals(third.archive)).toBe(true);
      }
      await group.run(group.treeDisk(2).remove(`/trees/${first.hash}`));
      await group.clock.advance(70_000);
      expect((await stored(2, third.hash)).equals(third.archive)).toBe(true);
    });

    test('keep the file of an expired base for as long as they need it', async () => {
      group = await ManagerGroup.of(1);
      await upload(first, first.archive);
      await edit(second, first);
      await edit(third, second);
      await group.run(trees(1).seed(context, 'data', second.hash));
      await group.clock.advance(treeGraceMs + 300_000);
      expect(group.manager(1).view.rows(Table.fileTrees)).toHaveLength(1);
      expect(await filesOn(1)).toHaveLength(2);
      expect((await stored(1, second.hash)).equals(second.archive)).toBe(true);
    });

    test("need a base of the stack token's own, and the right hash", async () => {
      group = await ManagerGroup.of(1);
      const [own, other] = ['shop', 'blog'].map((one) => ({
        ...context,
        scope: { stacks: [one] },
      }));
      const patch = patchOf(second, first);
      await upload(first, first.archive, own);
      await expect(upload(second, patch, other)).rejects.toThrow('has not been uploaded');
      await expect(upload(third, patch, own)).rejects.toThrow(`has the hash ${second.hash}`);
      for (const ranges of ['', '{}\n', '[[0,-1]]\n', '[[0,1e12]]\n', '[[1e9,5]]\n'])
        await expect(
          upload(second, Buffer.from(`shoal-patch 1 ${first.hash}\n${ranges}`), own),
        ).rejects.toThrow('damaged');
      await upload(second, patch, own);
    });
  });

  test('a larger upload waits longer for its copies', async () => {
    group = await ManagerGroup.of(2);
    const large = treeOf({ key: 'x'.repeat(4_000_000) });
    const disk = group.treeDisk(2);
    const rename = disk.rename.bind(disk);
    disk.rename = (...args) =>
      group.clock.sleep(deadlines.treeCopiesMs + 2000, context.signal).then(() => rename(...args));
    await group.run(trees(1).upload(context, large.hash, large.archive));
    expect(await group.run(trees(1).missing(context, [large.hash]))).toEqual([]);
  });

  test('a node whose task has ended in the store is not told that no seed is pending', async () => {
    group = await ManagerGroup.of(1);
    const call = { peer: { nodeId: group.members[0].nodeId }, signal: context.signal };
    const find = () => group.run(trees(1).findSeed({ volume: 'data' }, call));
    expect((await find()).seed).toBeUndefined();
    await group.run(trees(1).upload(context, hash, archive));
    await group.run(trees(1).seed(context, 'data', hash));
    await expect(find()).rejects.toThrow('volume data is not to be filled on this node');
  });

  test('that are all lost are a problem until the next upload', async () => {
    group = await ManagerGroup.of(1);
    const kinds = async () =>
      (await group.run(group.manager(1).api.problems.list(context))).map(({ Kind }) => Kind);
    await group.run(trees(1).upload(context, hash, archive));
    await group.run(trees(1).seed(context, 'data', hash));
    expect(await kinds()).not.toContain('files-missing');
    const disk = group.treeDisk(1);
    await group.run(disk.open(path, 'write').then((file) => file.truncate(256 * 1024 + 28)));
    await expect(stored(1)).rejects.toThrow('damaged');
    await group.clock.advanceUntil(() => holders(1) === 0, 90_000);
    expect(await kinds()).toContain('files-missing');
    expect(await group.run(trees(1).missing(context, [hash]))).toEqual([hash]);
    await group.run(trees(1).upload(context, hash, archive));
    expect(await kinds()).not.toContain('files-missing');
  });
});
