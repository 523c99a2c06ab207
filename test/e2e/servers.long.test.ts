/**
 * One cluster on three Debian 13 servers with systemd, sshd and firewalls, made and operated from a laptop.
 *
 * All steps share the servers and run in order. To add steps, write a module in servers/ and call it here.
 */
import { describe, expect, test } from 'vitest';

import { sharedServers } from './servers/cluster.ts';
import { firewallLeaveSteps, firewallSteps } from './servers/firewall-steps.ts';
import { kernelSteps } from './servers/kernel-steps.ts';
import { outageSteps } from './servers/outage-steps.ts';
import { rebootSteps } from './servers/reboot-steps.ts';
import { sshSteps } from './servers/ssh-steps.ts';
import { systemdSteps } from './servers/systemd-steps.ts';
import { growSteps, upSteps } from './servers/up-steps.ts';

const servers = sharedServers();

describe('fresh servers', () => {
  test('have active firewalls, and no engine', async () => {
    const { bed } = servers;
    expect(await bed.server(2).must('ufw status')).toContain('Status: active');
    expect(await bed.server(3).must('firewall-cmd --state')).toBe('running');
    for (const server of bed.all) expect((await server.sh('command -v dockerd')).stdout).toBe('');
  });
});

upSteps(servers);

sshSteps(servers);

firewallSteps(servers);

systemdSteps(servers);

rebootSteps(servers);

outageSteps(servers);

kernelSteps(servers);

growSteps(servers);

firewallLeaveSteps(servers);
