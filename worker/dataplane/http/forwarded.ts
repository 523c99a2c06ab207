import { isIpAddress, type AddressRanges } from '../../../common/pure/net/address-ranges.ts';
import type { RequestHead } from './request-head.ts';

/** The client's end of a connection to the proxy. */
export interface Peer {
  /** The client's IP address, without a zone. */
  readonly address: string;
  /** The proxy's port that the client connected to. */
  readonly port: number;
  /** The lower-case TLS server name. Undefined on a plain connection, and empty if the client has sent none. */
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
  if (fields.forwarding !== undefined && trusted.has(address))
    return relayedOrigin(request, peer, trusted, strippedPrefix);
  const prefix = strippedPrefix === '' ? '' : `X-Forwarded-Prefix: ${strippedPrefix}\r\n`;
  // `join` makes one flat string, which is cheaper to copy into each request than a concatenation.
  const lines = [
    `X-Forwarded-For: ${address}`,
    `X-Forwarded-Host: ${authority}`,
    `X-Forwarded-Port: ${peer.port}`,
    `X-Forwarded-Proto: ${proto}`,
    `X-Real-IP: ${address}`,
    `Forwarded: ${forwardedValue(address, authority, proto)}`,
    prefix,
  ].join('\r\n');
  return { address, isKnown: true, isSecure, fields: lines };
}

/**
 * Completes the headers of a trusted proxy. `Forwarded` is rebuilt from `X-Forwarded-*` as one element that describes the visitor's request,
 * because some frameworks read its first element and others its last, and most proxies pass a visitor's own on unchecked.
 */
function relayedOrigin(
  request: RequestHead,
  peer: Peer,
  trusted: AddressRanges,
  strippedPrefix: string,
): Origin {
  const values = new Map(request.fields.forwarding);
  const listed = values.get('x-forwarded-for');
  const elements = elementsOf(values.get('forwarded') ?? '');
  // The elements before the one that names the visitor may be the visitor's own.
  const told = elements.findLast(({ client }) => !trusted.has(client)) ?? elements[0];
  // Only a proxy without X-Forwarded-For speaks through `Forwarded`. The task gets what it says, but no guard relies on it.
  const hops = listed ?? addressesOf(elements);
  const visitor = clientOf(hops, trusted);
  const isKnown = listed !== undefined && visitor !== undefined;
  const address = isKnown ? visitor : peer.address;
  const ownProto = peer.serverName === undefined ? 'http' : 'https';
  const proto =
    /^[a-z]+/.exec(values.get('x-forwarded-proto')?.toLowerCase() ?? '')?.[0] ??
    /^https?$/.exec(told?.proto ?? '')?.[0] ??
    ownProto;
  const hosts = values.get('x-forwarded-host') ?? (listed === undefined ? told?.host : '') ?? '';
  const named = hosts.slice(hosts.lastIndexOf(',') + 1).trim();
  const host = /^[\w.:[\]-]+$/.test(named) ? named : request.authority;
  values.set('x-forwarded-for', hops === '' ? peer.address : `${hops}, ${peer.address}`);
  values.set('forwarded', forwardedValue(visitor ?? peer.address, host, proto));
  if (strippedPrefix !== '')
    values.set('x-forwarded-prefix', (values.get('x-forwarded-prefix') ?? '') + strippedPrefix);
  // The proxy's own port would contradict a scheme that another proxy has set.
  if (proto === ownProto && !values.has('x-forwarded-port'))
    values.set('x-forwarded-port', String(peer.port));
  values.set('x-forwarded-host', host);
  values.set('x-forwarded-proto', proto);
  // Many load balancers pass a client's own X-Real-IP on unchecked, so it is always computed here.
  values.set('x-real-ip', address);
  const fields = [...values].map(([name, value]) => `${name}: ${value}\r\n`).join('');
  return { address, isKnown, isSecure: proto === 'https', fields };
}

/** One element of `Forwarded` (RFC 7239). */
export function forwardedValue(address: string, host: string, proto: string): string {
  return `for=${address.includes(':') ? `"[${address}]"` : address};host="${host}";proto=${proto}`;
}

/** What one proxy says in `Forwarded` about the request that it got. A missing parameter is empty. */
interface ForwardedElement {
  readonly client: string;
  readonly host: string;
  readonly proto: string;
}

/** Splits at quoted commas too, so that a visitor's open quote cannot swallow the element that a proxy appends. */
function elementsOf(forwarded: string): ForwardedElement[] {
  return forwarded.split(',').map((element) => {
    const pairs = element.split(';').map((pair) => pair.trim().split('='));
    const valueOf = (name: string): string =>
      pairs.find(([key]) => key?.toLowerCase() === name)?.[1]?.replaceAll('"', '') ?? '';
    return {
      client: withoutPort(valueOf('for')),
      host: valueOf('host'),
      proto: valueOf('proto').toLowerCase(),
    };
  });
}

/** Lists the clients as `X-Forwarded-For` does. The list begins after the last hidden one, whose place a forged address must not take. */
function addressesOf(elements: readonly ForwardedElement[]): string {
  const clients = elements.map(({ client }) => client);
  return clients.slice(clients.findLastIndex((client) => !isIpAddress(client)) + 1).join(', ');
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
