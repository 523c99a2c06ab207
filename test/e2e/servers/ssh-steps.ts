import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';

import { busyboxImage } from '../../integration/lib/busybox-image.ts';
import { outputOf } from '../lib/clients.ts';
import type { SharedServers } from './cluster.ts';

/** The laptop's context is an `ssh://` address, and the laptop has no engine, so a node builds. */
export function sshSteps(servers: SharedServers): void {
  const sh = async (script: string): Promise<string> =>
    outputOf(
      await servers.bed.laptop('env', 'DOCKER_HOST=unix:///nonexistent', 'sh', '-ec', script),
    );

  describe('over ssh', { timeout: 200_000 }, () => {
    test('deploy builds and uploads a project', async () => {
      const directory = join(servers.bed.home, 'far');
      await mkdir(directory);
      const files = {
        text: 'built\n',
        Dockerfile: `FROM ${busyboxImage}\nCOPY text /\nCMD ["sh", "-c", "cat /text; exec sleep 9999"]\n`,
        'compose.yaml': 'services:\n  app: { build: ., stop_signal: KILL }\n',
      };
      for (const [name, text] of Object.entries(files))
        await writeFile(join(directory, name), text);
      await sh('cd ~/far; shoal deploy');
      expect(await sh('timeout -s INT 10 shoal service logs -f --raw far_app || true')).toBe(
        'built',
      );
    });

    test('exec passes the end of its input, and has a terminal', async () => {
      expect(await sh('head -c 3000000 /dev/zero | shoal exec -i far_app wc -c')).toBe('3000000');
      expect(await sh('script -qec "shoal exec -it far_app tty" /dev/null')).toContain('/dev/pts/');
    });

    test("port-forward carries more connections at once than sshd's 10 sessions", async () => {
      const script = `shoal exec far_app sh -c 'busybox httpd -p 81'
        timeout --foreground -s INT 60 shoal port-forward far_app 8081:81 >~/forward.log & forward=$!
        until [ -s ~/forward.log ]; do kill -0 $forward; sleep 0.2; done
        curl -sS -Z --parallel-immediate 'http://127.0.0.1:8081/text?[1-30]' | grep -c built
        kill -INT $forward; wait $forward`;
      expect(await sh(script)).toBe('30');
    });

    test('backup downloads the state', async () => {
      await sh(
        'shoal stack rm far; SHOAL_BACKUP_PASSPHRASE=long-enough-words shoal backup ~/state.age',
      );
      expect(await sh('head -n 1 ~/state.age')).toBe('age-encryption.org/v1');
    });

    test("the stock docker reaches Shoal's socket", async () => {
      const { bed } = servers;
      const host = `ssh://root@${bed.server(2).address}/run/shoal.sock`;
      expect(await bed.server(1).must('docker -H "$1" node ls -q | wc -l', host)).toBe('3');
    });
  });
}
