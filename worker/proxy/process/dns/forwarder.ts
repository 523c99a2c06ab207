import { randomInt } from 'node:crypto';
import { isIP } from 'node:net';
import { exchange } from './exchange.ts';
import type { HostResolvers } from './host-resolvers.ts';
import type { Query } from './query.ts';
import { Quota } from './quota.ts';
import { ResponseCode, type Transport } from './response.ts';

/** DNS queries in flight to upstream servers, in total and per container. */
const maxDnsForwards = 512;
export const maxDnsForwardsPerClient = 128;
/** Upstream servers that one DNS query is sent to. */
const maxDnsUpstreams = 3;

/** The engine's embedded resolver gives up after 4 s; SERVFAIL should reach it before that. */
const defaultTimeoutMs = 3_600;

interface ForwarderOptions {
  readonly resolvers: Pick<HostResolvers, 'addresses'>;
  /** The port of the upstream servers. */
  readonly port: number;
  /** Total timeout of one forwarded query, across all upstream servers. */
  readonly timeoutMs?: number;
}

interface ForwardRequest {
  readonly query: Query;
  /** The upstream servers to ask. When empty, the host's resolvers are used. */
  readonly nameservers: readonly string[];
  /** The address of the container that asks. */
  readonly source: string;
  readonly transport: Transport;
}

/** Relays queries to upstream servers, over the transport that the client used. Only the id of a message is rewritten. */
export class Forwarder {
  readonly #options: ForwarderOptions;
  readonly #quota = new Quota({
    total: maxDnsForwards,
    perClient: maxDnsForwardsPerClient,
  });

  constructor(options: ForwarderOptions) {
    this.#options = options;
  }

  /**
   * Forwards a query and returns the response, or undefined when no upstream server responded in
   * time or too many queries are pending. Never rejects.
   */
  async forward(request: ForwardRequest): Promise<Buffer | undefined> {
    const { query, nameservers, source, transport } = request;
    const listed = nameservers.length > 0 ? nameservers : this.#options.resolvers.addresses();
    const hosts = listed.filter((host) => isIP(host) !== 0).slice(0, maxDnsUpstreams);
    if (hosts.length === 0 || !this.#quota.take(source)) return undefined;
    // A random id and a new source port for each query make responses hard to forge (RFC 5452).
    const message = Buffer.from(query.message);
    message.writeUInt16BE(randomInt(0x1_0000));
    const response = await this.#askInTurn(hosts, { ...query, message }, transport);
    this.#quota.release(source);
    response?.writeUInt16BE(query.message.readUInt16BE(0));
    return response;
  }

  /** The next server is asked when one fails or has used its share of the time. A late response of an earlier server still counts. */
  async #askInTurn(
    hosts: readonly string[],
    query: Query,
    transport: Transport,
  ): Promise<Buffer | undefined> {
    const { port, timeoutMs = defaultTimeoutMs } = this.#options;
    const done = Promise.withResolvers<void>();
    const cancels: (() => void)[] = [];
    let best: Buffer | undefined;
    let failures = 0;
    const askNext = (): void => {
      const host = hosts[cancels.length];
      if (host !== undefined) cancels.push(exchange({ host, port, transport }, query, onOutcome));
    };
    function onOutcome(response: Buffer | undefined): void {
      if (best === undefined || isFailure(best)) best = response ?? best;
      if (response === undefined || isFailure(response)) failures += 1;
      if (failures === hosts.length || (best !== undefined && !isFailure(best))) done.resolve();
      else askNext();
    }
    const turns = setInterval(askNext, timeoutMs / maxDnsUpstreams);
    const deadline = setTimeout(done.resolve, timeoutMs);
    askNext();
    await done.promise;
    clearInterval(turns);
    clearTimeout(deadline);
    for (const cancel of cancels) cancel();
    return best;
  }
}

/** True for SERVFAIL and REFUSED, after which the next upstream server is tried. */
function isFailure(response: Buffer): boolean {
  const code = response.readUInt8(3) & 0xf;
  return code === ResponseCode.serverFailure || code === ResponseCode.refused;
}
