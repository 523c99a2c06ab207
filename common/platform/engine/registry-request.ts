// One HTTP request to a registry, with the engine's settings for TLS.
import { lookup } from 'node:dns/promises';
import { readdir, readFile } from 'node:fs/promises';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { BlockList, isIPv6 } from 'node:net';
import type { SecureContext } from 'node:tls';
import { member, textsOf } from './parse.ts';

const responseBytesMax = 16 * 1024 * 1024;
const silenceMs = 15_000;

export interface RegistryTrust {
  /** The engine accepts plain HTTP and any certificate for the registry. */
  readonly isInsecure: boolean;
  /** The accepted root certificates. */
  readonly ca: readonly string[];
  /** The TLS context of `ca`. */
  readonly secureContext: SecureContext;
}

/** Keeps the last TLS context, because parsing the root certificates blocks the thread for tens of milliseconds. Most registries share them. */
export class SecureContexts {
  #last: { readonly roots: string; readonly context: SecureContext } | undefined;

  async of(ca: readonly string[]): Promise<SecureContext> {
    const { createSecureContext } = await import('node:tls');
    const roots = ca.join();
    if (this.#last?.roots !== roots)
      this.#last = { roots, context: createSecureContext({ ca: [...ca] }) };
    return this.#last.context;
  }
}

export interface RegistryResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** @param config the `RegistryConfig` of the engine's info */
export async function trustOf(
  host: string,
  config: unknown,
  certsDirectory: string,
  contexts: SecureContexts,
): Promise<RegistryTrust> {
  const { getCACertificates } = await import('node:tls');
  const directory = `${certsDirectory}/${host}`;
  const ranges = new BlockList();
  const files = (await readdir(directory).catch(() => [])).filter((one) => one.endsWith('.crt'));
  const own = await Promise.all(files.map((one) => readFile(`${directory}/${one}`, 'utf8')));
  const ca = [...new Set([...getCACertificates(), ...getCACertificates('system'), ...own])];
  const secureContext = await contexts.of(ca);
  const isSecure = member(member(member(config, 'IndexConfigs'), host), 'Secure');
  if (isSecure !== undefined) return { isInsecure: isSecure === false, ca, secureContext };
  const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4');
  for (const range of textsOf(config, 'InsecureRegistryCIDRs')) {
    const [address = '', bits] = range.split('/');
    ranges.addSubnet(address, Number(bits), familyOf(address));
  }
  const { address } = await lookup(host.replace(/:\d+$/, '').replaceAll(/[[\]]/g, ''));
  return { isInsecure: ranges.check(address, familyOf(address)), ca, secureContext };
}

/** Sends a GET, or a POST if there is a form. Follows no redirect. */
export async function requestRegistry(
  url: URL,
  { authorization, form }: { readonly authorization?: string | undefined; readonly form?: string },
  { isInsecure, ca, secureContext }: RegistryTrust,
  signal: AbortSignal,
): Promise<RegistryResponse> {
  if (url.protocol !== 'https:' && !isInsecure) throw new Error(`${url.origin} does not use HTTPS`);
  const { request } = await (url.protocol === 'https:'
    ? import('node:https')
    : import('node:http'));
  const headers = {
    'user-agent': 'shoal',
    ...(authorization && { authorization }),
    ...(form && { 'content-type': 'application/x-www-form-urlencoded' }),
  };
  // The agent tells its pooled connections apart by `ca`.
  const tls = { ca: [...ca], secureContext, rejectUnauthorized: !isInsecure };
  const options = { method: form ? 'POST' : 'GET', headers, signal, timeout: silenceMs, ...tls };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = request(url, options, resolve).on('error', reject);
    sent.on('timeout', () => sent.destroy(new Error(`${url.host} does not respond`)));
    // After a response with the status 101, Node.js emits only `close`.
    sent.on('close', () => reject(new Error(`${url.host} closed the connection`))).end(form);
  });
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > responseBytesMax) throw new Error('the response is too large');
    chunks.push(chunk);
  }
  const body = Buffer.concat(chunks).toString();
  return { status: response.statusCode ?? 0, headers: response.headers, body };
}
