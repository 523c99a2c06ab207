// Debian's docker-registry sends all tags at once, so a mock pages as the hosted registries do.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { copyFile, mkdir, mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';

import { SecureContexts } from '../../../../../common/platform/engine/registry-request.ts';
import { listTags } from '../../../../../common/platform/engine/registry-tags.ts';
import { encodeRegistryAuth } from '../../../../../common/pure/images/registry-auth.ts';
import { newerTags } from '../../../../../common/pure/images/tag-versions.ts';
import { freePort } from '../../../../lib/sockets.ts';
import { Registry, registryLogin } from '../../../lib/registry.ts';

const each = (length, tagOf) => Array.from({ length }, (_, at) => tagOf(at));
const day = (at) => new Date(Date.UTC(2024, 0, 1 + at)).toISOString().slice(0, 10);
const hash = (at) => createHash('sha1').update(`${at}`).digest('hex');
const versions = (suffix) => each(400, (at) => `${15 + (at % 4)}.${at >> 2}${suffix}`);
const tags = [
  ...'16 17 18 19beta1 19rc1 19.0-rc.1 latest alpine 2027 270104'.split(' '),
  ...['', '-alpine', '-rc.1'].flatMap(versions),
  ...each(1000, (at) => day(at).replaceAll('-', '')),
  ...each(790, (at) => day(at).replaceAll('-', '.')),
  ...each(1000, (at) => hash(at).slice(0, 8)),
  ...each(1000, (at) => `${1_000_003 + at * 8999}`),
]
  .map(String)
  .toSorted();

const config = { InsecureRegistryCIDRs: ['127.0.0.0/8'] };
const login = encodeRegistryAuth('any', registryLogin.username, registryLogin.password);
const basic = `Basic ${btoa('ann:secret')}`;
const list = (host, more = {}, signal = new AbortController().signal) =>
  listTags({ image: `${host}/team/postgres:17`, registryAuth: login, config, ...more }, signal);

/** A registry with a token service. `change` may replace the response to a request for a page. */
async function mock({ pageMax = 1000, linkOf = (path) => path, change } = {}) {
  const seen = { pages: 0, authorizations: new Set(), grants: [] };
  const respond = (url, authorization, body) => {
    if (url.pathname === '/token') {
      seen.grants.push(authorization ?? body);
      expect(new URLSearchParams(body || url.search).get('scope')).toBe(
        'repository:team/postgres:pull',
      );
      return [200, {}, { [body ? 'access_token' : 'token']: host }];
    }
    const challenge = `Bearer realm="http://${host}/token",service="mock",scope="repository:team/postgres:pull"`;
    if (authorization !== `Bearer ${host}`) return [401, { 'www-authenticate': challenge }];
    if (url.pathname !== '/v2/team/postgres/tags/list') return [404];
    seen.pages += 1;
    const rest = tags.filter((tag) => tag > (url.searchParams.get('last') ?? ''));
    const page = rest.slice(0, Math.min(pageMax, Number(url.searchParams.get('n'))));
    const next = page.length < rest.length && linkOf(`${url.pathname}?last=${page.at(-1)}&n=1000`);
    const headers = next ? { link: `<${next}>; rel="next"` } : {};
    return change?.(seen.pages, url) ?? [200, headers, { tags: page }];
  };
  const serve = async (request, response) => {
    const { authorization } = request.headers;
    if (authorization) seen.authorizations.add(authorization);
    const sent = (await request.toArray()).join('');
    const [status, headers, body] = respond(
      new URL(request.url, 'http://any'),
      authorization,
      sent,
    );
    if (status) response.writeHead(status, headers).end(body?.raw ?? JSON.stringify(body));
  };
  const server = createServer((request, response) => void serve(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const host = `127.0.0.1:${server.address().port}`;
  return { host, seen };
}

test.each([
  ['of the requested size', {}, 5],
  ['of 100, as Quay sends them', { pageMax: 100 }, 50],
  ['without links', { linkOf: () => '' }, 6],
  ['of any size', { change: () => [200, {}, { tags }] }, 1],
])('finds the newest among 5,000 tags in pages %s', async (_, options, pages) => {
  const { host, seen } = await mock(options);
  const listed = await list(host);
  expect([listed.length, seen.pages, seen.grants]).toEqual([5000, pages, [basic]]);
  expect(['17', '17.2', '16.4-alpine'].map((tag) => newerTags(`postgres:${tag}`, listed))).toEqual([
    { sameMajor: '', laterMajor: '18' },
    { sameMajor: '17.99', laterMajor: '18.99' },
    { sameMajor: '16.99-alpine', laterMajor: '18.99-alpine' },
  ]);
});

test.each(['link', 'redirect'])('a %s to another host gets no login and no token', async (kind) => {
  const other = await mock();
  const there = (path) => `http://${other.host}${path}`;
  const change = (_, { pathname, search }) => [307, { location: there(pathname + search) }];
  const { host, seen } = await mock(kind === 'link' ? { linkOf: there } : { change });
  expect(await list(host)).toHaveLength(5000);
  expect(seen.grants).toEqual([basic]);
  expect([...other.seen.authorizations]).toEqual([`Bearer ${other.host}`]);
  expect(other.seen.grants).toEqual(['']);
});

test.each([
  [{}, ''],
  [{ Username: 'ann', Password: 'secret' }, basic],
  [{ auth: btoa('ann:secret') }, basic],
  [{ username: 'x', identitytoken: 'a+b' }, expect.stringContaining('refresh_token=a%2Bb')],
])('asks for a token with the login %j', async (fields, grant) => {
  const { host, seen } = await mock();
  await list(host, { registryAuth: Buffer.from(JSON.stringify(fields)).toString('base64url') });
  expect(seen.grants).toEqual([grant]);
});

test.each([
  ['rate limit', [429]],
  ['may not list tags', [403]],
  ['status 502', [502]],
  ['no list of tags', [200, {}, { raw: '{"tags": ["18", ' }]],
  ['too large', [200, {}, { raw: ' '.repeat(17 << 20) }]],
  ['does not end after 2001 tags', [200, { link: '<?n=1>; rel=next' }, { tags: ['zz'] }]],
])('a list that breaks off at its third page fails: %s', async (text, response) => {
  const { host } = await mock({ change: (page) => (page > 2 ? response : undefined) });
  await expect(list(host)).rejects.toThrow(text);
});

test('a list fails when its time is up', async () => {
  const limit = new AbortController();
  const { host } = await mock({ change: () => [limit.abort()] });
  await expect(list(host, {}, limit.signal)).rejects.toThrow('takes too long');
});

test('a secure registry gets nothing over plain HTTP', async () => {
  const { host, seen } = await mock();
  await expect(list(host, { config: {} })).rejects.toMatchObject({ code: 'unavailable' });
  expect(seen.authorizations.size).toBe(0);
});

test("a real registry needs its login, and a certificate that the engine's settings accept", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'shoal-tags-'));
  const address = `127.0.0.1:${await freePort()}`;
  const directory = join(folder.path, 'registry');
  const place = { inside: ['env'], exec: promisify(execFile) };
  await using _ = await Registry.start(place, { address, directory, isTls: true, isClosed: true });
  const stored = join(
    directory,
    'data/docker/registry/v2/repositories/team/postgres/_manifests/tags',
  );
  for (const tag of tags) await mkdir(join(stored, tag), { recursive: true });

  const secure = { config: {}, certsDirectory: folder.path, contexts: new SecureContexts() };
  await expect(list(address, secure)).rejects.toThrow('self-signed certificate');
  const named = { IndexConfigs: { [address]: { Secure: false } } };
  expect(await list(address, { config: named })).toHaveLength(5000);
  await mkdir(join(folder.path, address));
  await copyFile(join(directory, 'cert.pem'), join(folder.path, address, 'ca.crt'));
  expect((await list(address, secure)).toSorted()).toEqual(tags);
  await expect(list(address, { ...secure, registryAuth: '' })).rejects.toThrow('login is missing');
});
