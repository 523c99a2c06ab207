import { decodeBase64 } from '../text/base64.ts';
import { registryOf } from './image-reference.ts';
import { readUtf8 } from '../text/utf8.ts';

const hubNames: ReadonlySet<string> = new Set(['index.docker.io', 'registry-1.docker.io']);

/** Returns the name under which a registry's login is stored. It accepts a URL, as `docker login` does. */
export function canonicalRegistry(text: string): string {
  const host = text
    .trim()
    .toLowerCase()
    .replace(/^https?:\/\//, '')
    .replace(/\/(?:v[12]\/?)?$/, '');
  return hubNames.has(host) ? 'docker.io' : host;
}

/** The registry whose login a pull of `image` needs. */
export function loginRegistryOf(image: string): string {
  return canonicalRegistry(registryOf(image));
}

/** Builds a value of `X-Registry-Auth`. */
export function encodeRegistryAuth(registry: string, username: string, password: string): string {
  const serveraddress = registry === 'docker.io' ? 'https://index.docker.io/v1/' : registry;
  const json = JSON.stringify({ username, password, serveraddress });
  return new TextEncoder().encode(json).toBase64({ alphabet: 'base64url' });
}

/** False for an empty `X-Registry-Auth`, and for the one without credentials that a client sends when it is not logged in. */
export function hasCredentials(auth: string): boolean {
  const json = authJson(auth);
  if (json === undefined) return true;
  return /"(?:username|password|auth|identitytoken|registrytoken)"\s*:\s*"[^"]/i.test(json);
}

/** True if the login has a NUL or U+FFFD: its password was decoded in the wrong encoding. */
export function isGarbled(auth: string): boolean {
  const json = (authJson(auth) ?? '').replaceAll('\\\\', '');
  return json.includes('\\u0000') || json.includes('\uFFFD');
}

/** The JSON text in a value of `X-Registry-Auth`. */
export function authJson(auth: string): string | undefined {
  const standard = auth.replaceAll('-', '+').replaceAll('_', '/');
  const bytes = decodeBase64(standard.padEnd(Math.ceil(standard.length / 4) * 4, '='));
  return bytes && readUtf8(bytes);
}

/** True if an engine's response says that the registry lacks or denies an image. Some engines report that with status 500. */
export function isRegistryRefusal(status: number, message: string): boolean {
  const refusal =
    /manifest unknown|name unknown|not found|does not exist|denied|unauthorized|no basic auth credentials/i;
  return [401, 403, 404].includes(status) || refusal.test(message);
}
