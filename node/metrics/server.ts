import * as http from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';

import type { Clock } from '../../common/ports/clock.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { SingleFlight } from '../../common/run/single-flight.ts';
import { Slicer } from '../../common/run/slicer.ts';
import { PrometheusMetrics } from './prometheus.ts';
import { startStandardMetrics } from './standard-metrics.ts';

/** A gauge whose value is read at each scrape. */
export interface MetricSource {
  readonly name: string;
  readonly help: string;
  readonly read: () => number;
}

/** Serves `/metrics` for Prometheus, in plain text, on one TCP address. */
export class MetricsListener implements AsyncDisposable {
  readonly #server: http.Server;
  readonly #metrics: PrometheusMetrics;
  /** Set at the first scrape, so that a node that nobody scrapes samples nothing. */
  #updateStandardMetrics: (() => void) | undefined;
  readonly #refresh: (() => Promise<void>) | undefined;
  readonly #slicer: Slicer;
  /** Requests that arrive during a scrape share its result. */
  readonly #scrapes = new SingleFlight<readonly Uint8Array[]>();

  /** @param refresh called before each scrape, for counts that another process holds. */
  constructor(
    clock: Clock,
    sources: readonly MetricSource[],
    metrics: PrometheusMetrics = new PrometheusMetrics(),
    refresh?: () => Promise<void>,
  ) {
    this.#slicer = new Slicer(clock);
    this.#refresh = refresh;
    this.#metrics = metrics;
    for (const { name, help, read } of sources) metrics.gauge({ name, help }, read);
    this.#server = http.createServer((request, response) => {
      // Prometheus shows the failed scrape. It must not end the daemon.
      this.#answer(request, response).catch((error: unknown) => {
        response.writeHead(500, { 'content-type': 'text/plain' }).end(`${String(error)}\n`);
      });
    });
  }

  /**
   * Starts listening and returns the bound port.
   * @throws ShoalError `unavailable` if the address cannot be bound
   */
  listen(host: string, port: number): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', (cause) => {
        reject(
          new ShoalError(
            'unavailable',
            `--metrics-addr ${host}:${port} cannot be bound: ${cause.message}`,
            { cause },
          ),
        );
      });
      this.#server.listen(port, host, () => {
        resolve((this.#server.address() as AddressInfo).port);
      });
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#server.listening) return;
    this.#server.closeAllConnections();
    await new Promise<void>((resolve) => {
      this.#server.close(() => {
        resolve();
      });
    });
  }

  async #answer(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    if (request.method !== 'GET' || request.url !== '/metrics') {
      response.writeHead(404).end();
      return;
    }
    const client = new AbortController();
    response.once('close', () => {
      client.abort();
    });
    const chunks = await this.#scrapes.run('', (signal) => this.#scrape(signal), client.signal);
    response.writeHead(200, { 'content-type': this.#metrics.registry.contentType });
    await pipeline(chunks, response).catch(() => response.destroy());
  }

  async #scrape(signal: AbortSignal): Promise<readonly Uint8Array[]> {
    (this.#updateStandardMetrics ??= startStandardMetrics(this.#metrics.registry))();
    const [, collected] = await Promise.all([
      this.#refresh?.(),
      this.#metrics.collect(this.#slicer, signal),
    ]);
    return [Buffer.from(await this.#metrics.registry.metrics()), ...collected];
  }
}
