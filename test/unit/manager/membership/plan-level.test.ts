// Shows that the cluster level rises only when every manager supports the next one.
import { beforeEach, expect, test } from 'vitest';
import { planLevel } from '../../../../manager/membership/plan-level.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import {
  newCluster,
  newClusterLifecycle,
  newNodeDescription,
  newNodeLifecycle,
  newNodeStatus,
} from '../../../../proto/gen/objects.ts';
import { NodeRole } from '../../../../proto/gen/specs.ts';
import { StoreFixture } from '../../../lib/manager/store-fixture.ts';

const next = newestLevel + 1;

let fixture: StoreFixture;

beforeEach(() => {
  fixture = new StoreFixture();
  const lifecycle = newClusterLifecycle({ level: newestLevel });
  fixture.change({
    ops: [createOp({ kind: 'cluster', value: newCluster({ id: 'c', lifecycle }) })],
  });
  node('one', NodeRole.manager, next);
  node('old worker', NodeRole.worker, newestLevel);
});

function node(id: string, role: NodeRole, levelMax: number): void {
  fixture.node(id, {
    status: newNodeStatus({ description: newNodeDescription({ hostname: id, levelMax }) }),
    lifecycle: newNodeLifecycle({ role }),
  });
}

test('all managers can apply it: it is next', () => {
  node('two', NodeRole.manager, next + 1);
  expect(planLevel(fixture.view, next + 1)).toMatchObject({
    ops: [{ op: { value: { value: { value: { level: next } } } } }],
  });
});

test('one manager cannot, or has not said so: all wait for it', () => {
  node('two', NodeRole.manager, newestLevel);
  expect(planLevel(fixture.view, next)).toBeUndefined();
});

test('an older manager that joins meanwhile keeps the level', () => {
  const { reads = [] } = planLevel(fixture.view, next) ?? {};
  node('two', NodeRole.manager, newestLevel);
  expect(fixture.apply({ reads }).outcome.kind).toBe('refused');
});

test('this version knows no further one: nothing is raised', () => {
  expect(planLevel(fixture.view, newestLevel)).toBeUndefined();
});
