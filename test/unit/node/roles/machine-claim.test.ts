import { expect, onTestFinished, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { machineError } from '../../../../common/pure/cluster/machine-verdict.ts';
import { isOnCard, readMarks, recognizeMachine } from '../../../../node/identity/machine.ts';
import { MachineClaim } from '../../../../node/roles/machine-claim.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const marks = { uuid: 'u1', macs: ['m1', 'm2'], kernel: 'k1' };
const known = recognizeMachine(undefined, marks);

test.each([
  ['a restarted daemon', {}, 'holder'],
  ['a reboot', { kernel: 'k2' }, 'holder'],
  ['a reboot before the network is up', { kernel: 'k2', macs: [] }, 'holder'],
  ['one new network card', { kernel: 'k2', macs: ['m2', 'm3'] }, 'holder'],
  ['cards that were changed without a reboot', { macs: ['m3'] }, 'holder'],
  ['another virtual machine', { kernel: 'k2', uuid: 'u2' }, 'new'],
  ['another container on the same host', { kernel: 'k2', macs: ['m3'] }, 'new'],
])('%s (%j) is %s', (_, changes, state) => {
  const now = recognizeMachine(known, { ...marks, ...changes });
  expect(now.state).toBe(state);
  expect(now.id === known.id).toBe(state === 'holder');
  expect(now.boot === known.boot).toBe(!('kernel' in changes));
});

test.each([
  ['a random hardware address', { macs: ['m3'] }, 'holder'],
  ['a restart on another host of a cloud', { uuid: 'u2' }, 'holder'],
  ['a copy in a network with the same addresses', { uuid: 'u2', macs: ['m3'] }, 'new'],
])('at the address of an only manager, %s (%j) is %s', (_, changes, state) => {
  const changed = { ...marks, kernel: 'k2', ...changes };
  const now = recognizeMachine(known, changed, true);
  expect(now).toMatchObject({ ...changed, state });
  expect(now.id === known.id).toBe(state === 'holder');
});

test('a machine that joins again after a reboot has its id again, and its clone has not', () => {
  expect(recognizeMachine(undefined, { ...marks, kernel: 'k2' }).id).toBe(known.id);
  expect(recognizeMachine(undefined, { ...marks, macs: ['m3'] }).id).not.toBe(known.id);
});

test('devices that a copy has too do not count', () => {
  const own = [{ mac: '52:54:00:00:00:01' }];
  const shared = [{ mac: '02:42:00:00:00:01' }];
  const interfaces = {
    lo: [{ mac: '00:00:00:00:00:00', address: '127.0.0.1' }],
    docker0: shared,
    shvx: shared,
    eth0: own,
  };
  expect(readMarks(interfaces).macs).toEqual([own[0].mac]);
  expect(isOnCard('127.0.0.1', interfaces)).toBe(false);
});

/** Runs the claim of a machine for `forMs`, while the only manager fails every call with `error`. */
async function claim(role, state, error, forMs = 60_000) {
  const clock = new VirtualClock();
  const stop = new AbortController();
  const seen = { hasStarted: false, reasons: [], standDowns: [] };
  const identity = {
    current: {
      nodeId: role === 'only manager' ? 'm' : 'n',
      role: role.replace('only ', ''),
      machine: { ...known, state },
      managers: [{ nodeId: 'm', address: 'm:2377' }],
    },
    change: async (changes) => Object.assign(identity.current, changes),
  };
  const unary = () => (error ? Promise.reject(error) : Promise.resolve({}));
  new MachineClaim({
    identity,
    clock,
    managersAt: [],
    dialer: { dial: () => ({ unary, [Symbol.asyncDispose]: async () => undefined }) },
    host: { standDown: async ({ stopsTasks }) => seen.standDowns.push(stopsTasks) },
    log: { at: () => undefined },
    degraded: (reason) => seen.reasons.push(reason),
  })
    .untilAdmitted(stop.signal)
    .then(
      () => (seen.hasStarted = true),
      () => undefined,
    );
  onTestFinished(() => stop.abort());
  await clock.advance(forMs);
  return { ...seen, state: identity.current.machine.state };
}

const silence = new ShoalError('unavailable', 'no connection in time');
const saying = (text) => ({ hasStarted: false, reasons: [expect.stringContaining(text)] });

test.each([
  ['worker', 'new', silence, saying('reaches their cluster port')],
  ['manager', 'new', silence, { hasStarted: true, state: 'new' }],
  ['only manager', 'new', silence, saying('run "shoal init --force-new-cluster" here')],
  ['manager', 'new', machineError('wait'), { hasStarted: false, reasons: [] }],
  ['manager', 'new', new ShoalError('notFound', 'node not found'), saying('was removed')],
  ['manager', 'refused', silence, saying('runs nothing')],
  ['worker', 'new', machineError('refused'), { state: 'refused', standDowns: [true] }],
  ['worker', 'undecided', machineError('undecided'), { hasStarted: false, standDowns: [false] }],
  ['worker', 'refused', undefined, { hasStarted: true, state: 'holder' }],
])('a %s that is %s, and gets %s', async (role, state, error, result) => {
  expect(await claim(role, state, error)).toMatchObject(result);
});

test('a new manager outwaits a restart of its original, although each call fails at once', async () => {
  expect(await claim('manager', 'new', silence, 25_000)).toMatchObject({ hasStarted: false });
});

test('a machine that the managers keep waiting says why', async () => {
  expect(await claim('manager', 'new', machineError('wait'), 180_000)).toMatchObject(
    saying('waits until that node is down'),
  );
});
