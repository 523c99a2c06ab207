import type { Net } from '../../../common/ports/net.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import type { World } from '../world.ts';

/**
 * How long an external client waits for a response from a published port, in virtual milliseconds.
 */
const visitMs = 10_000;

/**
 * The result of connecting to a published port: the response, which for most containers is their task id, or a failure.
 */
export type Visit =
  | { readonly kind: 'answered'; readonly text: string }
  | { readonly kind: 'refused' }
  | { readonly kind: 'broken' };

/** An external client that connects to published ports. */
export class Visitor {
  readonly #world: World;
  readonly #net: Net;

  constructor(world: World, address = '203.0.113.1') {
    this.#world = world;
    this.#net = world.network.host(`visitor ${address}`, [address]);
  }

  /** Connects to `port` of the machine at `address`, sends `request` and reads the answer. */
  async visit(address: string, port: number, request = ''): Promise<Visit> {
    const { clock } = this.#world;
    const signal = new AbortController().signal;
    try {
      return await withDeadline({ clock, durationMs: visitMs, signal }, async (inner) => {
        const stream = await this.#net.dial({ kind: 'tcp', host: address, port }, inner);
        return await exchange(stream, request, inner);
      });
    } catch (error) {
      if (!isShoalError(error)) throw error;
      return { kind: error.message.includes('refused') ? 'refused' : 'broken' };
    }
  }
}

async function exchange(
  stream: Awaited<ReturnType<Net['dial']>>,
  request: string,
  signal: AbortSignal,
): Promise<Visit> {
  const { promise, resolve } = Promise.withResolvers<Visit>();
  let text = '';
  const give = (): void => {
    resolve(text === '' ? { kind: 'broken' } : { kind: 'answered', text });
  };
  const onAbort = (): void => {
    stream.destroy();
    give();
  };
  signal.addEventListener('abort', onAbort, { once: true });
  stream.start({
    data: (chunk) => {
      text += new TextDecoder().decode(chunk);
    },
    end: give,
    drained: () => undefined,
    closed: give,
  });
  if (request !== '') stream.write(new TextEncoder().encode(request));
  try {
    return await promise;
  } finally {
    signal.removeEventListener('abort', onAbort);
    stream.destroy();
  }
}
