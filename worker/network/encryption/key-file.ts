import type { Commands } from '../../../common/ports/commands.ts';
import type { Disk } from '../../../common/ports/disk.ts';
import { isWireGuardKey } from '../../../common/pure/net/data-plane.ts';
import { readUtf8 } from '../../../common/pure/text/utf8.ts';
import { commandError } from '../kernel-tools.ts';

export interface WireGuardKeyFileParts {
  readonly commands: Commands;
  readonly disk: Disk;
  /** The worker's directory under the data root. It is removed when the node leaves. */
  readonly directory: string;
}

export interface WireGuardKey {
  readonly publicKey: string;
  readonly privateKey: string;
}

/** The node's WireGuard private key. `wg` gets it only on standard input. */
export class WireGuardKeyFile {
  readonly #path: string;
  readonly #parts: WireGuardKeyFileParts;

  constructor(parts: WireGuardKeyFileParts) {
    this.#parts = parts;
    this.#path = `${parts.directory}/wireguard.key`;
  }

  /**
   * Returns the key pair. A missing or damaged file is replaced by one with a new key.
   * @throws ShoalError when `wg` or the disk fails
   */
  async load(signal: AbortSignal): Promise<WireGuardKey> {
    const { disk } = this.#parts;
    const stored = (await disk.exists(this.#path)) ? await disk.readFile(this.#path) : undefined;
    const text = (stored && readUtf8(stored)) ?? '';
    const privateKey = isWireGuardKey(text.trimEnd()) ? text : await this.#generate(signal);
    return { privateKey, publicKey: (await this.#wg('pubkey', privateKey, signal)).trim() };
  }

  async #generate(signal: AbortSignal): Promise<string> {
    const { disk, directory } = this.#parts;
    const privateKey = await this.#wg('genkey', '', signal);
    await disk.makeDirectory(directory);
    await disk.remove(this.#path);
    await using file = await disk.open(this.#path, 'create');
    await file.writeDurably(0, new TextEncoder().encode(privateKey));
    await disk.syncDirectory(directory);
    return privateKey;
  }

  async #wg(verb: string, input: string, signal: AbortSignal): Promise<string> {
    const result = await this.#parts.commands.run({ program: 'wg', args: [verb], input }, signal);
    if (result.exitCode !== 0) throw commandError('wg', result.stderr);
    return result.stdout;
  }
}
