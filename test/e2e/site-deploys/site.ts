// A site as a careless user deploys it: gunicorn behind a route, without a health check.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { loadGunicornImage } from '../../integration/lib/server-images.ts';
import type { CommandResult } from '../lib/clients.ts';
import type { Cluster } from '../lib/project-cluster.ts';

export async function loadSiteImage(socketPath: string, reference: string): Promise<void> {
  const app = await readFile(
    join(import.meta.dirname, '../../testdata/site-deploys/app.py'),
    'utf8',
  );
  await loadGunicornImage(socketPath, reference, { '/app/app.py': app });
}

interface WebKeys {
  /** See testdata/site-deploys/app.py. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Added to the labels of the route. */
  readonly labels?: Readonly<Record<string, string>>;
  readonly deploy?: object;
  readonly [composeKey: string]: unknown;
}

/** The Compose service of the site `NAME.test`, with further keys. */
export function web(cluster: Cluster, name: string, keys: WebKeys = {}): object {
  const { labels, deploy, ...rest } = keys;
  const route = { 'shoal.http.host': `${name}.test`, 'shoal.http.port': '8000' };
  return {
    image: `${cluster.registry}/site`,
    command: 'gunicorn --preload --threads 8 --bind :8000 app:app',
    restart: 'always',
    ...rest,
    deploy: { ...deploy, labels: { ...route, ...labels } },
  };
}

/** Writes a Compose project into the folder `name`, which also names its stack. */
export async function writeProject(cluster: Cluster, name: string, project: object): Promise<void> {
  await mkdir(cluster.path(name), { recursive: true });
  await writeFile(cluster.path(`${name}/compose.yaml`), JSON.stringify(project));
}

/** Writes and deploys a project. The result's `stdout` has all that the command printed. */
export async function deploy(
  cluster: Cluster,
  name: string,
  project: object,
  flags = '',
): Promise<CommandResult> {
  await writeProject(cluster, name, project);
  return await cluster.run(`shoal deploy --yes ${flags} 2>&1`, name);
}

/** Deploys a project whose only service is `web`. */
export async function deploySite(
  cluster: Cluster,
  name: string,
  keys: WebKeys = {},
): Promise<CommandResult> {
  return await deploy(cluster, name, { services: { web: web(cluster, name, keys) } });
}
