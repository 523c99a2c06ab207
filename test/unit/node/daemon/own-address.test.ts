// Shows which address a node picks when its machine's addresses change, and which managers it
// notifies. The managers are in memory.
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { Wakeup } from '../../../../common/run/wakeup.ts';
import { currentPlace, isLost, withAdvertise } from '../../../../node/daemon/addresses.ts';
import type { Interfaces, Place } from '../../../../node/daemon/addresses.ts';
import { OwnAddress } from '../../../../node/daemon/own-address.ts';
import { IdentityFile } from '../../../../node/identity/identity.ts';
import type { Identity } from '../../../../node/roles/identity.ts';
import { PersistedIdentity } from '../../../../node/identity/persisted-identity.ts';
import { newSessionMessage } from '../../../../proto/gen/dispatcher.ts';
import type { SessionMessage } from '../../../../proto/gen/dispatcher.ts';
import { newNode, newNodeLifecycle, newNodeStatus } from '../../../../proto/gen/objects.ts';
import { FakeManagers } from '../../../lib/fakes/fake-cluster-net.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { addressHearMs, addressLookMs } from '../../../../node/daemon/own-address.ts';

/** Converts `{ eth0: ['10.0.0.1'] }` into the interface list that the operating system reports. */
function machine(addresses: Readonly<Record<string, readonly string[]>>): Interfaces {
  return Object.fromEntries(
    Object.entries(addresses).map(([name, list]) => [
      name,
      list.map((address) =>
        address.includes(':')
          ? {
              address,
              family: 'IPv6',
              netmask: '',
              mac: '',
              internal: false,
              cidr: null,
              scopeid: 0,
            }
          : { address, family: 'IPv4', netmask: '', mac: '', internal: false, cidr: null },
      ),
    ]),
  );
}

function placed(advertiseAddress: string, advertiseInterface = 'eth0'): Place {
  return { advertiseAddress, listenAddress: '0.0.0.0:2377', advertiseInterface };
}

describe('the place of a node', () => {
  test('is the same while an interface has its address, whatever else there is', () => {
    const interfaces = machine({ eth0: ['10.0.0.9', '10.0.0.1'], eth1: ['10.1.0.1'] });
    expect(currentPlace(placed('10.0.0.1:2377'), '', interfaces)).toBeUndefined();
  });

  test('is remembered with its interface, to follow that', () => {
    const { advertiseInterface: _, ...before } = placed('10.0.0.1:2377');
    const first = currentPlace(before, '', machine({ eth0: ['10.0.0.1'] }));
    expect(first).toEqual(placed('10.0.0.1:2377'));
    const bridged = currentPlace(placed('10.0.0.1:2377'), '', machine({ br0: ['10.0.0.1'] }));
    expect(bridged).toEqual(placed('10.0.0.1:2377', 'br0'));
  });

  test.each([
    ['10.0.0.1:2400', ['fe80::1', '169.254.3.3', '10.0.0.7'], '10.0.0.7:2400'],
    ['[2001:db8::1]:2377', ['10.0.0.7', 'fe80::1', '2001:db8::7'], '[2001:db8::7]:2377'],
  ])('%s becomes the next one of its kind on the interface, %j', (before, addresses, after) => {
    const interfaces = machine({ eth1: ['10.1.0.1', '2001:db8::99'], eth0: addresses });
    expect(currentPlace(placed(before), '', interfaces)).toEqual(placed(after));
  });

  test("stays where the interface has no address for now, and where it was never the machine's", () => {
    const interfaces = machine({ eth0: ['169.254.3.3'], eth1: ['10.1.0.1'] });
    expect(currentPlace(placed('10.0.0.1:2377'), '', interfaces)).toBeUndefined();
    expect(isLost(placed('10.0.0.1:2377'), interfaces)).toBe(true);
    expect(currentPlace(placed('203.0.113.1:2377', ''), '', interfaces)).toBeUndefined();
    expect(isLost(placed('203.0.113.1:2377', ''), interfaces)).toBe(false);
  });

  test.each([
    ['203.0.113.9', '203.0.113.9:2377', ''],
    ['203.0.113.9:2500', '203.0.113.9:2500', ''],
    ['eth1', '10.1.0.1:2377', 'eth1'],
    ['eth1:2500', '10.1.0.1:2500', 'eth1'],
    ['eth7', '10.0.0.1:2377', 'eth7'],
  ])('is where the daemon was told: %s', (asked, address, name) => {
    const interfaces = machine({ eth0: ['10.0.0.1'], eth1: ['10.1.0.1'] });
    const place = currentPlace(placed('10.0.0.1:2377'), asked, interfaces);
    expect(place).toEqual(placed(address, name));
    expect(isLost(place ?? placed(''), interfaces)).toBe(asked === 'eth7');
  });

  test('takes along who listened at the old address, unless that is still there', () => {
    const before = { ...placed('10.0.0.1:2400'), listenAddress: '10.0.0.1:2377' };
    const gone = currentPlace(before, '', machine({ eth0: ['10.0.0.7'] }));
    expect(gone?.listenAddress).toBe('10.0.0.7:2377');
    const both = currentPlace(before, '203.0.113.9', machine({ eth0: ['10.0.0.1'] }));
    expect(both?.listenAddress).toBe('10.0.0.1:2377');
  });

  test('takes along a --data-path-addr that was the old address', () => {
    const before = { ...placed('10.0.0.1:2377'), dataPath: '10.0.0.1' };
    expect(currentPlace(before, '', machine({ eth0: ['10.0.0.7'] }))?.dataPath).toBe('10.0.0.7');
  });

  test('that the daemon was told is that of a new swarm, and no other', () => {
    expect(withAdvertise({ advertiseAddress: '' }, 'eth0')).toEqual({ advertiseAddress: 'eth0' });
    expect(withAdvertise({ advertiseAddress: 'eth1' }, '')).toEqual({ advertiseAddress: 'eth1' });
    expect(() => withAdvertise({ advertiseAddress: 'eth1' }, 'eth0')).toThrow(
      'this daemon was started with --advertise-addr eth0: give the same here, or none',
    );
  });
});

describe('the managers', () => {
  let clock: VirtualClock;
  let managers: FakeManagers;
  let group: TaskGroup;
  let kept: PersistedIdentity;
  let log: KeptLog;
  let own: OwnAddress;
  let moves: string[];
  let addresses: readonly string[];

  let monitor: { printed: () => void; exit: Wakeup };
  const interfaces = vi.fn<() => ReturnType<typeof machine>>(() => machine({ eth0: addresses }));

  beforeEach(async () => {
    clock = new VirtualClock();
    managers = await FakeManagers.found(clock);
    group = new TaskGroup();
    log = new KeptLog();
    addresses = ['10.0.0.1'];
    const known = ['m1', 'm2', 'm3'].map((name, at) => ({
      nodeId: asId<'node'>(name),
      address: `${name}:2377`,
      raftId: at + 1,
    }));
    managers.managers = known;
    const identity = {
      nodeId: asId('m1'),
      role: 'manager',
      managers: known,
      ...placed('10.0.0.1:2377'),
    };
    const disk = new MemoryDisk({ random: seededRandom(1) });
    const file = new IdentityFile(disk, '/n');
    kept = new PersistedIdentity(file, identity as unknown as Identity, false);
    moves = [];
    own = new OwnAddress({
      moved: () => moves.push(kept.current.advertiseAddress),
      identity: kept,
      advertise: '',
      managersAt: [],
      interfaces,
      commands: {
        follow: (_, printed, signal) => {
          monitor = { printed, exit: new Wakeup() };
          return monitor.exit.wait(signal);
        },
      },
      dialer: managers.open(kept.current).dialer,
      ownManager: () => undefined,
      clock,
      log,
    });
    group.spawn('address', (signal) => own.run(signal));
  });

  afterEach(async () => {
    await group[Symbol.asyncDispose]();
  });

  function said(address: string, managerAddress = `${address}:2377`): SessionMessage {
    const status = newNodeStatus({ address });
    const lifecycle = newNodeLifecycle({ managerAddress });
    return newSessionMessage({ node: newNode({ status, lifecycle }) });
  }

  test('are told nothing while they have it right', async () => {
    own.handleSession(said('10.0.0.1'));
    await clock.advance(60_000);
    expect([managers.dialed, own.warning]).toEqual([[], undefined]);
  });

  test('are told by itself when the machine has another address, until they have it', async () => {
    own.handleSession(said('10.0.0.1'));
    await clock.advance(addressHearMs);
    addresses = ['10.0.0.7'];
    monitor.printed();
    managers.failures.set('m2:2377', new ShoalError('lostQuorum', 'nobody leads'));
    await clock.advance(addressLookMs);
    expect(kept.current.advertiseAddress).toBe('10.0.0.7:2377');
    expect(managers.moved).toEqual(['m3:2377: 10.0.0.7:2377']);
    managers.failures.clear();
    await clock.advance(addressLookMs);
    expect(managers.moved.slice(1).toSorted()).toEqual([
      'm2:2377: 10.0.0.7:2377',
      'm3:2377: 10.0.0.7:2377',
    ]);
    own.handleSession(said('10.0.0.7'));
    await clock.advance(60_000);
    expect(managers.moved).toHaveLength(3);
  });

  test('get a new session within a second of the change', async () => {
    addresses = ['10.0.0.7'];
    await clock.advance(1000);
    expect(moves).toEqual(['10.0.0.7:2377']);
  });

  test.each([
    ['reports it', () => monitor.printed()],
    ['has died', () => monitor.exit.notify()],
  ])('get it as soon without a poll, if the monitor %s', async (_, happen) => {
    await clock.advance(10_000);
    interfaces.mockClear();
    await clock.advance(20_000);
    expect(interfaces).not.toHaveBeenCalled();
    addresses = ['10.0.0.7'];
    happen();
    await clock.advance(500);
    expect(moves).toEqual(['10.0.0.7:2377']);
  });

  test('are told of a port that they have wrong, but not where the node has no manager', async () => {
    own.handleSession(said('10.0.0.1', ''));
    await clock.advance(addressHearMs);
    expect(managers.moved).toEqual([]);
    own.handleSession(said('10.0.0.1', '10.0.0.1:9999'));
    await clock.advance(addressLookMs);
    expect(managers.moved).toHaveLength(2);
  });

  test('are told, too, when none of them says anything, and one line says that they do not answer', async () => {
    for (const name of ['m2', 'm3'])
      managers.failures.set(`${name}:2377`, new ShoalError('unavailable', 'no'));
    await clock.advance(addressHearMs);
    expect(managers.dialed.toSorted()).toEqual(['m2:2377', 'm3:2377']);
    await clock.advance(3 * addressHearMs);
    expect(log.lines.filter(({ level }) => level === 'warn')).toHaveLength(1);
  });

  test('are not missed while the only one, on this node, is still starting', async () => {
    await kept.change({ managers: kept.current.managers.slice(0, 1) });
    await clock.advance(3 * addressHearMs);
    expect(log.lines.filter(({ level }) => level === 'warn')).toEqual([]);
  });

  test('cannot be reached while the interface is down, which the warning says', () => {
    interfaces.mockReturnValueOnce({});
    expect(own.warning).toMatch(/eth0 is down .* "ip link set eth0 up"/);
  });

  test('cannot be told where the machine has no address: people are', async () => {
    own.handleSession(said('10.0.0.1'));
    addresses = [];
    expect(own.warning).toBe(
      'this node advertises 10.0.0.1, but interface eth0 does not have that address any more: start the daemon with --advertise-addr set to a current address of this machine',
    );
  });
});
