// Real daemons on the loopback renew the certificates that the first release has stored, also after their expiry.
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

import { shoalProgram } from '../../e2e/lib/shoal-node.ts';
import { hasRelease, releases, unpackRelease } from '../../lib/releases.ts';
import { daySeconds, ShiftedClock } from '../lib/shifted-clock.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

const release = releases.at(-1);

function releasedProgram(): string {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-release-'));
  onTestFinished(() => {
    rmSync(directory, { recursive: true });
  });
  unpackRelease(release, directory);
  return join(directory, 'cli', 'shoal');
}

function remainingDays(node: MemberDaemon): number {
  const identity = JSON.parse(readFileSync(join(node.dataRoot, 'node', 'identity.json'), 'utf8'));
  const { validToDate } = new X509Certificate(identity.certificatePem);
  return Math.round((validToDate.getTime() - Date.now()) / 1000 / daySeconds);
}

async function start(node: MemberDaemon, program: string): Promise<void> {
  node.program = program;
  await node.start();
}

test.runIf(hasRelease(release))(
  'certificates of the first release renew, and its nodes keep working',
  async () => {
    using past = new ShiftedClock(-80 * daySeconds, releasedProgram());
    await using one = await MemberDaemon.start('one', '127.0.0.81:24880', past.program);
    await using two = await MemberDaemon.start('two', '127.0.0.82:24880', past.program);
    await using late = await MemberDaemon.start('late', '127.0.0.83:24880', past.program);
    const nodes = [one, two, late];
    const stopAll = () => Promise.all(nodes.map((node) => node.end('SIGKILL')));
    await one.init();
    for (const node of [two, late]) await node.join([one.address], (await one.tokens()).Worker);
    await one.until('all nodes are ready', async () => {
      const rows = [...(await one.nodes()).values()];
      return rows.filter(({ Status }) => Status.State === 'ready').length === nodes.length;
    });

    await stopAll();
    for (const node of [two, one]) await start(node, shoalProgram);
    for (const node of [two, one])
      await node.until('it renews', async () => remainingDays(node) === 90);

    // The last worker is upgraded only after its certificate has expired.
    await stopAll();
    using future = new ShiftedClock(30 * daySeconds);
    await Promise.all(nodes.map((node) => start(node, future.program)));
    await late.until('it gets a certificate', async () => remainingDays(late) === 120);
    await late.until(
      'it has a session',
      async () => (await late.swarm()).LocalNodeState === 'active',
    );
    expect(await one.shoal('ca', '--rotate')).toMatchObject({ code: 0 });
  },
);
