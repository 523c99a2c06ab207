/**
 * The example project runs on three servers and backs up to S3. The servers and the checkout are destroyed, and one command brings the
 * project back on three blank servers with other names and addresses. The steps run in order.
 */
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { Registry } from '../integration/lib/registry.ts';
import { startS3, type S3Server } from '../integration/lib/s3-server.ts';
import { outsideAddress } from '../integration/testbed/network.ts';
import type { Server, ServerKind } from '../integration/testbed/server.ts';
import { Servers } from '../integration/testbed/servers.ts';
import { Pebble } from '../lib/peers/pebble.ts';
import { root } from '../tidy/repository.ts';
import { outputOf } from './lib/clients.ts';
import { fillMirror, mirrorAddress, ownPostgresTag, useMirror } from './servers/example-images.ts';
import { installOnLaptop } from './servers/laptop.ts';

const domain = 'visits.test';
const rows = 30;
const patience = { timeout: 120_000, interval: 1000 };
const started = new AsyncDisposableStack();
let bed: Servers;
let s3: S3Server;
let pebble: Pebble;
let servers: Server[];

const atHome = (name: string) => join(bed.home, name);
const run = (line: string) => bed.laptop('shoal', ...line.split(' '));
const shoal = async (line: string) => outputOf(await run(line));
const hosts = () => servers.map(({ destination }) => destination).join(' ');
const access = (file = 'password') => `--env-file ${s3.envFile} --password-file ${atHome(file)}`;

async function get({ address }: Server, path: string) {
  const options = ['--cacert', pebble.rootFile, '--resolve', `${domain}:443:${address}`];
  const result = await bed.laptop('curl', '-sS', '-m20', ...options, `https://${domain}${path}`);
  return result.stdout + result.stderr;
}

async function bootServers(kind: ServerKind) {
  servers = await Promise.all([bed.add(kind), bed.add(kind), bed.add(kind)]);
  await Promise.all(servers.map(useMirror));
}

beforeAll(async () => {
  bed = started.use(await Servers.start([]));
  await bootServers({ hasEngine: true });
  // An engine that was still starting has missed the mirror.
  await Promise.all(servers.map((server) => server.must('systemctl restart docker')));
  await installOnLaptop(bed);
  const target = { address: bed.server(2).address, port: 80 };
  pebble = started.use(
    await Pebble.start({ inside: bed.outside, address: outsideAddress, target }),
  );
  s3 = started.use(await startS3(bed.outside, outsideAddress));
  started.use(await Registry.start(bed.namespaces, { address: mirrorAddress }));
  await shoal(`cluster up --yes ${hosts()}`);
  await fillMirror(bed.server(1));
}, 1_200_000);

afterAll(() => started.disposeAsync(), 120_000);

describe('the example project', { timeout: 600_000 }, () => {
  test('serves over HTTPS, and the status names its missing backup', async () => {
    await fs.cp(join(root, 'deploy/examples/visits'), atHome('visits'), { recursive: true });
    const file = atHome('visits/compose.yaml');
    const text = await fs.readFile(file, 'utf8');
    await fs.writeFile(file, text.replaceAll('postgres:17-alpine', ownPostgresTag));
    await fs.writeFile(atHome('visits/.env'), `DB_PASSWORD=sesame\nDOMAIN=${domain}\n`);
    await shoal(`route config --acme-directory ${pebble.directory} --acme-ca ${pebble.serverFile}`);
    await shoal(`deploy --yes --project-directory ${atHome('visits')}`);
    for (const server of servers)
      await expect.poll(() => get(server, '/health'), patience).toBe('ok');
    expect(await shoal('status')).toMatch(/visits_data.*no backup/);
  });

  test('backs up to S3', async () => {
    await fs.writeFile(atHome('password'), 'the master password\n');
    await shoal(`volume repository set ${s3.location} ${access()} --schedule @daily`);
    // The release's probe was the first visit.
    for (let row = 2; row <= rows; row += 1)
      expect(await get(servers[row % 3], '/')).toBe(`visit ${row}`);
    expect(await shoal('volume backup visits_data')).toMatch(/pause/i);
    await shoal('volume verify visits_data');
    await expect.poll(() => shoal('status'), patience).not.toMatch(/risk/i);
    await shoal('status --check');
  });

  test('is lost with its servers, and a wrong password restores nothing', async () => {
    await Promise.all(servers.map((server) => server.close()));
    await fs.rm(atHome('visits'), { recursive: true });
    await bootServers({});
    await fs.writeFile(atHome('wrong'), 'another password\n');
    expect(
      await run(`cluster up --yes --restore ${s3.location} ${access('wrong')} ${hosts()}`),
    ).toMatchObject({ code: 1, stderr: expect.stringContaining('password') });
    for (const server of servers) expect((await server.shoal('node', 'ls')).code).not.toBe(0);
  });

  test('comes back with one command, with every row and the same certificate', async () => {
    const { orders } = pebble;
    await shoal(`cluster up --yes --restore ${s3.location} ${access()} ${hosts()}`);
    for (const server of servers) expect(await get(server, '/')).toMatch(/^visit \d+$/);
    const query = `select count(*) filter (where id <= ${rows}), count(*) from visits`;
    const counts = await bed.laptop('shoal', 'exec', 'visits_db', 'psql', '-Atc', query);
    expect(outputOf(counts)).toBe(`${rows}|${rows + servers.length}`);
    expect(await shoal('exec visits_web cat /run/secrets/db_password')).toBe('sesame');
    expect(pebble.orders).toBe(orders);
    expect(await shoal('node ls --format {{.Hostname}}:{{.ManagerStatus}}')).toMatch(
      /^s4:\w+\ns5:\w+\ns6:\w+$/,
    );
    await shoal('status --check');
  });

  test('runs its migration from the restored file, and backs up again', async () => {
    await shoal('service update --force visits_migrate');
    expect(await shoal('service logs --raw visits_migrate')).toContain('CREATE TABLE');
    await shoal('volume backup visits_data');
    await shoal('status --check');
  });
});
