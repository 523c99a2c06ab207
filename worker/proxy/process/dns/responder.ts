import type { Random } from '../../../../common/pure/random.ts';
import { newDnsStats, type DnsStats } from '../../../../proto/gen/node.ts';
import type { DnsAnswer, DnsClient } from '../../../dataplane/dns-zone.ts';
import type { NameTable } from '../../name-table.ts';
import type { Forwarder } from './forwarder.ts';
import { parseQuery, type Query } from './query.ts';
import {
  addressResponse,
  emptyResponse,
  pointerResponse,
  ResponseCode,
  type Transport,
} from './response.ts';

/** Encoded responses from the cluster's records that the DNS server caches. */
const maxDnsCachedResponses = 4_096;

/** The largest DNS query that is cached. Longer queries are rare and would make entries large. */
const queryBytesMax = 160;
const idBytes = 2;

/** DNS TTL of a VIP. Clients may cache it, because a VIP lasts as long as its service. */
const vipTtlSeconds = 5;
/** A task is stopped as soon as no node lists it, so clients must not cache its address. */
const taskTtlSeconds = 0;

/** As in swarm mode, queries of other types are forwarded, because a host name or an alias may be a public name too. */
const ownTypes: ReadonlySet<string> = new Set(['A', 'AAAA', 'MX']);

interface ResponderParts {
  readonly names: NameTable;
  readonly forwarder: Pick<Forwarder, 'forward'>;
  readonly random: Random;
}

/** Turns one DNS message into its response, from the cluster's records or from an upstream server. */
export class Responder {
  readonly #parts: ResponderParts;
  /** Cached DNS responses, cleared on every update of the records. */
  readonly #cache = new ResponseCache();
  readonly #counts = { answered: 0, forwarded: 0, failed: 0, dropped: 0 };

  constructor(parts: ResponderParts) {
    this.#parts = parts;
    parts.names.onUpdate(() => {
      this.#cache.clear();
    });
  }

  stats(): DnsStats {
    return newDnsStats(this.#counts);
  }

  /**
   * Returns the response to a DNS message, or undefined when it must be dropped. Only a forwarded
   * query returns a promise, which never rejects.
   */
  respond(
    message: Buffer,
    source: string,
    transport: Transport,
  ): Buffer | Promise<Buffer> | undefined {
    const cached = this.#cache.get(source, message);
    if (cached !== undefined) {
      this.#counts.answered += 1;
      return cached;
    }
    const { zone } = this.#parts.names;
    const client = zone.client(source);
    const query = client === undefined ? undefined : parseQuery(message);
    if (client === undefined || query === undefined) {
      this.#counts.dropped += 1;
      return undefined;
    }
    const answer = zone.lookup(client, query.name);
    const isForeign = client.mayForward && answer.kind === 'addresses' && !ownTypes.has(query.type);
    if (answer.kind === 'forward' || isForeign)
      return this.#forward(query, client, source, transport);
    this.#counts.answered += 1;
    const response = this.#encode(query, answer, transport);
    // Several addresses are shuffled for each query, and how many fit depends on the transport.
    const varies = answer.kind === 'addresses' && answer.addresses.length > 1;
    if (!varies) this.#cache.set(source, { query: message, response });
    return response;
  }

  #encode(query: Query, answer: DnsAnswer, transport: Transport): Buffer {
    if ((query.edns?.version ?? 0) > 0) return emptyResponse(query, ResponseCode.badVersion);
    if (answer.kind === 'missing') return emptyResponse(query, ResponseCode.nameError);
    if (answer.kind === 'addresses' && query.type === 'A') {
      const addresses = shuffled(answer.addresses, this.#parts.random);
      const ttlSeconds = answer.areVips ? vipTtlSeconds : taskTtlSeconds;
      return addressResponse(query, transport, { addresses, ttlSeconds });
    }
    if (answer.kind === 'pointer' && query.type === 'PTR') {
      return pointerResponse(query, answer.name, taskTtlSeconds);
    }
    return emptyResponse(query, ResponseCode.noError);
  }

  async #forward(
    query: Query,
    { nameservers }: DnsClient,
    source: string,
    transport: Transport,
  ): Promise<Buffer> {
    const response = await this.#parts.forwarder.forward({ query, nameservers, source, transport });
    this.#counts[response === undefined ? 'failed' : 'forwarded'] += 1;
    return response ?? emptyResponse(query, ResponseCode.serverFailure);
  }
}

/** Returns a shuffled copy of the addresses (inside-out Fisher-Yates). */
function shuffled(addresses: readonly string[], random: Random): readonly string[] {
  if (addresses.length < 2) return addresses;
  const result: string[] = [];
  for (const address of addresses) {
    const index = random.below(result.length + 1);
    result.push(result[index] ?? address);
    result[index] = address;
  }
  return result;
}

/** Encoded responses by client and query, so that a repeated query is neither decoded nor looked up. A full cache starts again empty. */
class ResponseCache {
  /**
   * Responses are stored as latin1 strings, because a small `Buffer` would keep its whole pool
   * alive.
   */
  readonly #responses = new Map<string, string>();

  /** The cached response, with the id of `query`. */
  get(source: string, query: Buffer): Buffer | undefined {
    const cached =
      query.length > queryBytesMax ? undefined : this.#responses.get(keyOf(source, query));
    if (cached === undefined) return undefined;
    const response = Buffer.from(cached, 'latin1');
    response.writeUInt16BE(query.readUInt16BE(0));
    return response;
  }

  set(
    source: string,
    { query, response }: { readonly query: Buffer; readonly response: Buffer },
  ): void {
    if (query.length > queryBytesMax) return;
    if (this.#responses.size >= maxDnsCachedResponses) this.clear();
    this.#responses.set(keyOf(source, query), response.toString('latin1'));
  }

  clear(): void {
    this.#responses.clear();
  }
}

function keyOf(source: string, query: Buffer): string {
  return `${source} ${query.toString('latin1', idBytes)}`;
}
