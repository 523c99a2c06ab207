// Tests a manager's certificate renewal against a real in-memory CA: which managers it asks, in
// which order, and what it reports to the roles.
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { noMetrics } from '../../../../common/ports/metrics.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { renewExpiredLabel } from '../../../../common/pure/labels/labels.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { MemoryRpcServer } from '../../../../common/run/rpc/memory-channel.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { clusterHandlers } from '../../../../manager/rpc/cluster-handlers.ts';
import { Renewer } from '../../../../node/daemon/certificates/renewer.ts';
import type { Credentials } from '../../../../node/roles/identity.ts';
import { newSessionMessage } from '../../../../proto/gen/dispatcher.ts';
import { newNodeLifecycle } from '../../../../proto/gen/objects.ts';
import { NodeRole } from '../../../../proto/gen/specs.ts';
import { CaRig, type Member } from '../../../lib/manager/ca-rig.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const dayMs = 86_400_000;
let rig: CaRig;
let node: Member;
let group: TaskGroup;
let events: string[];
let offered: Credentials | 'expelled';
let gauges: Map<string, () => number>;
let world: { isPeerUp: boolean; isDiskFull: boolean; skewMs: number };

beforeEach(async () => {
  rig = await CaRig.found();
  node = await rig.join('manager');
  [group, events, gauges] = [new TaskGroup(), [], new Map()];
  world = { isPeerUp: true, isDiskFull: false, skewMs: 0 };
});

afterEach(async () => {
  await group[Symbol.asyncDispose]();
});

/** A manager that notes each request for a certificate under `name`. */
function managerNamed(name: string) {
  const machines = { requireHolder: () => undefined };
  const handlers = clusterHandlers({ joining: rig.joining, machines }).map((handler) => ({
    ...handler,
    handle: (request, call) => {
      if (name === 'peer' && !world.isPeerUp) throw new ShoalError('unavailable', 'down');
      if (handler.method.name !== 'Joining/root') events.push(`${name} ${handler.method.name}`);
      return handler.handle(request, call);
    },
  }));
  const channel = new MemoryRpcServer(handlers, rig.clock).channel(node);
  return Object.assign(channel, { [Symbol.asyncDispose]: async () => undefined });
}

function start() {
  const identity = {
    current: { ...node, managers: [{ nodeId: 'peer', address: 'peer:2377' }] },
    change: async (changes) => {
      identity.current = { ...identity.current, ...changes };
      if (world.isDiskFull) throw new ShoalError('storageFailed', 'no space left');
    },
  };
  const renewer = new Renewer({
    identity,
    net: { dialer: { dial: () => managerNamed('peer') }, renew: () => events.push('in use') },
    nets: {
      dialJoin: () => managerNamed('peer'),
      open: () => ({
        dialer: { dial: () => managerNamed('peer') },
        [Symbol.asyncDispose]: async () => undefined,
      }),
    },
    managersAt: [],
    localManager: () => managerNamed('own'),
    membershipChanged: (outcome) => {
      offered = outcome;
      events.push(`offered ${outcome.role ?? outcome}`);
    },
    isExpelled: () => false,
    degraded: () => events.push('degraded'),
    recovered: () => events.push('recovered'),
    clock: { ...rig.wallClock, wallMs: () => rig.wallMs + world.skewMs },
    random: seededRandom(1),
    log: new KeptLog(),
    metrics: {
      ...noMetrics,
      gauge: ({ name }, read) => gauges.set(name, read) && (() => undefined),
    },
  });
  group.spawn('renewer', (signal) => renewer.run(signal));
  return { renewer, identity };
}

/**
 * Advances both real and virtual time until `holds` is true, because signing takes real time and
 * backoff virtual time.
 */
async function until(holds: () => boolean): Promise<void> {
  const check = async (): Promise<void> => {
    await rig.clock.advance(20);
    expect(holds()).toBe(true);
  };
  await vi.waitFor(check, { timeout: 50_000, interval: 1 });
}

test('a renewal has a new key, is used only once it is on disk, and shows in the metrics', async () => {
  rig.wallMs += 80 * dayMs;
  world.isDiskFull = true;
  const { renewer, identity } = start();
  renewer.handleSession(newSessionMessage());
  await until(() => /no space left/.test(renewer.warning));
  expect(events).toEqual(['peer Certificates/renew']);
  world.isDiskFull = false;
  await until(() => events.includes('in use'));
  expect(identity.current.privateKeyPem).not.toBe(node.privateKeyPem);
  const expiry = gauges.get('shoal_node_certificate_expiry_timestamp_seconds');
  expect([expiry(), renewer.warning]).toEqual([
    Math.floor((rig.wallMs + 90 * dayMs) / 1000),
    undefined,
  ]);
});

test('an expired manager signs for itself only when no other one responds', async () => {
  rig.wallMs += 100 * dayMs;
  world.isPeerUp = false;
  start();
  await until(() => events.includes('in use'));
  expect(events).toEqual(['own Joining/reissue', 'in use']);
});

test('the refusal of another manager is final until the setting changes', async () => {
  await rig.update({ labels: new Map([[renewExpiredLabel, 'false']]) });
  rig.wallMs += 100 * dayMs;
  const { renewer } = start();
  await until(() => events.includes('degraded'));
  expect(renewer.warning).toMatch(/expired at .* "shoal ca --renew-expired allow"/);
  await rig.update({ labels: new Map() });
  await until(() => events.includes('recovered'));
  expect(events).not.toContain('own Joining/reissue');
});

test('a manager whose own clock is wrong names both times, and signs nothing', async () => {
  world.skewMs = 365 * dayMs;
  const { renewer, identity } = start();
  await until(() => events.includes('degraded'));
  expect(renewer.warning).toMatch(/the clock of this node says .* and the manager's says/);
  expect(events).not.toContain('own Joining/reissue');
  expect(identity.current.certificatePem).toBe(node.certificatePem);
});

test('a certificate of another role goes to the role state machine', async () => {
  const value = newNodeLifecycle({ role: NodeRole.worker });
  rig.proposer.fixture.change({ ops: [putValue(node.nodeId, { kind: 'nodeLifecycle', value })] });
  rig.wallMs += 100 * dayMs;
  const { identity } = start();
  await until(() => events.includes('offered worker'));
  expect(identity.current.certificatePem).toBe(node.certificatePem);
});

test('a worker that was promoted after it expired gets the unlock key with its role', async () => {
  await rig.update({ autoLockManagers: true });
  node = { ...(await rig.join('worker')), advertiseAddress: '10.0.0.9:2377' };
  const value = newNodeLifecycle({ role: NodeRole.manager, raftId: 9 });
  rig.proposer.fixture.change({ ops: [putValue(node.nodeId, { kind: 'nodeLifecycle', value })] });
  rig.wallMs += 100 * dayMs;
  start();
  await until(() => events.includes('offered manager'));
  expect(offered).toMatchObject({ raftId: 9, unlockKey: expect.stringMatching(/^SWMKEY-1-/) });
});
