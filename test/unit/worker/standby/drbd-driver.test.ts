import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { BlockingSteps } from '../../../../worker/standby/platform/blocking-steps.ts';
import { doubtedFields } from '../../../../worker/standby/platform/copy-files.ts';
import {
  configuredLink,
  drbdConfig,
  foreignClaims,
} from '../../../../worker/standby/platform/drbd-config.ts';
import {
  findMount,
  parseMinors,
  unsupportedDriver,
} from '../../../../worker/standby/platform/proc-files.ts';
import {
  missingModule,
  missingTools,
  unfitFileSystem,
} from '../../../../worker/standby/platform/remedies.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const copy = { name: 'v', pairId: 'p1', copyId: 'c1', sizeBytes: 2 ** 28, minor: 900, port: 7900 };

/** Output of Debian 13's DRBD. */
function recorded(name: string): string {
  return readFileSync(new URL(`../../../testdata/drbd/${name}.txt`, import.meta.url), 'utf8');
}

describe('/proc', () => {
  test.each([
    [
      'connected',
      { isPrimary: true, connection: 'Connected', peerDisk: 'UpToDate', isSuspended: false },
    ],
    [
      'held',
      { connection: 'Connecting', disk: 'UpToDate', peerDisk: 'DUnknown', isSuspended: true },
    ],
    ['resync', { connection: 'SyncSource', peerDisk: 'Inconsistent', resyncPercent: 16 }],
  ])('reads the state %s', (name, state) => {
    expect(parseMinors(recorded(name)).get(900)).toMatchObject(state);
  });

  test('lists a minor without a disk and a connection', () => {
    expect(parseMinors(' 7: cs:Unconfigured').get(7)).toMatchObject({
      connection: 'StandAlone',
      disk: 'Diskless',
    });
  });

  test('refuses DRBD 9, also when it poses as 8.4', () => {
    expect(unsupportedDriver(recorded('connected'))).toBeUndefined();
    expect(unsupportedDriver('version: 9.2.12 (api:2/proto:118-122)')).toBe('9.2.12');
    expect(unsupportedDriver('version: 8.4.11 (api:1/proto:86-101)\ncore: 9.3.0')).toBe('9.3.0');
  });

  test('does not take errors=remount-ro for a read-only mount', () => {
    const line = '61 26 147:900 / /m rw,noatime shared:9 - ext4 /dev/drbd900 rw,errors=remount-ro';
    expect(findMount(line, 900, '/m')).toEqual({ isReadOnly: false });
    expect(findMount(`${line},emergency_ro`, 900, '/m')).toEqual({ isReadOnly: true });
    expect(findMount(line, 90, '/m')).toBeUndefined();
  });
});

describe('configuration', () => {
  test.each([
    undefined,
    { address: '10.0.0.1', peerAddress: '10.0.0.2' },
    { address: 'fd00::1', peerAddress: 'fd00::2' },
  ])('keeps the link %j', (link) => {
    expect(configuredLink(drbdConfig(copy, '/dev/loop1', link))).toEqual(link);
  });

  test("finds the minors and ports of the host's own resources only", () => {
    const file =
      'resource r0 {\n device /dev/drbd3; # minor 4\n on a { address 10.0.0.1:7789; }\n}';
    expect(foreignClaims(file)).toEqual({ minors: [3], ports: [7789] });
    const { minors, ports } = foreignClaims(recorded('show'));
    expect(minors).toEqual([71, 72]);
    expect([...new Set(ports)]).toEqual([7871, 7872]);
  });
});

test('a remedy suits the distribution', () => {
  const ubuntu = 'ID=ubuntu\nID_LIKE=debian';
  expect(missingTools(['drbdadm'], ubuntu)).toContain('--no-install-recommends drbd-utils');
  expect(missingModule('6.8.0-1-generic', ubuntu)).toContain('linux-modules-extra-6.8.0-1-generic');
  expect(missingTools(['drbdadm'], 'ID="rocky"\nID_LIKE="rhel fedora"')).toContain('no DRBD 8.4');
  expect(unfitFileSystem(0x9123683e, '/d')).toContain('/d is on btrfs');
});

test('a step returns while writes are held, and its repetition joins it', async () => {
  const clock = new VirtualClock();
  const steps = new BlockingSteps(clock, () => Promise.resolve(true));
  const unmount = Promise.withResolvers<void>();
  const { signal } = new AbortController();
  const first = steps
    .run(copy, 'unmount', () => unmount.promise, signal)
    .catch((error: unknown) => error);
  await clock.advance(500);
  expect(await first).toMatchObject({ code: 'unavailable' });
  const second = steps.run(copy, 'unmount', () => Promise.reject(new Error('ran twice')), signal);
  unmount.resolve();
  await expect(second).resolves.toBeUndefined();
});

test.each([
  ['a flushed copy', '0000:1:1:0:1:0:0:0', false, ''],
  ['the source of a resync', '00B0:1:1:1:1:0:1:0', false, ':::::::::0'],
  ['an unflushed target', '0000:1:1:0:1:0:0:0', true, '::::0:0:::1'],
  ['an unflushed copy with later writes', '00B0:1:1:1:0:0:1:0', true, '::::::::1'],
])('the metadata of %s is corrected', (_, text, isUnflushed, changes) => {
  const ids = `00A0:${text.replace(':', ':00C0:00D0:')}`;
  expect(doubtedFields(ids, isUnflushed)).toBe(changes);
});
