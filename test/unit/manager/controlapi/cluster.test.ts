// Uses the settings of the cluster as the HTTP API does, over a real store, and shows which are refused.
import { beforeEach, expect, test } from 'vitest';
import { asId } from '../../../../common/pure/ids.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { ControlApi } from '../../../../manager/api.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import {
  newAuthority,
  newAuthorityKeys,
  newCluster,
  newClusterLifecycle,
} from '../../../../proto/gen/objects.ts';
import { newClusterSpec } from '../../../../proto/gen/specs.ts';
import { context, ControlRig, noLogs } from '../../../lib/manager/control-rig.ts';
import { StoreProposer } from '../../../lib/manager/store-proposer.ts';
import { noCa } from '../../../lib/fakes/no-signer.ts';

let rig: ControlRig;

const clusterSpec = newClusterSpec({
  name: 'default',
  nodeCertExpiryNs: 7_776_000e9,
  heartbeatPeriodNs: 5e9,
});
const heartbeatRange = 'heartbeat time period must be between 1s and 1h0m0s';

beforeEach(() => {
  rig = new ControlRig();
  const cluster = newCluster({
    id: 'c',
    spec: clusterSpec,
    lifecycle: newClusterLifecycle({ level: newestLevel }),
  });
  const keys = newAuthorityKeys({ workerJoinToken: 'w', managerJoinToken: 'm' });
  rig.proposer.fixture.change({
    ops: [
      createOp({ kind: 'cluster', value: cluster }),
      createOp({ kind: 'authority', value: newAuthority({ id: 'c', keys }) }),
    ],
  });
});

test('the cluster is shown, with its tokens apart', async () => {
  expect(await rig.api.getCluster(context)).toMatchObject({ meta: { id: 'c' }, spec: clusterSpec });
  expect(await rig.api.getJoinTokens(context)).toEqual({ worker: 'w', manager: 'm' });
});

test.each([
  [{ name: 'x' }, 'invalidSpec', 'swarm spec must be named "default"'],
  [{ nodeCertExpiryNs: 1 }, 'invalidSpec', 'minimum certificate expiry time is: 1h0m0s'],
  [{ heartbeatPeriodNs: -1 }, 'invalidSpec', 'heartbeat time period cannot be a negative duration'],
  // Heartbeat periods mistakenly given in seconds or milliseconds, where the API expects
  // nanoseconds.
  [{ heartbeatPeriodNs: 5 }, 'invalidSpec', heartbeatRange],
  [{ heartbeatPeriodNs: 3_601e9 }, 'invalidSpec', heartbeatRange],
  [
    { labels: new Map([['big', 'x'.repeat(limits.specBytes)]]) },
    'invalidSpec',
    'swarm spec is too large: 196645 bytes, at most 196608: shorten Labels or TaskDefaults',
  ],
])('the cluster is not updated with %j', async (fields, code, message) => {
  const { meta } = await rig.api.getCluster(context);
  const wanted = { ...clusterSpec, ...fields };
  await expect(rig.api.updateCluster(context, meta.version, wanted)).rejects.toMatchObject({
    code,
    message,
  });
});

test('the cluster is updated in sequence only', async () => {
  const { meta } = await rig.api.getCluster(context);
  const wanted = { ...clusterSpec, taskHistoryRetentionLimit: 9 };
  await rig.api.updateCluster(context, meta.version, wanted);
  expect((await rig.api.getCluster(context)).spec.taskHistoryRetentionLimit).toBe(9);
  await expect(rig.api.updateCluster(context, meta.version, wanted)).rejects.toMatchObject({
    code: 'outOfSequence',
  });
});

test('other updates keep the key of autolock', async () => {
  const update = async (autoLockManagers: boolean, unlockKey = false): Promise<string> => {
    const { meta } = await rig.api.getCluster(context);
    const spec = { ...clusterSpec, autoLockManagers };
    await rig.api.updateCluster(context, meta.version, spec, { unlockKey });
    return await rig.api.getUnlockKey(context);
  };
  expect(await update(false, true)).toBe('');
  const key = await update(true);
  expect(key).toMatch(/^SWMKEY-1-/);
  expect(await update(true)).toBe(key);
  expect(await update(false)).toBe('');
});

test('a cluster that is not there is not found', async () => {
  const proposer = new StoreProposer();
  const empty = new ControlApi({
    ca: noCa,
    proposer,
    logs: noLogs,
    leaderNodeId: () => '',
    isReachable: () => true,
    canGo: () => true,
    newSetId: proposer.newSetId,
    newServiceId: () => asId<'service'>('s'),
  });
  await expect(empty.getCluster(context)).rejects.toMatchObject({ code: 'notFound' });
  await expect(empty.getJoinTokens(context)).rejects.toMatchObject({ code: 'notFound' });
});
