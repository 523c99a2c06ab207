// The guards of a site through releases and rollbacks, with visitors who never pause. The login service is the real oauth2-proxy.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';

import { runCommand } from '../lib/clients.ts';
import type { Cluster } from '../cluster-features/cluster.ts';
import { oauth2ProxyService } from './host-service.ts';

const slow = { timeout: 240_000 };
const patiently = { timeout: 30_000, interval: 200 };
/** Without a provider nobody can sign in, so the steps let some paths skip the login. */
const loginFlags = `--http-address=0.0.0.0:4180 --reverse-proxy --upstream=static://202 --skip-provider-button
  --provider=oidc --skip-oidc-discovery --oidc-issuer-url=https://id.test --login-url=https://id.test/authorize
  --redeem-url=http://provider:8000/token --oidc-jwks-url=http://provider:8000/keys --email-domain=club.test
  --client-id=club --client-secret=secret --cookie-secret=0123456789abcdef0123456789abcdef`;
const crashing = { environment: { EXIT_AFTER_MS: 0, EXIT_CODE: 1 } };

function toolsOf(cluster: Cluster) {
  const manager = () => cluster.bed.host(1);
  const shoal = async (...args: string[]) => {
    const { code, stdout, stderr } = await manager().shoal(...args);
    return { code, text: stdout + stderr };
  };
  const site = (route = {}, more = {}) => ({
    image: cluster.bed.image,
    restart: 'always',
    'x-shoal': { route: { host: 'club.test', port: 80, tls: 'off', ...route } },
    ...more,
  });
  const login = (flags = '') =>
    oauth2ProxyService(cluster.bed.image, `${loginFlags} ${flags}`.trim());
  const deploy = async (services: object, users = 'ann:pw\n', ...flags: string[]) => {
    const { directory } = manager().node;
    const project = { name: 'club', services, secrets: { staff: { file: './staff' } } };
    await writeFile(join(directory, 'staff'), users);
    await writeFile(join(directory, 'club.yaml'), JSON.stringify(project));
    return await shoal('deploy', '--yes', '--prune', '-f', join(directory, 'club.yaml'), ...flags);
  };
  const status = async (path = '/', ...flags: string[]) => {
    const options = ['-s', '-m', '5', '--noproxy', '*', '-o', '/dev/null', '-w', '%{http_code}'];
    const url = `http://${cluster.bed.hosts.at(-1).address}${path}`;
    const command = ['curl', ...options, '-H', 'Host: club.test', ...flags, url];
    return (await runCommand([...cluster.bed.outside, ...command], {})).stdout;
  };
  /** The statuses of requests from before `acting` to after it, without repetitions. */
  const during = async (acting: () => ReturnType<typeof shoal>, ...request: string[]) => {
    const seen = [await status(...request)];
    const run = { isOver: false };
    const result = acting().finally(() => (run.isOver = true));
    for (let isLast = false; !isLast;) {
      isLast = run.isOver;
      const next = await status(...request);
      if (next !== seen.at(-1)) seen.push(next);
    }
    return { ...(await result), seen };
  };
  return { shoal, site, login, deploy, status, during };
}

export function guardSteps(cluster: Cluster): void {
  afterAll(() => toolsOf(cluster).shoal('stack', 'rm', 'club'));
  passwordSteps(cluster);
  loginSteps(cluster);
}

function passwordSteps(cluster: Cluster): void {
  const { shoal, site, deploy, status, during } = toolsOf(cluster);
  const auth = 'secret:staff';
  const both = 'ann:pw\nbob:pw\n';

  test(
    'a release that crashes keeps its password, and a removed user stays out',
    slow,
    async () => {
      expect(await deploy({ web: site() })).toMatchObject({ code: 0 });
      const added = await during(() => deploy({ web: site({ auth }, crashing) }, both));
      expect(added).toMatchObject({ code: 3, text: expect.stringContaining('keeps the password') });
      expect(added.seen.filter((one) => one !== '503')).toEqual(['200', '401']);
      const removed = await during(
        () => deploy({ web: site({ auth }, crashing) }),
        '/',
        '-ubob:pw',
      );
      expect(removed.seen.filter((one) => one !== '503')).toEqual(['200', '401']);
      expect(await status('/', '-uann:pw')).toBe('200');
    },
  );

  test('only --accept removes the password, in a deploy and in a rollback', slow, async () => {
    const refused = await deploy({ web: site() });
    expect(refused).toMatchObject({ code: 1, text: expect.stringContaining('--accept open/web') });
    await deploy({ web: site({ auth }, { environment: { VERSION: 2 } }) });
    expect(await during(() => shoal('stack', 'rollback', 'club'))).toMatchObject({
      code: 0,
      seen: ['401'],
    });
    const opened = await shoal('stack', 'rollback', 'club', '1', '--accept', 'open/web');
    expect(opened).toMatchObject({ code: 0 });
    await expect.poll(() => status(), patiently).toBe('200');
  });

  test(
    "a password without tls is refused, unless it can use the host's certificate",
    slow,
    async () => {
      const docs = {
        image: cluster.bed.image,
        'x-shoal': { route: { host: 'club.test', path: '/docs', port: 80, auth } },
      };
      const refused = await deploy({ web: site(), docs });
      expect(refused).toMatchObject({ code: 1, text: expect.stringContaining('over plain HTTP') });
      expect(await deploy({ web: site({ tls: 'internal' }), docs })).toMatchObject({ code: 0 });
      expect(await status('/docs')).toBe('308');
      expect(await deploy({ web: site() }, '', '--accept', 'open/web')).toMatchObject({ code: 0 });
    },
  );
}

function loginSteps(cluster: Cluster): void {
  const { site, login, deploy, during } = toolsOf(cluster);
  const project = (name: string, flags?: string) => ({
    web: site(),
    migrate: { image: cluster.bed.image, environment: { EXIT_AFTER_MS: 5000 } },
    admin: site(
      { path: '/admin', forward_auth: `${name}:4180/` },
      { depends_on: { migrate: { condition: 'service_completed_successfully' } } },
    ),
    [name]: {
      ...login(`--skip-auth-route=^/admin/public ${flags ?? ''}`),
      'x-shoal': { route: { host: 'club.test', path: '/oauth2', port: 4180, tls: 'off' } },
    },
  });

  test('a guarded path answers 503 while its service waits for a migration', slow, async () => {
    const { code, seen } = await during(() => deploy(project('gate')), '/admin');
    expect({ code, seen }).toEqual({ code: 0, seen: ['200', '503', '302'] });
  });

  test('the login moves to a new service, and no request fails', slow, async () => {
    const { code, seen } = await during(() => deploy(project('door')), '/admin/public');
    expect({ code, seen }).toEqual({ code: 0, seen: ['200'] });
  });

  test(
    'a login service that admits everyone fails the release, and is never asked',
    slow,
    async () => {
      const moved = await during(
        () => deploy(project('hole', '--skip-auth-route=^/admin')),
        '/admin',
      );
      expect(moved).toMatchObject({
        code: 3,
        seen: ['302'],
        text: expect.stringContaining('admits everyone'),
      });
    },
  );
}
