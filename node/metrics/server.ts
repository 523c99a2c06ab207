import * as http from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';

import { collectDefaultMetrics, Counter } from 'prom-client';

import type { Clock } from '../../common/ports/clock.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { SingleFlight } from '../../common/run/single-flight.ts';
import { Slicer } from '../../common/run/slicer.ts';
import { PrometheusMetrics } from './prometheus.ts';

/** The interval at which prom-client samples the event loop's lag. */
const lagSampleMs = 10;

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
  #standardMetrics: Promise<void> | undefined;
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

  /** Their timer for the event loop's lag fires 100 times a second, which a node that nobody scrapes need not pay for. */
  async #startStandardMetrics(): Promise<void> {
    const { registry } = this.#metrics;
    const { user, system } = process.cpuUsage();
    collectDefaultMetrics({ register: registry });
    // The library counts CPU time only from now on.
    const used = { cpu: user + system, cpu_user: user, cpu_system: system };
    for (const [name, microseconds] of Object.entries(used)) {
      const counter = registry.getSingleMetric(`process_${name}_seconds_total`);
      if (counter instanceof Counter) counter.inc(microseconds / 1e6);
    }
    // The lag has no value until that timer has fired twice.
    for (let sample = 0; sample < 3; sample += 1) await sleep(lagSampleMs);
  }

  async #answer(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    if (request.method !== 'GET' || request.url !== '/metrics') {
      response.writeHead(404).end();
      return;
    }
    await (this.#standardMetrics ??= this.#startStandardMetrics());
    const client = new AbortController();
    response.once('close', () => {
      client.abort();
    });
    const chunks = await this.#scrapes.run('', (signal) => this.#scrape(signal), client.signal);
    response.writeHead(200, { 'content-type': this.#metrics.registry.contentType });
    await pipeline(chunks, response).catch(() => response.destroy());
  }

  async #scrape(signal: AbortSignal): Promise<readonly Uint8Array[]> {
    const [, collected] = await Promise.all([
      this.#refresh?.(),
      this.#metrics.collect(this.#slicer, signal),
    ]);
    return [Buffer.from(await this.#metrics.registry.metrics()), ...collected];
  }
}
