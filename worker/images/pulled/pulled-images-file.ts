import type { Disk } from '../../../common/ports/disk.ts';
import type { StoredImage } from '../../../common/ports/image-store.ts';
import type { Log } from '../../../common/ports/log.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { replaceFile } from '../../../common/run/replace-file.ts';
import {
  decodeImageList,
  encodeImageList,
  newImageList,
  newNamedImage,
} from '../../../proto/gen/images.ts';

export interface FileParts {
  readonly disk: Disk;
  /** The worker's directory under the data root. */
  readonly directory: string;
  readonly log: Log;
}

/** The file of `PulledImages`. A failure is only logged, because the disk may be full just when images must go. */
export class PulledImagesFile {
  readonly #parts: FileParts;
  readonly #path: string;
  #unwritten: readonly StoredImage[] | undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(parts: FileParts) {
    this.#parts = parts;
    this.#path = `${parts.directory}/pulled-images`;
  }

  async read(): Promise<readonly StoredImage[]> {
    try {
      return decodeImageList(await this.#parts.disk.readFile(this.#path)).images;
    } catch (error) {
      if (!isShoalError(error)) throw error;
      if (error.code !== 'notFound')
        this.#parts.log.at('warn', 'cannot read the list of pulled images; they will stay', {
          error,
        });
      return [];
    }
  }

  /** Replaces the file atomically and durably. */
  async write(images: readonly StoredImage[]): Promise<void> {
    this.#unwritten = images;
    await this.retry();
  }

  /** Repeats the last write if it has failed. */
  async retry(): Promise<void> {
    this.#writing = this.#writing.then(() => this.#flush());
    await this.#writing;
  }

  async #flush(): Promise<void> {
    const { disk, log } = this.#parts;
    const images = this.#unwritten;
    if (images === undefined) return;
    try {
      const list = newImageList({ images: images.map((one) => newNamedImage(one)) });
      await replaceFile(disk, { path: this.#path }, (file) => file.write(0, encodeImageList(list)));
      if (this.#unwritten === images) this.#unwritten = undefined;
    } catch (error) {
      if (!isShoalError(error)) throw error;
      log.at('warn', 'cannot write the list of pulled images; retrying later', { error });
    }
  }
}
