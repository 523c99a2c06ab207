import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';

import { busyboxImage } from '../../integration/lib/busybox-image.ts';
import type { VirtualMachine } from '../../integration/testbed/virtual-machine.ts';
import type { SharedServers } from './cluster.ts';
import { shoalOn } from './rolling.ts';

/** Under emulation, Debian's tail fills the memory in seconds, and that of busybox in minutes. */
const leaks = [
  { name: 'fast', command: 'chroot /host /usr/bin/tail /dev/zero', kills: 2 },
  { name: 'slow', command: 'tail /dev/zero', kills: 1 },
];

/** Leaks memory on the machine, which must serve `/cgi-bin/page` on port 8181. */
export function memorySteps(servers: SharedServers, machine: () => VirtualMachine): void {
  const shoal = (line) => shoalOn(servers.bed, ...line.split(' '));
  const status = async () => (await servers.bed.laptop('shoal', 'status')).stdout;

  test('has its memory protected by the package', async () => {
    const files = '/sys/fs/cgroup/system.slice/{.,{shoal,docker,containerd}.service}/memory.min';
    expect(await machine().must(`cat ${files}`)).not.toMatch(/^0$/m);
    expect(await status()).not.toContain('of memory');
  });

  test.each(leaks)(
    'stays ready and serves beside a $name leak',
    async ({ name, command, kills }) => {
      const { name: node, address } = machine();
      const flags = `--constraint node.hostname==${node} --mount type=bind,src=/,dst=/host,ro`;
      await shoal(
        `service create -d --name ${name} --stop-signal KILL ${flags} ${busyboxImage} busybox ${command}`,
      );
      onTestFinished(() => shoal(`service rm ${name}`));
      let listing = '';
      onTestFailed(() => console.log(listing));
      const tasks = async () => (listing = await shoal(`service ps --no-trunc ${name}`));
      while ((await tasks()).split('the node ran out of memory').length <= kills) {
        expect(listing).not.toContain('unable to start container');
        expect(await shoal('node ls')).not.toContain('Down');
        const url = `http://${address}:8181/cgi-bin/page`;
        expect((await servers.bed.laptop('curl', '-fsm60', url)).code).toBe(0);
        await sleep(3000);
      }
      await expect
        .poll(status, { timeout: 60_000, interval: 2000 })
        .toContain(`killed a task of service ${name}`);
    },
  );
}
