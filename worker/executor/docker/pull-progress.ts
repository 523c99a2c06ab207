import { withShortDigest } from '../../../common/pure/images/image-reference.ts';
import type { PullProgress } from '../../../common/ports/engine-api.ts';

/** Shortest time between two progress messages. */
const pullProgressMs = 1000;
/** Image layers whose bytes are counted in a pull's progress. */
export const maxPullProgressLayers = 256;

interface Layer {
  readonly current: number;
  readonly total: number;
  readonly pending: number;
}

/** Condenses the engine's pull output into progress messages. */
export class PullProgressText {
  readonly #image: string;
  readonly #layers = new Map<string, Layer>();
  #nextMs: number;
  #text: string;

  constructor(image: string, nowMs: number) {
    this.#image = withShortDigest(image);
    this.#nextMs = nowMs + pullProgressMs;
    this.#text = `pulling image ${this.#image}`;
  }

  /** The latest progress message, which a task that joins the pull later starts with. */
  get text(): string {
    return this.#text;
  }

  /** What the layers that have begun are yet to write: their download, and about twice as much when they are unpacked. */
  get pendingBytes(): number {
    return this.#layers.values().reduce((sum, { pending }) => sum + pending, 0);
  }

  /**
   * Processes one line of pull output. @returns true when `text` has changed and should be reported
   */
  take(line: PullProgress, nowMs: number): boolean {
    this.#note(line);
    if (nowMs < this.#nextMs) return false;
    const text = `pulling image ${this.#image}: ${this.#amount(line) ?? line.status}`;
    if (text === this.#text) return false;
    this.#text = text;
    this.#nextMs = nowMs + pullProgressMs;
    return true;
  }

  /**
   * Records the download progress of one layer. An image has at most about a hundred; layers beyond
   * the limit are ignored.
   */
  #note({ id, status, current, total }: PullProgress): void {
    const known = this.#layers.get(id);
    if (status === 'Downloading' && total > 0) {
      if (known !== undefined || this.#layers.size < maxPullProgressLayers)
        this.#layers.set(id, { current, total, pending: 3 * total });
    } else if (known !== undefined && /^(?:Download|Pull) complete$/.test(status)) {
      const pending = status === 'Pull complete' ? 0 : 2 * known.total;
      this.#layers.set(id, { current: known.total, total: known.total, pending });
    }
  }

  /**
   * Formats the downloaded and total bytes. Only started layers count, because the engine reports a
   * layer's size only then.
   */
  #amount(line: PullProgress): string | undefined {
    if (this.#layers.size === 0) return undefined;
    let current = 0;
    let total = 0;
    for (const layer of this.#layers.values()) {
      current += layer.current;
      total += layer.total;
    }
    if (current < total) return `${megabytes(current)} MB of ${megabytes(total)} MB downloaded`;
    const layer = ` ${megabytes(line.current)} MB of ${megabytes(line.total)} MB`;
    return `${megabytes(total)} MB downloaded, unpacking${line.total > 0 ? layer : ''}`;
  }
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}
