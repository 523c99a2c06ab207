import { rm, writeFile } from 'node:fs/promises';
import { expect, test, vi } from 'vitest';

import { selfSignedPem } from '../../lib/worker/route-certificates.ts';
import { runCommand } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { deploy, web } from './site.ts';
import { startFronts } from './registry-fronts.ts';

const front = '127.0.0.1:5429';

export function fetchSteps(cluster: Cluster): void {
  test.concurrent('a registry that answers 429 stops no database', async () => {
    const file = cluster.path('rate-limit');
    using _fronts = await startFronts(cluster, 5429, { file });
    const db = (image: string): object => ({
      services: {
        db: { image, command: 'gunicorn --bind :8000 app:app', volumes: ['data:/data'] },
      },
      volumes: { data: {} },
    });
    const old = `${front}/site`;
    const next = `${front}/${cluster.bed.image.slice(cluster.registry.length + 1)}`;
    expect(await deploy(cluster, 'limited', db(old))).toMatchObject({ code: 0 });
    const { id } = await cluster.container('limited_db');
    await writeFile(file, '');

    const pulled = await deploy(cluster, 'limited', db(old), '--pull');
    expect(pulled).toMatchObject({ code: 1, stdout: expect.stringMatching(/cannot be looked up/) });

    const cause = /cannot fetch the image: .*the registry is rate-limiting pulls/;
    const released = await deploy(cluster, 'limited', db(next));
    expect(released).toMatchObject({ code: 3, stdout: expect.stringMatching(cause) });
    const update = `docker service update --no-resolve-image --image ${next} limited_db`;
    expect(await cluster.refusal(update)).toMatch(cause);
    await cluster.expectProblem('update-paused', 'the registry is rate-limiting pulls');
    expect(await cluster.containers('limited_db')).toMatchObject([{ id }]);

    await rm(file);
    await cluster.bed.host(1).mustDocker('pull', old);
    await cluster.must(`docker tag ${old} own:1; shoal push own:1`);
    expect(await deploy(cluster, 'limited', db('own:1'), '--pull')).toMatchObject({ code: 0 });
    expect((await cluster.container('limited_db')).id).not.toBe(id);
    await cluster.must('shoal stack rm limited');
  }, 180_000);

  test.concurrent('a site keeps the certificate of its secret until it has another', async () => {
    const { chainPem, keyPem } = await selfSignedPem(['renewed.test']);
    const pem = cluster.path('renewed.pem');
    await writeFile(pem, chainPem + keyPem);
    await cluster.must(`shoal secret create renewed ${pem}`);
    const release = (tls: string): Promise<unknown> => {
      const labels = { 'shoal.http.tls': tls };
      return deploy(cluster, 'renewed', { services: { web: web(cluster, 'renewed', { labels }) } });
    };
    const fetchPage = async (): Promise<string> => {
      const resolve = `renewed.test:443:${cluster.bed.host(2).address}`;
      const flags = ['-sS', '--noproxy', '*', '-m', '10', '--cacert', pem, '--resolve', resolve];
      const curl = [...cluster.bed.outside, 'curl', ...flags, 'https://renewed.test/'];
      const { stdout, stderr } = await runCommand(curl, {}, 30_000);
      return stdout + stderr;
    };
    expect(await release('secret:renewed')).toMatchObject({ code: 0 });
    await vi.waitFor(async () => expect(await fetchPage()).toMatch(/^1 /), patience);
    expect(await release('auto')).toMatchObject({ code: 0 });
    await cluster.expectProblem('route-certificate', 'the previous certificate is still served');
    expect(await fetchPage()).toMatch(/^1 /);
    await cluster.must('shoal stack rm renewed; shoal secret rm renewed');
  }, 180_000);
}
