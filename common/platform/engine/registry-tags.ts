// Lists a repository's tags by the OCI distribution specification, because the engine has no call for that.
import { ShoalError } from '../../pure/errors.ts';
import { repositoryOf } from '../../pure/images/image-reference.ts';
import { authJson, loginRegistryOf } from '../../pure/images/registry-auth.ts';
import { tryParseJson } from '../../pure/text/json.ts';
import { member, textOf, textsOf } from './parse.ts';
import {
  requestRegistry,
  SecureContexts,
  trustOf,
  type RegistryResponse,
} from './registry-request.ts';

/** Amazon ECR refuses larger pages. Quay sends 100 tags at most. */
const pageSize = 1000;
const requestsMax = 300;
const tagsMax = 100_000;

type Send = (url: URL, extra: Parameters<typeof requestRegistry>[1]) => Promise<RegistryResponse>;

export interface TagListing {
  readonly image: string;
  readonly registryAuth: string;
  /** The `RegistryConfig` of the engine's info. */
  readonly config: unknown;
  readonly certsDirectory?: string;
  readonly contexts?: SecureContexts;
}

/** Returns all tags of an image's repository. @throws ShoalError `unavailable` unless the list is complete */
export async function listTags(
  {
    image,
    registryAuth,
    config,
    certsDirectory = '/etc/docker/certs.d',
    contexts = new SecureContexts(),
  }: TagListing,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const registry = loginRegistryOf(image);
  const name = repositoryOf(image);
  const url =
    registry === 'docker.io'
      ? `registry-1.docker.io/v2/${name.includes('/') ? name : `library/${name}`}`
      : name.replace('/', '/v2/');
  try {
    const trust = await trustOf(registry, config, certsDirectory, contexts);
    const send: Send = (to, extra) => requestRegistry(to, extra, trust, signal);
    const first = new URL(`https://${url}/tags/list?n=${pageSize}`);
    // Like the engine, this tries TLS first.
    const isPlain =
      trust.isInsecure && !(await send(new URL('/v2/', first), {}).catch(() => false));
    const start = isPlain ? new URL(`http://${url}/tags/list${first.search}`) : first;
    return await readPages(send, start, tryParseJson(authJson(registryAuth) ?? ''));
  } catch (cause) {
    const { message, code } = cause as NodeJS.ErrnoException;
    const why = signal.aborted ? 'the registry takes too long' : message || code;
    throw new ShoalError('unavailable', why ?? 'the request has failed', { cause });
  }
}

/** Only the first origin gets the login. A link or a redirect to another is followed anonymously. */
async function readPages(send: Send, first: URL, login: unknown): Promise<readonly string[]> {
  const tags = new Set<string>();
  const authorizations = new Map<string, string>();
  let url = first;
  let sendsLinks = false;
  for (let left = requestsMax; left > 0 && tags.size <= tagsMax; left -= 1) {
    let response = await send(url, { authorization: authorizations.get(url.origin) });
    if (response.status === 401) {
      const own = url.origin === first.origin ? login : undefined;
      const authorization = await authorize(send, response.headers['www-authenticate'] ?? '', own);
      authorizations.set(url.origin, authorization);
      response = await send(url, { authorization });
    }
    const { status, headers } = response;
    if (status >= 300 && status < 400 && headers.location) {
      url = new URL(headers.location, url);
      continue;
    }
    const body = bodyOf(response);
    if (member(body, 'tags') === undefined) throw new Error('the response is no list of tags');
    const page = textsOf(body, 'tags');
    const known = tags.size;
    for (const tag of page) tags.add(tag);
    const link = /<([^<>]+)>[^<]*?rel="?next\b/i.exec(String(headers['link']))?.[1];
    sendsLinks ||= link !== undefined;
    // The specification also allows pages without links.
    const mayGoOn = !sendsLinks && page.length === pageSize && tags.size > known;
    if (!link && !mayGoOn) return [...tags];
    url = new URL(link ?? `?n=${pageSize}&last=${encodeURIComponent(page.at(-1) ?? '')}`, url);
  }
  throw new Error(`the list does not end after ${tags.size} tags`);
}

/** Returns the `Authorization` that a challenge asks for. `login` is a decoded `X-Registry-Auth`. */
async function authorize(send: Send, challenge: string, login: unknown): Promise<string> {
  // The engine ignores the case of these keys, and clients differ.
  const field = (name: string): string =>
    textOf(login, Object.keys(login ?? {}).find((key) => key.toLowerCase() === name) ?? name);
  const pair = field('username') && `${field('username')}:${field('password')}`;
  const secret = Buffer.from(pair).toString('base64') || field('auth');
  const basic = secret && `Basic ${secret}`;
  const [, realm] = /^bearer .*?\brealm="([^"]+)"/i.exec(challenge) ?? [];
  if (realm === undefined) return basic;
  const url = new URL(realm);
  const refresh = field('identitytoken');
  const grant = { grant_type: 'refresh_token', client_id: 'shoal', refresh_token: refresh };
  const query = refresh ? new URLSearchParams(grant) : url.searchParams;
  for (const [, key = '', value = ''] of challenge.matchAll(/\b(service|scope)="([^"]*)"/g))
    query.set(key, value);
  const body = bodyOf(
    await send(url, refresh ? { form: String(query) } : { authorization: basic }),
  );
  return `Bearer ${textOf(body, 'token') || textOf(body, 'access_token')}`;
}

/** No error quotes a response, which may come from any host that the registry has named. */
function bodyOf({ status, body }: RegistryResponse): unknown {
  if (status === 200) return tryParseJson(body);
  if (status === 429) throw new Error("the registry's rate limit is reached");
  if (status === 401 || status === 403)
    throw new Error('the login is missing, or may not list tags');
  throw new Error(`the registry responds with the status ${status}`);
}
