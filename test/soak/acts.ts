// What users do to the cluster in each round. An act throws unless it has had its effect.
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { limits } from '../../common/pure/limits.ts';
import { setBackupRepository } from '../e2e/lib/backup-repository.ts';
import type { Host } from '../integration/testbed/host.ts';
import type { SoakCluster } from './cluster.ts';
import { office, preview, site, type Project } from './projects.ts';
import type { Attempt } from './results.ts';
import { warmUpRounds } from './verdict.ts';

export async function setUp(cluster: SoakCluster): Promise<void> {
  await setBackupRepository(cluster.entry);
  await deploy(cluster, 'office', office(cluster));
  await deploy(cluster, 'site', site(cluster, 0));
  await writeFile(cluster.path('ca.pem'), await cluster.shoal('route ca'));
}

export async function playRound(
  cluster: SoakCluster,
  round: number,
  attempt: Attempt,
): Promise<void> {
  const ended = new AbortController();
  const visitors = cluster.watched.map((host) =>
    attempt(`visit ${host.name}`, () => visit(cluster, host, ended.signal)),
  );
  const before = await siteVersion(cluster).catch(String);
  await Promise.all([
    attempt('deploy', async () => {
      await deploy(cluster, 'site', site(cluster, round));
      assert.equal(await siteVersion(cluster), String(round));
    }),
    attempt('preview', () => tryPreview(cluster, round)),
    attempt('small writes', () => writeOften(cluster.entry, round)),
    operate(cluster, round, attempt),
  ]);
  await attempt('follow logs', () => followLogs(cluster, round));
  if (round % 3 === 2) {
    await Promise.all([
      attempt('rollback', async () => {
        await cluster.shoal('stack rollback --yes site');
        assert.equal(await siteVersion(cluster), before);
      }),
      attempt('kill', async () => {
        // Each kill meets the rollback at another step.
        await sleep((round % 5) * 1000);
        await cluster.crash({ withProxy: round % 2 === 0 });
      }),
    ]);
  }
  ended.abort();
  await Promise.all(visitors);
}

async function operate(cluster: SoakCluster, round: number, attempt: Attempt): Promise<void> {
  const host = cluster.bed.host(round % 2 === 0 ? 4 : 1);
  await attempt('wake', async () => {
    await cluster.until(
      'nap sleeps',
      async () => (await tasksOf(cluster, 'office_nap')).length === 0,
    );
    await cluster.curl(host, 'https://nap.test/');
  });
  await attempt('exec', async () => {
    for (const node of ['n1', 'n4'])
      assert.equal(await cluster.shoal(`exec office_store-${node} echo ${round}`), `${round}\n`);
  });
  await attempt('backup', () => cluster.shoal(`volume backup office_${host.name}`));
  await attempt('reports', async () => {
    for (const line of ['status', 'top --no-stream', 'timeline site_web'])
      await cluster.shoal(line);
  });
  await attempt('cron', () =>
    cluster.until('a run has completed in the last 90 s', async () =>
      (await tasksOf(cluster, 'office_report')).some(
        ({ Status }) =>
          Status.State === 'complete' && Date.now() - Date.parse(Status.Timestamp) < 90_000,
      ),
    ),
  );
}

/** Sends ten requests a second until `signal` aborts, to the route and to the published port. */
async function visit(cluster: SoakCluster, host: Host, signal: AbortSignal): Promise<void> {
  const ways = [
    ['https://site.test', '--http2'],
    ['https://site.test', '--http1.1'],
    ['http://site.test:8080', '-HConnection: close'],
  ] as const;
  for (;;) {
    for (const [origin, flag] of ways) {
      if (signal.aborted) return;
      await cluster.curl(host, `${origin}/${Date.now()}/[1-20]`, flag, '--rate', '10/s');
    }
  }
}

async function tryPreview(cluster: SoakCluster, round: number): Promise<void> {
  const name = `try-${round}`;
  try {
    await deploy(cluster, name, preview(cluster, round), ' --expires 2m');
    for (const host of cluster.watched) await cluster.curl(host, `https://${name}.test/`);
  } finally {
    await cluster.shoal(`stack rm --volumes --yes ${name}`);
  }
}

async function followLogs(cluster: SoakCluster, round: number): Promise<void> {
  await using logs = cluster.follow('service logs --follow --tail 0 site_web');
  await cluster.until('the follower gets a new line', async () => {
    await cluster.curl(cluster.entry, `https://site.test/say?round_${round}`);
    return logs.text().includes(`round_${round}`);
  });
}

/**
 * Creates and removes configs, so that the store's events and the timeline with its archive reach their limits within the warm-up. Filling them once
 * would not do: the heap would grow while larger records replace the filling.
 */
async function writeOften(host: Host, round: number): Promise<void> {
  for (let writes = 0; writes < (3 * limits.watchQueueEvents) / warmUpRounds; writes += 2) {
    const Name = `filler-${round}-${writes}`;
    const created = await host.api('POST', '/configs/create', { Name, Data: btoa('x') });
    assert.equal(created.status, 201, created.text);
    const removed = await host.api('DELETE', `/configs/${Name}`);
    assert.equal(removed.status, 204, removed.text);
  }
}

async function deploy(
  cluster: SoakCluster,
  name: string,
  project: Project,
  flags = '',
): Promise<void> {
  for (const [file, text] of Object.entries(project)) {
    const path = cluster.path(`${name}/${file}`);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);
  }
  await cluster.shoal(`deploy --yes --timeout 2m -f ${name}/compose.yaml${flags}`);
}

function siteVersion(cluster: SoakCluster): Promise<string> {
  return cluster.curl(cluster.entry, 'https://site.test/env?VERSION');
}

function tasksOf(cluster: SoakCluster, service: string) {
  return cluster.get(
    `/tasks?filters=${encodeURIComponent(JSON.stringify({ service: [service] }))}`,
  );
}
