import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { Traffic } from '../lib/traffic.ts';
import type { SharedServers } from './cluster.ts';
import {
  createWeb,
  createWriter,
  diaries,
  runTimed,
  shoalOn,
  underTraffic,
  webPort,
} from './rolling.ts';

const limitMs = 600_000;
const floating = '10.99.0.200';

/** Stops the requests to the floating address. Each move may reset a connection that is open, and nothing else may fail. */
async function expectNoneRefused(traffic: Traffic, moves: number): Promise<void> {
  const { failures, requests } = await traffic.stop();
  expect(failures.filter(({ error }) => !/ECONNRESET|hang up/.test(error))).toEqual([]);
  expect(failures.length).toBeLessThanOrEqual(2 * moves);
  expect(requests).toBeGreaterThan(20);
}

/** Reboots every server, and leaves all nodes active. */
export function rebootSteps(servers: SharedServers): void {
  const shoal = (line: string): Promise<string> => shoalOn(servers.bed, ...line.split(' '));
  const bootIds = (): Promise<string[]> =>
    Promise.all(
      servers.bed.all.map((server) => server.must('cat /proc/sys/kernel/random/boot_id')),
    );
  const writers = ['homed', 'local'];
  const logs = async (): Promise<string[]> =>
    (await Promise.all(writers.map((name) => diaries(servers.bed, name)))).flat();

  describe('cluster reboot', { timeout: limitMs }, () => {
    beforeAll(async () => {
      await createWeb(servers.bed);
      await createWriter(servers.bed, 'homed');
      await createWriter(servers.bed, 'local', '--label', 'shoal.volumes=per-node');
      expect(await shoal(`address add ${floating}`)).toMatch(/standby: s\d, s\d/);
    }, limitMs);
    afterAll(() => shoal('service rm web homed local'));
    afterAll(() => shoal(`address rm ${floating}`));

    test('fails no request through a node that is up, and keeps tasks with their data', async () => {
      const { bed } = servers;
      const boots = await bootIds();
      const before = await logs();
      await using visitors = new Traffic({ inside: bed.outside }, webPort, 10, floating);
      const run = await underTraffic(bed, () => runTimed(bed, ['cluster', 'reboot', '--yes']));
      expect(run).toMatchObject({ code: 0, failures: [] });
      await expectNoneRefused(visitors, bed.all.length);
      expect(run.fewestRequests).toBeGreaterThan(100);
      expect(new Set([...boots, ...(await bootIds())]).size).toBe(2 * bed.all.length);
      expect(before).toHaveLength(2);
      expect(await logs()).toEqual(before.map((log) => `${log} stop start`));
      const nodes = await shoal('service ps web -f desired-state=running --format {{.Node}}');
      expect(nodes.split('\n').toSorted()).toEqual(['s1', 's2', 's3']);
    });

    test('a killed run shows in the status, and the next one continues it', async () => {
      const { bed } = servers;
      const command = ['cluster', 'reboot', '--yes'];
      const boots = await bootIds();
      await runTimed(bed, [...command, '--node', 's2'], /s2: rebooting/);
      expect(await shoal('status')).toContain('s2 is drained for a reboot');
      expect(await runTimed(bed, command)).toMatchObject({ code: 0 });
      expect((await bootIds()).map((id) => boots.includes(id))).toEqual([true, false, true]);
      expect(await shoal('node ls --format {{.Availability}}')).toBe('Active\nActive\nActive');
      expect(await shoal('node inspect s2')).not.toContain('shoal.reboot');
    });

    test('the floating address moves ahead of a plain reboot, and not back', async () => {
      const { bed } = servers;
      const holder = async (): Promise<string | undefined> =>
        /(s\d) +holder/.exec(await shoal('address ls'))?.[1];
      const allStandBy = async (): Promise<void> =>
        await expect
          .poll(() => shoal('status'), { timeout: 120_000, interval: 2000 })
          .toMatch(/standby: s\d, s\d/);
      await allStandBy();
      const before = await holder();
      await shoal(`service update -q --constraint-add node.hostname!=${before} web`);
      await using visitors = new Traffic({ inside: bed.outside }, webPort, 10, floating);
      await bed.all.find(({ name }) => name === before)?.reboot();
      await allStandBy();
      await expectNoneRefused(visitors, 1);
      expect(await holder()).not.toBe(before);
    });
  });
}
