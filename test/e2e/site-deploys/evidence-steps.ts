import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { loadNginxImage } from '../../integration/lib/server-images.ts';
import { pauseHost } from '../../integration/testbed/slow-host.ts';
import type { Cluster } from '../lib/project-cluster.ts';
import { deploy, deploySite, web } from './site.ts';
import { visit, Visitor } from './visitor.ts';

const options = { timeout: 400_000 };
const patiently = { timeout: 120_000, interval: 500 };

export function probeSteps(cluster: Cluster): void {
  test.concurrent('a first version that answers 500 only warns', options, async () => {
    expect(await deploySite(cluster, 'debut', { environment: { STATUS: '500' } })).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('Warning: web answers GET / with status 500'),
    });
    expect((await deploySite(cluster, 'debut')).stdout).not.toMatch(
      /Warning|[1-9]\d* requests? served/,
    );
    await cluster.must('shoal stack rm debut');
  });

  test.concurrent.each([
    ['quiet', 'status 500', { STATUS: '500' }],
    ['closing', 'a closed connection', { DATABASE: '::1' }],
  ])(
    'a version of %s that answers with %s never gets a visitor',
    options,
    async (name, answer, environment) => {
      expect(await deploySite(cluster, name)).toMatchObject({ code: 0 });
      await using visitor = new Visitor(cluster, name, { everyMs: 10_000 });
      const { code, stdout } = await deploySite(cluster, name, { environment });
      console.log(stdout);
      expect(stdout).toContain(`answers GET / with ${answer} instead of 200`);
      expect([code, (await visitor.stop()).failures]).toEqual([3, []]);
      await cluster.must(`shoal stack rm ${name}`);
    },
  );

  test.concurrent(
    'a backend that breaks a site without visitors is rolled back',
    options,
    async () => {
      const release = (port: number) => {
        const db = { image: `${cluster.registry}/site`, command: `gunicorn -b :${port} app:app` };
        const front = web(cluster, 'lonely', { environment: { DATABASE: 'db' } });
        return deploy(cluster, 'lonely', { services: { db, web: front } });
      };
      expect(await release(8000)).toMatchObject({ code: 0 });
      const { stdout } = await release(9000);
      console.log(stdout);
      expect(stdout).toMatch(/rolled back.*not answered GET \/ since the release changed db/);
      expect(await visit(cluster, 'lonely')).toMatchObject({ status: 200 });
      await cluster.must('shoal stack rm lonely');
    },
  );

  test.concurrent('without probes, status names the release', options, async () => {
    for (const STATUS of ['200', '500']) {
      const keys = { environment: { STATUS }, 'x-shoal': { route: { probe: 'off' } } };
      expect(await deploySite(cluster, 'untried', keys)).toMatchObject({ code: 0 });
    }
    await using _visitor = new Visitor(cluster, 'untried');
    await expect
      .poll(async () => JSON.stringify(await cluster.problems()), patiently)
      .toMatch(/began after release 2 of untried.*shoal stack rollback untried/);
    await cluster.must('shoal stack rollback --yes untried');
    expect(await visit(cluster, 'untried')).toMatchObject({ status: 200 });
    await cluster.must('shoal stack rm untried');
  });
}

export function evidenceSteps(cluster: Cluster): void {
  test.concurrent('a version that fails every gRPC call is rolled back', options, async () => {
    await cluster.pushImages({ calls: loadNginxImage });
    const release = (code: number) => {
      const server = `server { listen 8000 http2; default_type application/grpc; add_trailer grpc-status ${code}; return 200 x; }`;
      return deploySite(cluster, 'calls', {
        image: `${cluster.registry}/calls`,
        command: ['sh', '-c', `echo '${server}' > /etc/nginx/conf.d/default.conf; exec nginx`],
        labels: { 'shoal.http.protocol': 'h2c' },
      });
    };
    expect(await release(0)).toMatchObject({ code: 0 });
    const curl = ['--http2-prior-knowledge'];
    await using _client = new Visitor(cluster, 'calls', { everyMs: 300, curl });
    await sleep(5000);
    const { stdout } = await release(13);
    console.log(stdout);
    expect(stdout).toMatch(/rolled back.*the new tasks failed \d+ of \d+ requests/);
    await cluster.must('shoal stack rm calls');
  });

  test('a good version outlasts a machine that is cut off', { timeout: 240_000 }, async () => {
    const host = cluster.bed.host(3);
    const placement = { constraints: [`node.hostname==${host.name}`] };
    const release = (VERSION: string) =>
      deploySite(cluster, 'cut', {
        environment: { VERSION },
        deploy: { placement, update_config: { monitor: '20s' } },
      });
    expect(await release('1')).toMatchObject({ code: 0 });
    await using visitor = new Visitor(cluster, 'cut', { everyMs: 100 });
    await sleep(3000);
    const second = release('2');
    await expect.poll(() => visitor.visits.at(-1)?.body, patiently).toMatch(/^2/);
    await host.cutOff();
    await sleep(9000);
    await host.heal();
    const { code, stdout } = await second;
    console.log(stdout);
    expect(visitor.failures.length).toBeGreaterThan(20);
    expect(code).toBe(0);
    await cluster.must('shoal stack rm cut');
  });
}

export function outageSteps(cluster: Cluster): void {
  // `test.concurrent` marks the options that it gets, and a pause would hit the other step.
  const alone = { timeout: options.timeout };

  test('a good version outlasts a short pause of its host', alone, async () => {
    const host = cluster.bed.host(3);
    const placement = { constraints: [`node.hostname==${host.name}`] };
    const release = (ms: number) =>
      deploySite(cluster, 'paused', {
        environment: { VERSION: String(ms) },
        deploy: { placement },
      });
    expect(await release(0)).toMatchObject({ code: 0 });
    await using visitor = new Visitor(cluster, 'paused', { everyMs: 80 });
    for (const ms of [3000, 2500]) {
      const next = release(ms);
      await expect
        .poll(() => visitor.visits.at(-1)?.body, { ...patiently, interval: 50 })
        .toMatch(new RegExp(`^${ms} `));
      await sleep(500);
      {
        await using _paused = await pauseHost(host);
        await sleep(ms);
      }
      const { code, stdout } = await next;
      console.log(stdout);
      expect(code).toBe(0);
    }
    expect(visitor.failures.length).toBeGreaterThan(0);
    await cluster.must('shoal stack rm paused');
  });

  test('a site whose new version opens no port is said to be down', alone, async () => {
    const release = (keys = {}) => {
      const site = web(cluster, 'mute', { volumes: ['data:/data'], ...keys });
      return deploy(cluster, 'mute', { services: { web: site }, volumes: { data: {} } });
    };
    expect(await release()).toMatchObject({ code: 0 });
    const next = release({ command: ['sh', '-c', 'echo migrating; exec sleep 900'], init: true });
    const notice = /mute.test is down during release 2.*port 8000.*"shoal stack rollback mute"/s;
    await expect
      .poll(async () => (await cluster.run('shoal status')).stdout, patiently)
      .toMatch(notice);
    console.log(await cluster.must('shoal stack rollback mute'));
    expect(await visit(cluster, 'mute')).toMatchObject({ status: 200 });
    const { stdout } = await next;
    console.log(stdout);
    expect(stdout).toMatch(notice);
    expect(stdout).toContain('| migrating');
    await cluster.must('shoal stack rm --volumes --yes mute');
  });
}
