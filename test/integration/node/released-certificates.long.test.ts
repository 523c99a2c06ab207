// Real daemons of the first release and of this version on the loopback: certificates in a mixed cluster, and an upgrade after expiry.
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

async function restart(node: MemberDaemon, program: string): Promise<void> {
  await node.end('SIGKILL');
  node.program = program;
  await node.start();
}

test.runIf(hasRelease(release))(
  'certificates of the first release renew, and its nodes keep working',
  async () => {
    const old = releasedProgram();
    using past = new ShiftedClock(-80 * daySeconds, old);
    await using one = await MemberDaemon.start('one', '127.0.0.81:24880', past.program);
    await using two = await MemberDaemon.start('two', '127.0.0.82:24880', past.program);
    await using late = await MemberDaemon.start('late', '127.0.0.83:24880', old);
    const untilReady = async (count: number): Promise<void> => {
      await one.until(`${count} nodes are ready`, async () => {
        const rows = [...(await one.nodes()).values()];
        return rows.filter(({ Status }) => Status.State === 'ready').length === count;
      });
    };
    await one.init();
    await two.join([one.address], (await one.tokens()).Worker);
    await untilReady(2);

    // A worker of this version renews its certificate at a manager of the first release.
    await restart(one, old);
    await restart(two, shoalProgram);
    await two.until('it renews', async () => remainingDays(two) === 90);

    // An old worker joins a new manager, and gets a certificate that outlasts a short expiry.
    await restart(one, shoalProgram);
    await one.until('it renews', async () => remainingDays(one) === 90);
    expect(await one.shoal('ca', '--cert-expiry', '24h')).toMatchObject({ code: 0 });
    const token = (await one.shoal('join-token', '--rotate', '-q', 'worker')).stdout.trim();
    expect(await late.join([one.address], token)).toMatchObject({ status: 200 });
    await untilReady(3);
    await two.until('it follows the expiry', async () => remainingDays(two) === 1);
    expect(remainingDays(late)).toBe(90);
    expect((await one.shoal('ca', '--rotate')).stderr).toContain('upgrade or remove late');

    // The old worker is upgraded only after its certificate has expired.
    using future = new ShiftedClock(100 * daySeconds);
    await Promise.all([one, two, late].map((node) => restart(node, future.program)));
    await late.until('it gets a certificate', async () => remainingDays(late) === 101);
    await late.until(
      'it has a session',
      async () => (await late.swarm()).LocalNodeState === 'active',
    );
    expect(await one.shoal('ca', '--rotate')).toMatchObject({ code: 0 });
  },
);
