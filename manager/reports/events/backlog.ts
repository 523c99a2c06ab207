import type { PlacedMessage } from './message.ts';
import { beginning, isBefore, type Position } from './position.ts';

/** Events that a manager keeps until NATS has them. Older ones are replaced by a gap event. */
export const maxNatsBacklogEvents = 100_000;
/** Characters of JSON in that backlog. */
const maxNatsBacklogChars = 50_000_000;

/**
 * The events that this manager has applied and the broker may not have yet, oldest first.
 *
 * It holds every applied event after `floor`. Beyond `maxNatsBacklogEvents` or
 * `maxNatsBacklogChars` it drops the oldest ones, which raises the floor.
 */
export class Backlog {
  /** Dropped messages leave undefined entries before `#first`. */
  #messages: (PlacedMessage | undefined)[] = [];
  #first = 0;
  #chars = 0;
  #floor = beginning;

  get size(): number {
    return this.#messages.length - this.#first;
  }

  get floor(): Position {
    return this.#floor;
  }

  /** The position of the newest message, or the floor if there is none. */
  get end(): Position {
    return this.#messages.at(-1)?.position ?? this.#floor;
  }

  /** Appends a message, unless another manager has published it already. */
  add(message: PlacedMessage): void {
    if (!isBefore(this.#floor, message.position)) return;
    this.#messages.push(message);
    this.#chars += message.body.length;
    this.dropWhile(() => this.size > maxNatsBacklogEvents || this.#chars > maxNatsBacklogChars);
  }

  /** Returns the oldest messages, without removing them. */
  peek(count: number): readonly PlacedMessage[] {
    const oldest = this.#messages.slice(this.#first, this.#first + count);
    return oldest.filter((message) => message !== undefined);
  }

  /** Drops the messages up to and including `position`, also those that are added later. */
  dropThrough(position: Position): void {
    this.dropWhile((message) => !isBefore(position, message.position));
    if (isBefore(this.#floor, position)) this.#floor = position;
  }

  /** Drops the oldest message as long as `test` holds for it. */
  dropWhile(test: (oldest: PlacedMessage) => boolean): void {
    for (;;) {
      const oldest = this.#messages[this.#first];
      if (oldest === undefined || !test(oldest)) break;
      this.#messages[this.#first] = undefined;
      this.#first += 1;
      this.#chars -= oldest.body.length;
      this.#floor = oldest.position;
    }
    if (this.#first * 2 <= this.#messages.length) return;
    this.#messages = this.#messages.slice(this.#first);
    this.#first = 0;
  }
}
