import { mkdir, writeFile } from 'node:fs/promises';
import { beforeAll, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { Chromium, follow, submitToken } from '../../lib/peers/browser.ts';
import type { Cluster } from '../lib/project-cluster.ts';

const project = (image: string) => `services:
  web:
    image: ${image}
    entrypoint: [sh, -c]
    command: ['echo "hello from \${SAY:-one}"; \${THEN:-exec sleep 1d}']
    stop_grace_period: 0s
    volumes: ['data:/data', './page.txt:/page.txt:ro']
    secrets: [key]
volumes:
  data:
secrets:
  key: { file: ./page.txt }
`;

/** A pipeline outside the hosts uses the stack `till` over TLS, beside an admin's stack `till_eu`. */
export function tokenSteps(cluster: Cluster): void {
  const address = () => `${cluster.bed.host(2).address}:2376`;
  let token = '';

  /** Runs a command of the pipeline: `shoal` has the operator's bearer token, and `docker` a read-only certificate. */
  async function expectOutput(line: string, expected: RegExp, code = 0) {
    const variables = `SHOAL_HOST=tcp://${address()} SHOAL_TOKEN=${token} SHOAL_CA_FILE=../viewer/ca.pem DOCKER_HOST=tcp://${address()} DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=../viewer`;
    const result = await cluster.run(`${variables} ${cluster.outside(line)} 2>&1`, 'till');
    expect.soft(result, line).toMatchObject({ code, stdout: expect.stringMatching(expected) });
    if (!line.includes('till_eu')) expect.soft(result.stdout, line).not.toContain('till_eu');
    if (code === 0) expect.soft(result.stdout, line).not.toMatch(/needs a token|needs the admin/);
  }

  beforeAll(async () => {
    await cluster.bed.host(2).stop();
    await cluster.bed.host(2).startDaemon({ '--api-addr': address() });
    await cluster.swarm.settled();
    await cluster.pushImages({
      shell: async (socketPath, reference) => {
        await loadBusyboxImage(socketPath);
        await cluster.bed.host(1).dockerOfEngine('tag', busyboxImage, reference);
      },
    });
    await mkdir(cluster.path('till'));
    await writeFile(cluster.path('till/compose.yaml'), project(`${cluster.registry}/shell`));
    await writeFile(cluster.path('till/page.txt'), 'a page');
    token = await cluster.must('shoal token create -q --role operator --stack till till-ci');
    await cluster.must('shoal token create --role read-only --stack till --bundle viewer viewer');
    await cluster.must('SAY=till_eu shoal deploy -y till_eu', 'till');
  });

  test('deploys, shows why a release fails, and rolls back', async () => {
    await expectOutput('shoal deploy --plan', /web/);
    await expectOutput('shoal deploy -y', /release 1/i);
    await expectOutput('SAY=two shoal deploy -y --detach', /shoal stack wait till/);
    await expectOutput('shoal stack wait', /release 2 of till succeeded/);
    await expectOutput('SAY=broken THEN=false shoal deploy -y', /hello from broken/, 3);
    await expectOutput('shoal stack wait till', /release 3 of till was rolled back/, 3);
    await expectOutput('shoal stack rollback -y till', /release 4/i);
    await expectOutput('shoal stack history till', /till-ci/);
  });

  commandSteps(expectOutput);

  test('shows the dashboard without a refused request', async () => {
    await using browser = await Chromium.start(cluster.bed.outside);
    const page = await browser.open(`https://${address()}/`);
    const refused: string[] = [];
    page.on('response', (response) => {
      if (response.status() === 403) refused.push(response.url());
    });
    await submitToken(page, token);
    await page.getByText('This token is limited to till.').waitFor();
    for (const links of [
      ['Stacks', 'till'],
      ['Services', 'till_web'],
      ['Volumes', 'till_data'],
      ['Nodes'],
      ['Routes'],
      ['Jobs'],
      ['Timeline'],
    ]) {
      await follow(page, ...links);
      await expect.poll(() => page.getByText('Loading…').count(), { timeout: 10_000 }).toBe(0);
      expect(await page.locator('body').innerText()).not.toContain('till_eu');
    }
    expect(refused).toEqual([]);
  });

  test('removes its stack and leaves the other', async () => {
    await expectOutput('shoal stack rm till', /till/);
    expect(await cluster.containers('till_eu_web')).toHaveLength(1);
    await cluster.must('shoal stack rm till_eu');
  });
}

function commandSteps(
  expectOutput: (line: string, expected: RegExp, code?: number) => Promise<void>,
): void {
  test('reads only its own stack', async () => {
    for (const verb of [
      'stack ls',
      'stack ps till',
      'service ls',
      'service ps till_web',
      'explain till_web',
      'timeline',
      'top --no-stream',
      'volume ls',
      'secret ls',
      'network ls',
      'compose ls',
      'compose ps',
    ])
      await expectOutput(`shoal ${verb}`, /till/);
    await expectOutput('shoal status --check', /till_web[^]*limited to till/);
    for (const line of [
      'shoal service logs till_web',
      'shoal compose logs',
      'docker service logs till_web',
      'docker logs till_web.1',
    ])
      await expectOutput(line, /hello from one/);
    await expectOutput('docker service ls; docker stack ps till; docker info', /till_web/);
  });

  test('runs commands', async () => {
    await expectOutput('echo piped | shoal exec -i till_web cat', /^piped$/);
    await expectOutput('shoal compose exec -T web sh -c "cat /page.txt; exit 3"', /a page/, 3);
    await expectOutput('shoal compose run --rm -T web "cat /run/secrets/key; exit 4"', /a page/, 4);
    await expectOutput('shoal compose stop; shoal compose start; shoal compose restart', /web/);
  });

  test('says why it refuses', async () => {
    for (const verb of ['deploy -y till_eu', 'stack rm till_eu', 'doctor'])
      await expectOutput(`shoal ${verb}`, /limited to the stack till:/, 1);
    for (const verb of [
      'service rm till_eu_web',
      'service logs till_eu_web',
      'exec till_eu_web.1 true',
    ])
      await expectOutput(`shoal ${verb}`, /not found|no such/i, 1);
    await expectOutput('docker exec till_web.1 true', /needs the operator role/, 1);
    await expectOutput('shoal port-forward till_web 8080', /needs the admin role/, 1);
  });
}
