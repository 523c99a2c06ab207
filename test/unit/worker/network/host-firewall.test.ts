import { expect, it, onTestFinished } from 'vitest';

import type { Commands } from '../../../../common/ports/commands.ts';
import { HostFirewall } from '../../../../worker/network/firewall/host-firewall.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const longMs = 400_000;

function start() {
  const clock = new VirtualClock();
  const host = { stamp: '', isInNamespace: true, error: '', programs: [] as string[] };
  const run: Commands['run'] = ({ program }) => {
    host.programs.push(program);
    const stderr = program === 'firewall-cmd' ? host.error : '';
    const stdout = program === 'nft' && host.isInNamespace ? 'chain filter_FORWARD {' : '';
    return Promise.resolve({ exitCode: stderr === '' ? 0 : 1, stdout, stderr });
  };
  const firewall = new HostFirewall({
    clock,
    commands: { run },
    log: new KeptLog(),
    files: { stamp: () => host.stamp, read: () => '' },
    openings: () => ({ dataPathPort: 4789, ports: [] }),
    warningsChanged: () => undefined,
  });
  const ending = new AbortController();
  const running = firewall.run(ending.signal).catch(() => undefined);
  onTestFinished(async () => {
    ending.abort();
    await running;
  });
  const programsWithin = async (durationMs: number) => {
    await clock.advance(durationMs);
    return host.programs.splice(0);
  };
  return { host, firewall, programsWithin };
}

it('starts processes only when firewalld has changed', async () => {
  const { host, programsWithin } = start();
  expect(await programsWithin(longMs)).toEqual([]);
  host.stamp = 'started';
  expect(await programsWithin(2000)).toContain('firewall-cmd');
  expect(await programsWithin(longMs)).toEqual([]);
});

it('lets the first network wait for the first write', async () => {
  const { host, firewall, programsWithin } = start();
  const { signal } = new AbortController();
  await firewall.whenOpened(signal);
  host.stamp = 'started';
  const seen = firewall.whenOpened(signal).then(() => [...host.programs]);
  await programsWithin(3000);
  expect(await seen).toContain('firewall-cmd');
});

it('leaves the firewalld of another network namespace alone', async () => {
  const { host, programsWithin } = start();
  Object.assign(host, { stamp: 'started', isInNamespace: false });
  expect(await programsWithin(longMs)).not.toContain('firewall-cmd');
  expect(await programsWithin(longMs)).toEqual([]);
});

it('warns about a failure that repeats, until a retry succeeds', async () => {
  const { host, firewall, programsWithin } = start();
  Object.assign(host, { stamp: 'started', error: 'INVALID_ZONE' });
  await programsWithin(2000);
  expect(firewall.warnings).toEqual([]);
  await programsWithin(2000);
  expect(firewall.warnings).toEqual([
    "firewalld may block Shoal's traffic: the firewall-cmd command failed: INVALID_ZONE",
  ]);
  host.error = '';
  await programsWithin(10_000);
  expect(firewall.warnings).toEqual([]);
});
