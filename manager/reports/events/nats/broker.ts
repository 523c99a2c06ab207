import type { Clock } from '../../../../common/ports/clock.ts';
import { isShoalError, ShoalError } from '../../../../common/pure/errors.ts';
import type { CoreConnection, EventBroker, StreamConnection } from '../port.ts';
import { NatsClient } from './client.ts';
import { readCredentials } from './credentials.ts';
import { JetStream, offersJetStream } from './jet-stream.ts';
import type { NatsSettings } from './settings.ts';

/** Connects to the first NATS server that works. It reads the credential files for each connection. */
export class NatsBroker implements EventBroker {
  readonly #settings: NatsSettings;
  readonly #clock: Clock;
  /** Changes from `auto` to `on` once JetStream was found, so that its outage loses no events. */
  #jetStream: NatsSettings['jetStream'];

  constructor(settings: NatsSettings, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
    this.#jetStream = settings.jetStream;
  }

  /** @throws ShoalError `invalidArgument` if a login or TLS file is unusable */
  async checkFiles(): Promise<void> {
    await readCredentials(this.#settings);
  }

  async connect(signal: AbortSignal): Promise<StreamConnection | CoreConnection> {
    const credentials = await readCredentials(this.#settings);
    const problems: string[] = [];
    for (const server of this.#settings.servers) {
      let client: NatsClient | undefined;
      try {
        client = await NatsClient.connect(server, credentials, this.#clock, signal);
        return await this.#open(client, signal);
      } catch (error) {
        await client?.[Symbol.asyncDispose]();
        signal.throwIfAborted();
        if (!isShoalError(error)) throw error;
        problems.push(error.message);
      }
    }
    throw new ShoalError('unavailable', problems.join('; '));
  }

  async #open(client: NatsClient, signal: AbortSignal): Promise<StreamConnection | CoreConnection> {
    const { prefix } = this.#settings;
    if (this.#jetStream === 'auto' && (await offersJetStream(client, signal)))
      this.#jetStream = 'on';
    if (this.#jetStream !== 'on') return coreConnection(client, prefix);
    const stream = new JetStream(client, prefix);
    await stream.open(signal);
    return stream;
  }
}

function coreConnection(client: NatsClient, prefix: string): CoreConnection {
  return {
    kind: 'core',
    async publish(messages, signal) {
      for (const { topic, id, body } of messages)
        client.publish({ subject: `${prefix}.v1.${topic}`, body, headers: { 'Nats-Msg-Id': id } });
      await client.flush(signal);
    },
    [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
  };
}
