import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';

import type { SharedServers } from './cluster.ts';
import { limitMs, reachesAll, sampleApp, until } from './sample-app.ts';

const port = 8172;

export function systemdSteps(servers: SharedServers): void {
  describe('under systemd', { timeout: 2 * limitMs }, () => {
    sampleApp(servers, 'unit', `-p ${port}:80`);
    const published = (): string => reachesAll(`http://${servers.bed.server(1).address}:${port}`);
    const isServed = async (): Promise<boolean> =>
      (await servers.bed.laptop('sh', '-c', published())).code === 0;

    test('the unit is ready only when the socket accepts', async () => {
      const script =
        'systemctl restart shoal; curl -sf --unix-socket /run/shoal.sock localhost/_ping';
      expect(await servers.bed.server(2).must(script)).toBe('OK');
    });

    test('the reply rules survive a restart of systemd-networkd', async () => {
      const server = servers.bed.server(2);
      await until(server, 'test "$(ip rule show pref 500 | wc -l)" = 2');
      // The daemon is stopped, so that it cannot repair the rules. systemd-networkd deletes the foreign one.
      await server.must(`systemctl stop shoal; ip rule add pref 501 fwmark 0x8000 table 77
        systemctl restart systemd-networkd`);
      await until(server, 'test -z "$(ip rule show pref 501)"');
      expect(await server.must('ip rule show pref 500 | wc -l')).toBe('2');
      await server.must('systemctl start shoal');
    });

    test("systemd-sysctl leaves rp_filter loose on Shoal's devices", async () => {
      const server = servers.bed.server(2);
      const values = await server.must(`systemctl stop shoal
        echo 'net.ipv4.conf.*.rp_filter=1' >/etc/sysctl.d/99-strict.conf
        /usr/lib/systemd/systemd-sysctl --prefix /net/ipv4/conf
        rm /etc/sysctl.d/99-strict.conf
        cd /proc/sys/net/ipv4/conf; cat eth0/rp_filter; cat sh*/rp_filter | sort -u
        systemctl start shoal`);
      expect(values).toBe('1\n2');
    });

    test('strict rp_filter that is set by hand is undone at once', async () => {
      const server = servers.bed.server(2);
      await expect.poll(isServed, { timeout: limitMs }).toBe(true);
      const setStrict = 'for file in /proc/sys/net/ipv4/conf/sh*/rp_filter; do echo 1 >$file; done';
      const isLoose = '! grep -q 1 /proc/sys/net/ipv4/conf/sh*/rp_filter';
      await server.must(setStrict);
      await until(server, isLoose);
      // Five repairs by the periodic check would take more than 8 seconds.
      const repeat = `for i in 1 2 3 4 5; do ${setStrict}; until ${isLoose}; do sleep 0.02; done; done`;
      await server.must('timeout 6 sh -c "$1"', repeat);
      expect(await isServed()).toBe(true);
    });

    test('a stopped engine stays stopped, and its tasks return when it starts', async () => {
      const server = servers.bed.server(2);
      await server.must('systemctl stop docker');
      const ps = 'docker -H unix:///run/shoal.sock ps';
      expect((await server.sh(ps)).code).toBe(1);
      await sleep(5000);
      const states = await server.sh('systemctl is-active docker.service docker.socket');
      expect(states.stdout).toBe('inactive\nactive');
      await server.must('systemctl start docker');
      await until(server, ps);
      await expect.poll(isServed, { timeout: limitMs }).toBe(true);
    });
  });
}
