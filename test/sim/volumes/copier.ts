import type { CopyLink, VolumeCopier, VolumeSender } from '../../../proto/ports/volume-copier.ts';
import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { Random } from '../../../common/pure/random.ts';
import type { NodeCopies } from './node-copies.ts';

/** The longest time that the sender takes for one half of a pass, in virtual milliseconds. */
const halfMsMax = 600;

/**
 * Copies a volume's writes over a move's stream. A pass sends the writes that the source had when
 * it began. In its first half the receiver drops what the source lacks, as `rsync --delete` would,
 * and gets every second write. A pass that is cut short thus leaves neither the old nor the new content.
 */
export class SimCopier implements VolumeCopier {
  readonly #copies: NodeCopies;
  readonly #clock: Clock;
  readonly #random: Random;

  /** @param clock the clock of the daemon's process, whose sleeps end only while that runs */
  constructor(copies: NodeCopies, clock: Clock, random: Random) {
    this.#copies = copies;
    this.#clock = clock;
    this.#random = random;
  }

  async check(): Promise<void> {}

  sender({ name }: HostVolume): VolumeSender {
    return {
      send: async (_, link, signal) => {
        const writes = this.#copies.writesOf(name);
        for (const isWhole of [false, true]) {
          await this.#clock.sleep(this.#random.unit() * halfMsMax, signal);
          const part: Part = { writes, isWhole };
          await link.write(new TextEncoder().encode(`${JSON.stringify(part)}\n`));
        }
        // Like rsync, the sender ends only after the receiver has.
        await link.read();
      },
    };
  }

  async receive(
    { name }: HostVolume,
    _: unknown,
    link: CopyLink,
    signal: AbortSignal,
  ): Promise<void> {
    for await (const { writes, isWhole } of partsOf(link)) {
      await this.#clock.sleep(0, signal);
      const had = new Set(this.#copies.writesOf(name));
      const arrived = writes.filter((write, index) => isWhole || had.has(write) || index % 2 === 0);
      this.#copies.overwrite(name, arrived);
      if (!isWhole) continue;
      await link.write(new Uint8Array(1));
      return;
    }
    throw new ShoalError('unavailable', 'the sender ended early');
  }
}

interface Part {
  readonly writes: readonly number[];
  readonly isWhole: boolean;
}

async function* partsOf(link: CopyLink): AsyncGenerator<Part, void> {
  let text = '';
  for (let bytes = await link.read(); bytes !== undefined; bytes = await link.read()) {
    const lines = (text + new TextDecoder().decode(bytes)).split('\n');
    text = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line) as Part;
  }
}
