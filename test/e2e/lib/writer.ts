import { setTimeout as sleep } from 'node:timers/promises';

import type { Host } from '../../integration/testbed/host.ts';
import type { Swarm } from '../../integration/testbed/swarm.ts';

const untilLimitMs = 90_000;
/** A request without a response for this long counts as failed. */
const answerLimitMs = 2_500;
const pauseMs = 50;

interface WriterOptions {
  /** Maximum attempts per write, each through the next manager; unlimited by default. */
  readonly attempts?: number;
}

/** Creates services without replicas, one after the other, through the managers in turn, and keeps its own record of what was acknowledged. */
export class Writer {
  readonly acknowledged: string[] = [];
  /** The errors of writes that failed on every attempt. */
  readonly failures: string[] = [];
  readonly #swarm: Swarm;
  readonly #image: string;
  readonly #options: WriterOptions;
  readonly #id = Math.random().toString(36).slice(2, 8);
  #isOn = false;
  #running: Promise<void> = Promise.resolve();

  constructor(swarm: Swarm, image: string, options: WriterOptions = {}) {
    this.#swarm = swarm;
    this.#image = image;
    this.#options = options;
  }

  start(): void {
    if (this.#isOn) return;
    this.#isOn = true;
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#isOn = false;
    await this.#running;
  }

  /** Waits until `count` writes have been acknowledged. @throws on timeout */
  async until(count: number): Promise<void> {
    const deadlineMs = performance.now() + untilLimitMs;
    while (this.acknowledged.length < count) {
      if (performance.now() > deadlineMs)
        throw new Error(
          `${String(this.acknowledged.length)} of ${String(count)} writes came through`,
        );
      await sleep(pauseMs);
    }
  }

  async #run(): Promise<void> {
    for (let number = 0; this.#isOn; number += 1) {
      await this.#write(`w-${this.#id}-${String(number)}`, number);
      await sleep(pauseMs);
    }
  }

  async #write(name: string, number: number): Promise<void> {
    const { attempts = Number.POSITIVE_INFINITY } = this.#options;
    let complaint = '';
    for (let attempt = 0; attempt < attempts && (this.#isOn || attempt === 0); attempt += 1) {
      // Skip paused managers: timing out on each in turn would last as long as the node grace
      // period.
      const managers = this.#swarm.managers.filter(({ isPaused }) => !isPaused);
      const host = managers[(number + attempt) % managers.length];
      if (host === undefined) return;
      complaint = await this.#create(host, name);
      if (complaint === '') {
        this.acknowledged.push(name);
        return;
      }
    }
    if (this.#isOn) this.failures.push(`${name}: ${complaint}`);
  }

  /**
   * Creates one service. @returns the error, or undefined if this or an earlier attempt created it
   */
  async #create(host: Host, name: string): Promise<string> {
    const spec = {
      Name: name,
      TaskTemplate: { ContainerSpec: { Image: this.#image } },
      Mode: { Replicated: { Replicas: 0 } },
    };
    try {
      const { status, text } = await this.#swarm.api(
        host,
        'POST',
        '/services/create',
        spec,
        answerLimitMs,
      );
      return status === 201 || status === 409 ? '' : `${host.name}: ${String(status)} ${text}`;
    } catch (error) {
      return `${host.name}: ${error instanceof Error ? error.message : String(error)}`;
    }
  }
}
