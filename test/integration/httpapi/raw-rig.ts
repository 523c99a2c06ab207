import { join } from 'node:path';

import { connectRaw, RawEngine, type RawPeer } from '../../lib/peers/raw-engine.ts';
import { TestApi } from './test-api.ts';

/** The API on a socket, in front of a fake engine whose raw bytes the test writes. */
export class RawRig implements AsyncDisposable {
  readonly engine: RawEngine;
  readonly api: TestApi;

  private constructor(engine: RawEngine, api: TestApi) {
    this.engine = engine;
    this.api = api;
  }

  static async start(): Promise<RawRig> {
    const engine = await RawEngine.start();
    return new RawRig(engine, await TestApi.start(join(engine.folder, 'engine.sock')));
  }

  /** Connects a client and sends `text`. */
  async say(text: string): Promise<RawPeer> {
    const client = await connectRaw(this.api.socketPath);
    client.write(text);
    return client;
  }

  /** Sends one GET request on its own connection, and returns the raw response. */
  async get(path: string): Promise<string> {
    const client = await this.say(`GET ${path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`);
    await client.untilEnded();
    return client.received;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.api[Symbol.asyncDispose]();
    await this.engine[Symbol.asyncDispose]();
  }
}
