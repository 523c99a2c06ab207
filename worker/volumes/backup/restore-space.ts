import type { VolumeHost } from '../../../proto/ports/volume-host.ts';
import { humanBytes } from '../../../common/pure/byte-size.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';

/** Keeps concurrent restores from each counting on the same free disk space. */
export class RestoreSpace {
  readonly #host: Pick<VolumeHost, 'storage'>;
  readonly #released = new Wakeup();
  #reservedBytes = 0;

  constructor(host: Pick<VolumeHost, 'storage'>) {
    this.#host = host;
  }

  /**
   * Waits for other restores if the space may not do for all, because it is unknown how much they have written.
   * @throws ShoalError `diskFull`
   */
  async reserve(sizeBytes: number, signal: AbortSignal): Promise<Disposable> {
    for (; ; await this.#released.next(signal)) {
      const { freeBytes } = await this.#host.storage(signal);
      if (sizeBytes > freeBytes)
        throw new ShoalError(
          'diskFull',
          `the snapshot needs ${humanBytes(sizeBytes)} beside the volume's current content, and the node has ${humanBytes(freeBytes)} free`,
        );
      if (sizeBytes + this.#reservedBytes <= freeBytes) break;
    }
    this.#reservedBytes += sizeBytes;
    return {
      [Symbol.dispose]: () => {
        this.#reservedBytes -= sizeBytes;
        this.#released.notify();
      },
    };
  }
}
