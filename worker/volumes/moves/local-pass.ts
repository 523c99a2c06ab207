import { TaskGroup } from '../../../common/run/task-group.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import type { CopyLink } from '../../../proto/ports/volume-copier.ts';

type PassEnd = (link: CopyLink, signal: AbortSignal) => Promise<void>;

/** Runs both ends of a pass in this process. `count` gets the size of each chunk that is sent. */
export async function runLocalPass(
  { send, receive }: Readonly<Record<'send' | 'receive', PassEnd>>,
  count: (bytes: number) => void,
  signal: AbortSignal,
): Promise<void> {
  await using group = new TaskGroup(signal);
  const data = new Pipe(group.signal, count);
  const requests = new Pipe(group.signal);
  const run = async (end: PassEnd, input: Pipe, output: Pipe): Promise<void> => {
    await end({ read: () => input.read(), write: (bytes) => output.write(bytes) }, group.signal);
    input.close();
    output.close();
  };
  group.spawn('send', () => run(send, requests, data));
  group.spawn('receive', () => run(receive, data, requests));
  await group.settle();
  group.signal.throwIfAborted();
}

/** Holds one chunk. Once closed, it drops what is written. */
class Pipe implements CopyLink {
  readonly #signal: AbortSignal;
  readonly #count: ((bytes: number) => void) | undefined;
  readonly #changed = new Wakeup();
  #chunk: Uint8Array | undefined;
  #isClosed = false;

  constructor(signal: AbortSignal, count?: (bytes: number) => void) {
    this.#signal = signal;
    this.#count = count;
  }

  async read(): Promise<Uint8Array | undefined> {
    while (this.#chunk === undefined && !this.#isClosed) await this.#changed.next(this.#signal);
    const chunk = this.#chunk;
    this.#chunk = undefined;
    this.#changed.notify();
    return chunk;
  }

  async write(bytes: Uint8Array): Promise<void> {
    while (this.#chunk !== undefined && !this.#isClosed) await this.#changed.next(this.#signal);
    if (this.#isClosed) return;
    this.#chunk = bytes;
    this.#count?.(bytes.length);
    this.#changed.notify();
  }

  close(): void {
    this.#isClosed = true;
    this.#changed.notify();
  }
}
