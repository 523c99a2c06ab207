import type { EngineApi } from '../../../common/ports/engine-api.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { maxEngineImagesSeen } from './limits.ts';

/** Maps the kernel's architecture names to those used in images. */
const imageNames: ReadonlyMap<string, string> = new Map([
  ['x86_64', 'amd64'],
  ['aarch64', 'arm64'],
  ['armv7l', 'arm'],
  ['armv6l', 'arm'],
  ['i386', '386'],
  ['i686', '386'],
]);

/**
 * Detects images built for another CPU architecture. The engine starts them anyway, in case an
 * emulator is installed; without one they fail with only an exit code.
 */
export class ImagePlatforms {
  readonly #engine: EngineApi;
  /** Architecture by image id. */
  readonly #architectures = new Map<string, string>();

  constructor(engine: EngineApi) {
    this.#engine = engine;
  }

  /**
   * Returns an error message if the image was not built for `architecture` (the kernel's name).
   * Empty when it matches or is unknown.
   */
  async mismatch(imageId: string, architecture: string, signal: AbortSignal): Promise<string> {
    const ofNode = imageNames.get(architecture) ?? architecture;
    const ofImage = await this.#architectureOf(imageId, signal);
    if (ofImage === '' || ofNode === '' || ofImage === ofNode) return '';
    return `the image was built for ${ofImage}, this node is ${ofNode}`;
  }

  async #architectureOf(imageId: string, signal: AbortSignal): Promise<string> {
    const known = this.#architectures.get(imageId);
    if (known !== undefined) return known;
    try {
      const { Architecture: architecture } = await this.#engine.inspectImage(imageId, signal);
      if (this.#architectures.size >= maxEngineImagesSeen) this.#architectures.clear();
      this.#architectures.set(imageId, architecture);
      return architecture;
    } catch (error) {
      if (!isShoalError(error, 'notFound')) throw error;
      return '';
    }
  }
}
