import { isIpAddress, type AddressRanges } from '../../../common/pure/address-ranges.ts';
import type { RequestHead } from './request-head.ts';

/** The client's end of a connection to the proxy. */
export interface Peer {
  /** The client's IP address, without a zone. */
  readonly address: string;
  /** The proxy's port that the client connected to. */
  readonly port: number;
  /** The lower-case TLS server name. Undefined on a plain connection, and empty if the client has sent none or a resumed session has lost it. */
  readonly serverName: string | undefined;
}

/** Where a request came from, taking the word of trusted proxies. */
export interface Origin {
  readonly address: string;
  /** False when a trusted proxy has relayed the request without the client's address in `X-Forwarded-For`. `address` is then that proxy's. */
  readonly isKnown: boolean;
  /** True when the original client used HTTPS. */
  readonly isSecure: boolean;
  /** The `Forwarded`, `X-Forwarded-*` and `X-Real-IP` header lines for the task. */
  readonly fields: string;
}

/**
 * Builds the forwarding headers of a request. Those that the client sent are replaced, unless it is a trusted proxy.
 *
 * @param strippedPrefix the path prefix that the task does not receive, or an empty string.
 */
export function originOf(
  request: RequestHead,
  peer: Peer,
  trusted: AddressRanges,
  strippedPrefix: string,
): Origin {
  const { address } = peer;
  const { authority, fields } = request;
  const isSecure = peer.serverName !== undefined;
  const proto = isSecure ? 'https' : 'http';
  const node = address.includes(':') ? `"[${address}]"` : address;
  const forwarded = `for=${node};host="${authority}";proto=${proto}`;
  if (fields.forwarding === undefined || !trusted.has(address)) {
    const prefix = strippedPrefix === '' ? '' : `X-Forwarded-Prefix: ${strippedPrefix}\r\n`;
    // `join` makes one flat string, which is cheaper to copy into each request than a concatenation.
    const lines = [
      `X-Forwarded-For: ${address}`,
      `X-Forwarded-Host: ${authority}`,
      `X-Forwarded-Port: ${peer.port}`,
      `X-Forwarded-Proto: ${proto}`,
      `X-Real-IP: ${address}`,
      `Forwarded: ${forwarded}`,
      prefix,
    ].join('\r\n');
    return { address, isKnown: true, isSecure, fields: lines };
  }
  const values = new Map(fields.forwarding);
  const append = (name: string, separator: string, value: string): void => {
    const earlier = values.get(name);
    values.set(name, earlier === undefined ? value : earlier + separator + value);
  };
  const named = clientOf(values.get('x-forwarded-for') ?? '', trusted);
  const client = named ?? address;
  const saysHttps = claimsHttps(request);
  const claimedProto =
    values.get('x-forwarded-proto')?.toLowerCase() ?? (saysHttps ? 'https' : proto);
  append('x-forwarded-for', ', ', address);
  append('forwarded', ', ', forwarded);
  if (strippedPrefix !== '') append('x-forwarded-prefix', '', strippedPrefix);
  // The proxy's own port would contradict a scheme that another proxy has set.
  if (claimedProto === proto && !values.has('x-forwarded-port'))
    values.set('x-forwarded-port', String(peer.port));
  if (!values.has('x-forwarded-host')) values.set('x-forwarded-host', authority);
  values.set('x-forwarded-proto', claimedProto);
  // Many load balancers pass a client's own X-Real-IP on unchecked, so it is always computed here.
  values.set('x-real-ip', client);
  const lines = [...values].map(([name, value]) => `${name}: ${value}\r\n`).join('');
  return {
    address: client,
    isKnown: named !== undefined,
    isSecure: saysHttps || claimedProto === 'https',
    fields: lines,
  };
}

/** Remembers the last origin of each connection, whose requests mostly have the same forwarding headers. */
export class OriginCache {
  readonly #last = new WeakMap<Peer, { authority: string; prefix: string; origin: Origin }>();

  /** See `originOf`. */
  of(request: RequestHead, peer: Peer, trusted: AddressRanges, prefix: string): Origin {
    if (request.fields.forwarding !== undefined) return originOf(request, peer, trusted, prefix);
    const last = this.#last.get(peer);
    if (last?.authority === request.authority && last.prefix === prefix) return last.origin;
    const origin = originOf(request, peer, trusted, prefix);
    // The request's own string is a slice that would keep its whole head in memory.
    const at = origin.fields.indexOf(request.authority);
    const authority = origin.fields.slice(at, at + request.authority.length);
    this.#last.set(peer, { authority, prefix, origin });
    return origin;
  }
}

/** True when the forwarding headers say that the first proxy got the request over HTTPS. Any client can send them. */
export function claimsHttps({ fields: { forwarding } }: RequestHead): boolean {
  const protos = forwarding?.get('x-forwarded-proto');
  if (protos !== undefined) return /^https *(?:,|$)/i.test(protos);
  return /^(?:[^,]*; ?)?proto="?https\b/i.test(forwarding?.get('forwarded') ?? '');
}

/** Returns the last address in an `X-Forwarded-For` list that is no trusted proxy. Earlier entries may be forged. */
function clientOf(list: string, trusted: AddressRanges): string | undefined {
  const hops = list.split(',').map((hop) => withoutPort(hop.trim()));
  const client = hops.findLast((hop) => !trusted.has(hop)) ?? hops[0] ?? '';
  return isIpAddress(client) ? client : undefined;
}

/** Some load balancers write `192.0.2.1:50000` or `[2001:db8::1]:50000`. */
function withoutPort(hop: string): string {
  const parts = /^(?:([\d.]+):\d+|\[(.+)\](?::\d+)?)$/.exec(hop);
  return parts?.[1] ?? parts?.[2] ?? hop;
}
