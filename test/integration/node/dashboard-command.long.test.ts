// Opens the dashboard with `shoal dashboard` in Chromium. A script stands in for ssh, and runs the remote command on this machine.
import { writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { outputOf } from '../../e2e/lib/clients.ts';
import { clientEnvironment } from '../../e2e/lib/shell-service.ts';
import { Typed } from '../../e2e/lib/typed.ts';
import { axeViolations, Chromium, follow } from '../../lib/peers/browser.ts';
import { busyboxImage, loadBusyboxImage } from '../lib/busybox-image.ts';
import type { Host } from '../testbed/host.ts';
import { shoalSwarm, Swarm } from '../testbed/swarm.ts';
import { Testbed } from '../testbed/testbed.ts';

const stack = new AsyncDisposableStack();
let bed: Testbed;
let host: Host;
let browser: Chromium;

async function file(name, content) {
  await writeFile(`${host.node.directory}/${name}`, content, { mode: 0o700 });
  return `${host.node.directory}/${name}`;
}

const ways = {
  socket: async () => ({}),
  ssh: async () => ({
    SHOAL_HOST: `ssh://manager${host.node.socketPath}`,
    SHOAL_SSH: await file('ssh', '#!/bin/sh\nfor last; do :; done; exec sh -c "$last"\n'),
  }),
  tls: async () => ({
    SHOAL_HOST: `tcp://${host.address}:2376`,
    SHOAL_CA_FILE: await file('ca.pem', outputOf(await host.shoal('ca'))),
    SHOAL_TOKEN: outputOf(await host.shoal('token', 'create', '-q', '--role', 'admin', 'ada')),
  }),
};

beforeAll(async () => {
  bed = stack.use(await Testbed.start({ hosts: 1, withDaemons: false }));
  host = bed.host(1);
  await host.startDaemon({ '--api-addr': `${host.address}:2376` });
  await loadBusyboxImage(host.engine.socketPath);
  await Swarm.form(shoalSwarm, [host]);
  const web = { image: busyboxImage, command: ['sh', '-c', 'seq 4710 4712; exec sleep 9999'] };
  const project = await file('compose.yaml', JSON.stringify({ services: { web } }));
  outputOf(await host.shoal('deploy', 'pr-1', '-f', project, '--expires', '3d'));
  browser = stack.use(await Chromium.start(bed.outside));
}, 180_000);

afterAll(() => stack.disposeAsync(), 60_000);

test.each(Object.keys(ways))(
  'over %s',
  async (way) => {
    const environment = { ...clientEnvironment(host), ...(await ways[way]()) };
    await using cli = new Typed([...bed.outside, 'shoal', 'dashboard', '--no-open'], environment);
    await cli.untilSaid('/#');
    await using page = await browser.open(cli.stdout.trim());
    await follow(page, 'Stacks', 'pr-1');
    await page.reload();
    await page.getByText('Preview, expires in').waitFor();

    await follow(page, 'Services');
    await host.mustDocker(
      'service',
      'create',
      '-d',
      '--no-resolve-image',
      '--replicas=0',
      `--name=by-${way}`,
      busyboxImage,
    );
    await page.getByRole('link', { name: `by-${way}` }).waitFor({ timeout: 10_000 });
    await follow(page, 'pr-1_web');
    await page.getByRole('log').getByText('4711').waitFor();
    await page.getByRole('button', { name: 'Shell in pr-1_web.1' }).click();
    await page.locator('.xterm-rows').getByText('#').first().waitFor();
    await page.keyboard.type('echo $((6 * 700))\n');
    await page.locator('.xterm-rows').getByText('4200').waitFor();

    const opened = page.context().waitForEvent('page');
    await page.evaluate("open('/ui/', '', 'noopener')");
    const second = await opened;
    await follow(second, 'Nodes');
    expect(await page.context().cookies()).toEqual([]);
    await second.getByRole('button', { name: 'Log out' }).click();
    await second.getByText('Open the latest link').waitFor();
    expect(await axeViolations(second)).toEqual([]);
    await second.goto(cli.stdout.trim());
    await second.getByText('this link is used up').waitFor();
    await second.goto(/http:\S+/.exec(cli.stderr)[0]);
    await follow(second, 'Nodes');

    expect(await cli.kill('SIGINT').exit()).toBe(0);
    await second.getByText('has ended; run it again').first().waitFor();
    expect(browser.complaints).toEqual([]);
  },
  120_000,
);
