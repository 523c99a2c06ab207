// Demotes and immediately removes a manager, as docs/guides/nodes.md describes. The removal needs no
// retry, and the remaining managers keep working.
import { expect, test } from 'vitest';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { context, spec } from '../../lib/manager/control-rig.ts';
import { ManagerGroup } from '../../lib/manager/manager-group.ts';

/** Demotes and removes the node of manager `goes` through another one. */
async function takeOut(group: ManagerGroup, goes: number, via: number): Promise<void> {
  const { api } = group.manager(via);
  const nodeId = group.members[goes - 1]?.nodeId ?? '';
  const { meta, spec: before } = await api.getNode(context, nodeId);
  await api.updateNode(context, nodeId, meta.version, { ...before, role: NodeRole.worker });
  await api.removeNode(context, nodeId, true);
  await api.createService(context, spec('after'));
}

test.each([
  [2, 'leads'],
  [2, 'follows'],
  [3, 'leads'],
  [3, 'follows'],
])('one of %d managers goes, which %s', async (size, place) => {
  const group = await ManagerGroup.of(size);
  await group.clock.advance(2000);
  const leader = await group.untilLeader();
  const follower = group.living.find((number) => number !== leader) ?? 0;
  const [goes, via] = place === 'leads' ? [leader, follower] : [follower, leader];
  let ended: unknown;
  takeOut(group, goes, via).then(
    () => (ended = 'done'),
    (error: unknown) => (ended = error),
  );
  await group.clock.advanceUntil(() => ended !== undefined, 10_000);
  expect(ended).toBe('done');
  expect(group.manager(via).view.nodes()).toHaveLength(size - 1);
  await group.end();
});
