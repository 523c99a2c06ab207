import { describe, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import type { SharedServers } from './cluster.ts';
import { onTerminal, password } from './laptop.ts';
import { createWriter, diaries, runTimed, shoalOn } from './rolling.ts';

const slowly = { timeout: 90_000, interval: 1000 };

/** Replaces the dead s1 with a machine of the same name and address, then removes s2. These steps come last. */
export function replaceSteps(servers: SharedServers): void {
  const shoal = (line: string): Promise<string> => shoalOn(servers.bed, ...line.split(' '));
  const nodes = (): Promise<string> =>
    shoal('node ls --format {{.Hostname}}:{{.Status}}:{{.ManagerStatus}}');

  describe('replacing and removing machines', { timeout: 400_000 }, () => {
    test('a careless user with a sudo password replaces a dead manager in two commands', async () => {
      const { bed } = servers;
      const first = bed.server(1);
      await first.powerOff();
      await first.reinstall();
      await first.must(
        'echo "admin ALL=(ALL) ALL" >/etc/sudoers.d/admin; echo "admin:$1" | chpasswd',
        password,
      );
      await loadBusyboxImage(first.engineSocket);
      const status = async () => (await bed.laptop('shoal', 'status')).stdout;
      await expect.poll(status, slowly).toContain('shoal cluster rm s1');
      // This machine is reinstalled within seconds, and its name is taken until its node is down.
      await expect.poll(nodes, slowly).toContain('s1:Down');

      const up = await onTerminal(bed, `shoal cluster up ${first.destination}`);
      expect(up).toEqual({
        code: 0,
        text: expect.stringContaining('add admin to the group docker'),
      });
      expect(up.text + (await first.must('journalctl -o cat'))).not.toContain(password);
      expect(await onTerminal(bed, 'shoal cluster rm s1')).toEqual({
        code: 0,
        text: expect.stringContaining('s1 removed'),
      });
      expect(await nodes()).toMatch(/^(?:s\d:Ready:(?:Leader|Reachable)\n?){3}$/);
      expect(await shoal(`-H ssh://${first.destination} node ls`)).toContain('s3');
      expect(await bed.server(2).must('ufw show added')).toContain(first.address);
    });

    test('a killed removal of a live manager continues, and all its data moves', async () => {
      const { bed } = servers;
      const second = bed.server(2);
      await second.must(
        `docker run --rm --network none -v loose:/a -v diary:/b "$1" sh -c 'echo kept | tee /a/log >/b/log'
        docker tag "$1" lone:1; shoal push --copies 1 lone:1`,
        busyboxImage,
      );
      await expect.poll(() => shoal('volume ls'), slowly).toContain('diary');
      await createWriter(bed, 'diary');
      const command = ['cluster', 'rm', '--yes', second.destination];
      expect((await runTimed(bed, command, /demoting/)).text).toContain('copy image lone:1');
      expect(await shoal(command.join(' '))).toContain('s2 removed');

      expect(await nodes()).toMatch(/^s1:Ready:\w+\ns3:Ready:\w+$/);
      expect(await diaries(bed, 'diary')).toContainEqual(
        expect.stringMatching(/s[13]: kept start stop start/),
      );
      expect(await diaries(bed, 'loose')).toHaveLength(2);
      expect(await shoal('image ls')).toMatch(/lone.* s[13]/);
      expect(await second.must('ufw show added')).not.toContain('Shoal');
      expect(await shoal('config ls')).not.toContain('shoal-cluster-lock');
    });
  });
}
