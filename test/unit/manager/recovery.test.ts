// Shows what a forced recovery writes: the other managers become workers without Raft ids, and the
// revision jumps ahead.
import { expect, test } from 'vitest';
import { asId } from '../../../common/pure/ids.ts';
import { newClaim } from '../../../proto/gen/changeset.ts';
import {
  newCluster,
  newClusterLifecycle,
  newNode,
  newNodeLifecycle,
} from '../../../proto/gen/objects.ts';
import { newClusterSpec, newNodeSpec, NodeRole } from '../../../proto/gen/specs.ts';
import { laterIncarnation, recoverySet } from '../../../manager/bootstrap/recovery.ts';
import { createOp } from '../../../manager/store/ops.ts';
import { removedRaftIds } from '../../../manager/store/raft-ids.ts';
import { StoreProposer } from '../../lib/manager/store-proposer.ts';

const signal = new AbortController().signal;

const base = { term: 0, actor: { kind: 'user', name: 't' }, reason: '', traceId: '' } as const;
const self = { nodeId: asId<'node'>('n2'), raftId: 2, managerAddress: 'n2:9', recoversAs: 3 };

function manager(id: string, raftId: number, wanted: NodeRole = NodeRole.manager) {
  const role = raftId === 0 ? NodeRole.worker : NodeRole.manager;
  return createOp({
    kind: 'node',
    value: newNode({
      id,
      spec: newNodeSpec({ role: wanted }),
      lifecycle: newNodeLifecycle({ role, raftId, managerAddress: `${id}:1` }),
    }),
  });
}

/**
 * Creates a store with the managers `n1`, `n3` and `second`.
 * @param owners the nodes that hold the Raft ids, starting at 1
 */
async function founded(second = manager('n2', 2), owners = ['n1', 'n2', 'n3']) {
  const proposer = new StoreProposer();
  await proposer.submit(
    {
      ...base,
      id: 'founding',
      reads: [],
      claims: owners.map((owner, at) => newClaim({ space: 'raft-id', key: String(at + 1), owner })),
      ops: [
        createOp({
          kind: 'cluster',
          value: newCluster({
            id: 'c',
            spec: newClusterSpec({ name: 'default' }),
            lifecycle: newClusterLifecycle({ level: 1, incarnation: 4 }),
          }),
        }),
        manager('n1', 1),
        second,
        manager('n3', 3),
      ],
    },
    signal,
  );
  return proposer;
}

test('the cluster begins another incarnation with one manager', async () => {
  const proposer = await founded();
  const { view } = proposer;
  const before = view.revision;
  const set = recoverySet(view, self, asId<'set'>('recovery'));
  expect((await proposer.submit(set, signal)).kind).toBe('done');
  expect(view.cluster()?.lifecycle.incarnation).toBe(5);
  expect(view.revision).toBe(before + 2 ** 32);
  const roles = view.nodes().map(({ id, spec, lifecycle }) => [id, spec.role, lifecycle.raftId]);
  expect(roles).toEqual([
    ['n1', NodeRole.worker, 0],
    ['n2', NodeRole.manager, 2],
    ['n3', NodeRole.worker, 0],
  ]);
  expect(view.node(self.nodeId)?.lifecycle.managerAddress).toBe('n2:9');
  expect(removedRaftIds(view)).toEqual([1, 3]);
  expect(
    (
      await proposer.submit(
        { ...base, id: 'x', reads: [], claims: [], ops: [manager('n4', 4)] },
        signal,
      )
    ).kind,
  ).toBe('done');
  expect(view.revision).toBe(before + 2 ** 32 + 1);
});

test.each([
  ['was being demoted', manager('n2', 2, NodeRole.worker), 'n2', 2, [1, 3]],
  ['was demoted', manager('n2', 0, NodeRole.worker), 'c', 2, [1, 3]],
  ['has another raft id than its log knows', manager('n2', 2), 'n2', 9, [1, 2, 3]],
])('the last manager is one by its row too, where it %s', async (_, row, owner, raftId, gone) => {
  const proposer = await founded(row, ['n1', owner, 'n3']);
  const { view } = proposer;
  const set = recoverySet(view, { ...self, raftId }, asId<'set'>('recovery'));
  expect((await proposer.submit(set, signal)).kind).toBe('done');
  const role = NodeRole.manager;
  expect(view.node(self.nodeId)).toMatchObject({ spec: { role }, lifecycle: { role, raftId } });
  expect(view.claimOwner('raft-id', String(raftId))).toBe('n2');
  expect(new Set(removedRaftIds(view))).toEqual(new Set(gone));
});

test('the later of two recoveries counts, whatever both knew; and each is later than what it recovers, whatever the clock says', () => {
  expect(laterIncarnation(7, 2000.5)).toBe(2000);
  expect(laterIncarnation(1, 3000)).toBe(3000);
  expect(laterIncarnation(3000, 2000)).toBe(3001);
});
