import { expect, test } from 'vitest';

import { axeViolations, Chromium, follow, submitToken } from '../../lib/peers/browser.ts';
import { outputOf } from '../lib/clients.ts';
import type { Cluster } from './cluster.ts';
import { expectUsage } from './usage-step.ts';

/** Operates the service `kiosk` from Chromium, which runs outside the hosts. */
export function dashboardSteps(cluster: Cluster): void {
  test('logs in, scales a service, shows its logs and follows its rollout', async () => {
    const { bed, swarm } = cluster;
    const host = bed.host(2);
    await host.stop();
    await host.startDaemon({ '--api-addr': `${host.address}:2376` });
    await swarm.settled();
    const token = outputOf(await host.shoal('token', 'create', '-q', '--role', 'operator', 'ada'));
    const flags = '-d --name kiosk --env SAY=1 --update-delay 1h --update-monitor 100ms';
    await host.mustDocker('service', 'create', ...flags.split(' '), bed.image);

    await using browser = await Chromium.start(bed.outside);
    const page = await browser.open(`https://${host.address}:2376/`);
    await submitToken(page, token);
    await follow(page, 'Services', 'kiosk');
    outputOf(await host.shoal('cluster', 'rename', 'production'));
    await page.getByRole('banner').getByText('production').waitFor();
    await expect.poll(() => page.title()).toBe('kiosk · production · Shoal');

    await page.getByRole('button', { name: 'Scale' }).click();
    await page.getByRole('dialog').getByText('On the cluster production').waitFor();
    await page.getByLabel('Replicas').fill('2');
    await page.keyboard.press('Enter');
    await page.getByText('2 of 2 running').waitFor();
    expect((await host.mustDocker('service', 'ps', '-q', 'kiosk')).trim().split('\n')).toHaveLength(
      2,
    );
    await page
      .getByRole('log')
      .getByText(/kiosk\.2.*line 1/)
      .waitFor();

    await expectUsage(cluster, 'kiosk', 2);
    const memory = page.getByRole('figure').filter({ hasText: 'Memory' });
    await expect
      .poll(() => memory.innerText(), { timeout: 30_000, interval: 250 })
      .toMatch(/^Memory\s+[1-9][\d.]* [KM]iB\s/);

    // The update delay holds the rollout after its first task.
    await host.mustDocker('service', 'update', '-d', '--env-add', 'SAY=2', 'kiosk');
    await page.getByText('1 of 2 up to date').waitFor();
    await page.getByRole('log').getByText('line 2').waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await host.mustDocker('service', 'update', '-d', '--update-delay', '0s', 'kiosk');
    await page.getByText('update completed', { exact: true }).waitFor();

    await host.mustDocker('service', 'rm', 'kiosk');
    await page.getByRole('heading', { name: 'Not found' }).waitFor();
    outputOf(await host.shoal('token', 'rm', 'ada'));
    expect(browser.complaints).toEqual([]);
  });
}
