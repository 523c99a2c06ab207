// A state from before a volume's standby must not start its service on an old plain copy.
import { expect, test } from 'vitest';
import { offerPairs } from '../../../../manager/standby/placement/pair-offer.ts';
import { putHome } from '../../../../manager/volumes/rules/changes.ts';
import { lostHomeHold } from '../../../../manager/volumes/rules/holds.ts';
import { forcePromotion } from '../../../../manager/standby/rules/transitions.ts';
import { newKeptCopy, newPairReport, NodeState } from '../../../../proto/gen/objects.ts';
import { NodeRole } from '../../../../proto/gen/specs.ts';
import { gib, PairsRig } from '../../../lib/manager/pairs-rig.ts';

const image = (copyId) => ({
  kept: [newKeptCopy({ name: 'data', pairId: 'p', copyId, isImage: true })],
});

function withPlainCopy() {
  const rig = new PairsRig();
  rig.copy('n1', 'data', {});
  return rig;
}

test('a volume without a row is not adopted beside an image', () => {
  const rig = withPlainCopy();
  rig.reportHost('n2', image('pa'));
  rig.create('db');
  expect([rig.running('db'), rig.volume()]).toEqual([[], undefined]);
  expect(rig.error('db')).toContain('former standby on n2, and other data on n1');
});

test.each([
  ['has no image', NodeState.nodeReady, {}, ['1@n1']],
  ['is lost', NodeState.nodeDown, {}, ['1@n1']],
  ['keeps an image', NodeState.nodeReady, image('pa'), []],
  [
    'still runs the pair',
    NodeState.nodeReady,
    { pairs: [newPairReport({ name: 'data', copyId: 'pa' })] },
    [],
  ],
])('a task waits for an awaited worker, which %s', (_, state, report, running) => {
  const rig = withPlainCopy();
  rig.nodeState('n2', NodeState.nodeDisconnected);
  rig.create('db');
  expect(rig.error('db')).toContain('may have got a standby on n2');
  rig.reportHost('n2', report);
  rig.nodeState('n2', state);
  rig.run();
  expect(rig.running('db')).toEqual(running);
});

test('the old copy gets no new standby, which would end the wait', () => {
  const rig = withPlainCopy();
  for (const id of ['n1', 'n2', 'n3']) rig.nodeRole(id, NodeRole.manager);
  rig.create('db');
  rig.reportHost('n2', image('pa'));
  const request = { names: ['data'], sizes: new Map([['data', gib]]) };
  expect(offerPairs(rig.view, request)).toContain('may have newer data on n2');
});

test('an image counts however new the home is, unless the plain copy has outlived its pair', () => {
  const rig = withPlainCopy();
  rig.create('db');
  rig.reportHost('n2', image('pb'));
  const { home } = rig.volume();
  const holdWith = (fields) => {
    rig.fixture.change({ ops: [putHome('data', { ...home, ...fields })] });
    return lostHomeHold(rig.view, rig.volume())?.kind;
  };
  expect(holdWith({ sinceMs: 2 ** 50 })).toBe('needs-adoption');
  expect(holdWith({ staleCopyIds: ['pplain'] })).toBeUndefined();
  rig.reportHost('n1', image('pa'));
  expect(holdWith({})).toBeUndefined();
});

test.each([
  ['n1', 'b'],
  ['n2', 'a'],
])('an override on %s gives up the copy %s', (nodeId, other) => {
  const rig = withPlainCopy();
  rig.create('db');
  rig.pair();
  rig.fixture.change({ ops: forcePromotion(rig.view, rig.volume(), { nodeId, copyId: 'c' }, 1) });
  expect(rig.volume().home.givenUpCopyIds).toEqual([other]);
});
