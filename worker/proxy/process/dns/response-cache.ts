/** Encoded responses from the cluster's records that the DNS server caches. */
const maxDnsCachedResponses = 4_096;

/** The largest DNS query that is cached. Longer queries are rare and would make entries large. */
const queryBytesMax = 160;
const idBytes = 2;

/** Encoded responses by client and query, so that a repeated query is neither decoded nor looked up. A full cache starts again empty. */
export class ResponseCache {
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
