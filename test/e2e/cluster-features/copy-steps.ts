import { expect, test } from 'vitest';

import { outputOf } from '../lib/clients.ts';
import { eventually } from '../lib/shoal-node.ts';
import type { Cluster } from './cluster.ts';

/** Takes the volume `ledger`, of which n3 and n4 have different copies, through adoption, drains and removal. */
export function copySteps(cluster: Cluster): void {
  const tryShoal = (line: string) => cluster.bed.host(2).shoal(...line.split(' '));
  const shoal = async (line: string) => outputOf(await tryShoal(line));
  const docker = (line: string) => cluster.bed.host(1).mustDocker(...line.split(' '));
  const shows = (command: string, pattern: RegExp) =>
    eventually(`"shoal ${command}" shows ${pattern.source}`, async () =>
      pattern.test(await shoal(command)) ? true : undefined,
    );

  /** Runs a shell command in the volume's directory on a host. */
  async function inCopy(number: number, script: string): Promise<string> {
    const host = cluster.bed.host(number);
    const format = ['--format', '{{.Mountpoint}}'];
    const path = outputOf(await host.dockerOfEngine('volume', 'inspect', ...format, 'ledger'));
    return (await host.engine.exec('sh', ['-ec', `cd "$0"; ${script}`, path])).stdout;
  }

  async function createCopy(number: number): Promise<void> {
    outputOf(await cluster.bed.host(number).dockerOfEngine('volume', 'create', 'ledger'));
    await inCopy(number, `echo from n${number} >rows`);
  }

  test('status shows a second copy, and adopt chooses it', async () => {
    await createCopy(3);
    const constraints = '--constraint node.hostname!=n1 --constraint node.hostname!=n2';
    await docker(
      `service create -d --replicas 0 --update-monitor 100ms --name ledger --mount src=ledger,dst=/data ${constraints} ${cluster.bed.image}`,
    );
    await shows('volume ls', /^ledger +n3 /m);
    await createCopy(4);
    await shows('status', /diverged copy on n4.*\n +n3 \(home\): \S+B, last changed .*\n +n4 /);
    expect(await tryShoal('volume adopt ledger n4')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('--yes'),
    });
    await shoal('volume adopt --yes ledger n4');
    await shoal('service scale ledger=1');
    await shows('volume ls', /^ledger +n4 +exclusive +\S+B +ledger +n3 \(diverged\)/m);
  });

  test('a drain fails while the only other node has a diverged copy, and moves the volume once that is removed', async () => {
    try {
      expect(await tryShoal('node drain --wait n4')).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(
          /not every volume has moved:\nledger .*n3: it has a different copy/,
        ),
      });
      expect(await shoal('node drain --keep-volumes --wait n4')).toBe('n4 is drained');
      await shoal('volume rm --yes --node n3 ledger');
      await shows('status', /^(?![^]*diverged)/);
      expect(await tryShoal('node drain --wait n4')).toMatchObject({
        code: 0,
        stderr: expect.stringContaining('volume ledger: now on n3'),
      });
    } finally {
      await docker('node update --availability active n4');
    }
    expect(await inCopy(3, 'cat rows')).toContain('from n4');
  });

  test('prune removes the stale copy, and rm the volume once its service is gone', async () => {
    expect(await shoal('volume prune --yes')).toBe('ledger on n4');
    expect((await tryShoal('volume rm --yes ledger')).stderr).toContain('in use by service ledger');
    await docker('service rm ledger');
    await eventually('the volume is removed', async () =>
      (await tryShoal('volume rm --yes ledger')).code === 0 ? true : undefined,
    );
    expect(await shoal('volume ls -q')).not.toContain('ledger');
  });
}
