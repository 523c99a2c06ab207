import { ShoalError } from '../../../../common/pure/errors.ts';
import type { EventMessage, StreamConnection, StreamHead } from '../port.ts';
import type { NatsClient, NatsMessage } from './client.ts';

/** Events that a stream created by Shoal retains. */
const maxNatsStreamEvents = 1_000_000;

/** The fields that Shoal reads from the replies of JetStream's JSON API. */
interface Reply {
  readonly error?: { readonly err_code?: number; readonly description?: string };
  readonly streams?: readonly string[] | null;
  readonly config?: {
    readonly subjects?: readonly string[];
    readonly retention?: string;
    readonly num_replicas?: number;
  };
  readonly state?: { readonly last_seq: number; readonly last_ts: string };
  readonly message?: { readonly seq: number; readonly hdrs?: string };
  readonly seq?: number;
}

const apiErrors = {
  noMessage: 10_037,
  disabledForAccount: 10_039,
  wrongLastMessageId: 10_070,
  wrongLastSequence: 10_071,
  disabled: 10_076,
  duplicateInFlight: 10_158,
} as const;

/** The errors which mean that another publisher wrote first. */
const conflicts = [
  apiErrors.wrongLastMessageId,
  apiErrors.wrongLastSequence,
  apiErrors.duplicateInFlight,
];

/** Returns false if the client's account has no JetStream. */
export async function offersJetStream(client: NatsClient, signal: AbortSignal): Promise<boolean> {
  const reply = await client.request({ subject: '$JS.API.INFO', body: '' }, signal);
  // A server that is still starting JetStream does not respond either.
  if (reply === undefined) return client.hasJetStream;
  const code = (reply as Reply).error?.err_code;
  return code !== apiErrors.disabledForAccount && code !== apiErrors.disabled;
}

/** The JetStream stream that stores the subjects `<prefix>.v1.>`. */
export class JetStream implements StreamConnection {
  readonly kind = 'stream';
  readonly #client: NatsClient;
  readonly #prefix: string;
  #name: string;

  constructor(client: NatsClient, prefix: string) {
    this.#client = client;
    this.#prefix = prefix;
    this.#name = `${prefix.toUpperCase()}_EVENTS`;
  }

  /** Finds the stream by its subjects, or creates it. @throws if it cannot keep every event */
  async open(signal: AbortSignal): Promise<void> {
    const subject = `${this.#prefix}.v1.>`;
    const { streams } = await this.#api('STREAM.NAMES', { subject }, signal);
    if (streams?.[0] === undefined) {
      const config = { name: this.#name, subjects: [subject], max_msgs: maxNatsStreamEvents };
      await this.#api(`STREAM.CREATE.${this.#name}`, { ...config, storage: 'file' }, signal);
      return;
    }
    this.#name = streams[0];
    const { config } = await this.#api(`STREAM.INFO.${this.#name}`, {}, signal);
    if (config?.subjects?.some((pattern) => this.#coversEvents(pattern)) !== true)
      throw this.#problem(`it stores only some of the subjects ${subject}`);
    if (config.retention !== 'limits')
      throw this.#problem(`its retention policy is "${config.retention}", and must be "limits"`);
  }

  async head(signal: AbortSignal): Promise<StreamHead> {
    // The order matters: an event that arrives between the two requests is seen by the second.
    const { state } = await this.#api(`STREAM.INFO.${this.#name}`, {}, signal);
    const last = { last_by_subj: `${this.#prefix}.v1.>` };
    const { message } = await this.#api(`STREAM.MSG.GET.${this.#name}`, last, signal);
    const headers = Buffer.from(message?.hdrs ?? '', 'base64').toString();
    return {
      sequence: Math.max(state?.last_seq ?? 0, message?.seq ?? 0),
      timeMs: Date.parse(state?.last_ts ?? ''),
      messageId: /^Nats-Msg-Id: *(\S+)/m.exec(headers)?.[1] ?? '',
    };
  }

  /**
   * A replicated stream gets one message at a time, because NATS 2.15 disables such a stream when
   * `Nats-Expected-Last-Msg-Id` does not match. Sequence numbers cannot chain a batch: a foreign
   * message that takes the place of one event would let the next event in.
   */
  async append(
    sequence: number,
    messages: readonly EventMessage[],
    signal: AbortSignal,
  ): Promise<number | undefined> {
    if (messages.length <= 1 || !(await this.#isReplicated(signal)))
      return await this.#appendChain(sequence, messages, signal);
    let end: number | undefined = sequence;
    for (const message of messages) {
      end = await this.#appendChain(end, [message], signal);
      if (end === undefined) break;
    }
    return end;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client[Symbol.asyncDispose]();
  }

  /** Asks the server each time, because an operator can add replicas while the stream is in use. */
  async #isReplicated(signal: AbortSignal): Promise<boolean> {
    const { config } = await this.#api(`STREAM.INFO.${this.#name}`, {}, signal);
    return config?.num_replicas !== 1;
  }

  /** Each message names its predecessor, so the last acknowledgement confirms the whole batch. */
  async #appendChain(
    sequence: number,
    messages: readonly EventMessage[],
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const chain = messages.map(({ topic, id, body }, index): NatsMessage => {
      const previous = messages[index - 1];
      const headers =
        previous === undefined
          ? { 'Nats-Msg-Id': id, 'Nats-Expected-Last-Sequence': String(sequence) }
          : { 'Nats-Msg-Id': id, 'Nats-Expected-Last-Msg-Id': previous.id };
      return { subject: `${this.#prefix}.v1.${topic}`, body, headers };
    });
    const last = chain.pop();
    if (last === undefined) return sequence;
    for (const message of chain) this.#client.publish(message);
    return (await this.#request(last, conflicts, signal)).seq;
  }

  #coversEvents(pattern: string): boolean {
    const tokens = pattern.split('.');
    const wanted = [this.#prefix, 'v1', '*', '*', '*'];
    const fixed = tokens.at(-1) === '>' ? tokens.slice(0, -1) : tokens;
    const fits = fixed === tokens ? fixed.length === wanted.length : fixed.length < wanted.length;
    return fits && fixed.every((token, index) => token === '*' || token === wanted[index]);
  }

  async #api(operation: string, request: object, signal: AbortSignal): Promise<Reply> {
    const message = { subject: `$JS.API.${operation}`, body: JSON.stringify(request) };
    return await this.#request(message, [apiErrors.noMessage], signal);
  }

  /** Returns the reply, or an empty one for an error code in `expected`. */
  async #request(
    message: NatsMessage,
    expected: readonly number[],
    signal: AbortSignal,
  ): Promise<Reply> {
    const reply = (await this.#client.request(message, signal)) as Reply | undefined;
    if (reply === undefined) throw this.#problem('JetStream is off or does not respond');
    if (reply.error === undefined) return reply;
    if (expected.includes(reply.error.err_code ?? 0)) return {};
    throw this.#problem(reply.error.description ?? 'JetStream refused the request');
  }

  #problem(text: string): ShoalError {
    return new ShoalError('unavailable', `${this.#client.address}: stream ${this.#name}: ${text}`);
  }
}
