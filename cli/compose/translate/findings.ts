import { parseByteSize } from '../../../common/pure/text/byte-size.ts';
import { parseDuration } from '../../../common/pure/time/duration.ts';
import type { KeyPath } from '../model.ts';
import { editDistance } from '../../../common/pure/text/edit-distance.ts';

/** What became of a key that does not mean on a cluster what it means to Compose. It quotes no variable's value. */
export interface KeyFinding {
  /** A `refused` key stops the deploy. */
  readonly kind: 'changed' | 'ignored' | 'refused';
  readonly path: KeyPath;
  readonly message: string;
}

/** A position in the model, at which findings are recorded. */
export class Place {
  readonly #findings: KeyFinding[];
  readonly #path: KeyPath;

  constructor(findings: KeyFinding[], path: KeyPath = []) {
    this.#findings = findings;
    this.#path = path;
  }

  at(...keys: KeyPath): Place {
    return new Place(this.#findings, [...this.#path, ...keys]);
  }

  changed(message: string): void {
    this.#findings.push({ kind: 'changed', path: this.#path, message });
  }

  ignored(message: string): void {
    this.#findings.push({ kind: 'ignored', path: this.#path, message });
  }

  refused(message: string): void {
    this.#findings.push({ kind: 'refused', path: this.#path, message });
  }

  /** Reports the keys of `value` that are not in `handled`, which spaces separate. */
  ignoreOthers(value: object | null | undefined, handled: string): void {
    const known = handled.split(/\s+/);
    for (const [key, given] of Object.entries(value ?? {})) {
      if (known.includes(key) || !isSet(given)) continue;
      if (key === 'x-shoal') this.at(key).refused('it belongs directly in a service');
      else if (isNearExtension(key)) this.at(key).refused(nearExtensionText);
      else if (!key.startsWith('x-')) this.at(key).ignored('it has no effect on a cluster');
    }
  }

  nanoseconds(text: string | undefined): number | undefined {
    const value = text === undefined ? undefined : parseDuration(text);
    if (text !== undefined && value === undefined)
      this.refused('it must be a duration such as 10s');
    return value;
  }

  bytes(given: string | number | undefined): number | undefined {
    if (given === undefined) return undefined;
    const value = String(given) === '-1' ? -1 : parseByteSize(String(given));
    if (value === undefined) this.refused('it must be a size such as 64m');
    return value;
  }
}

export const nearExtensionText = 'did you mean x-shoal, with its keys nested below it?';

/** True for a misspelt `x-shoal`, and for one that is joined to its key with a dot. */
export function isNearExtension(key: string): boolean {
  return key !== 'x-shoal' && editDistance(key.split('.')[0] ?? '', 'x-shoal') <= 1;
}

/** False for a value that asks for nothing. */
export function isSet(value: unknown): boolean {
  if (typeof value === 'object' && value !== null) return Object.keys(value).length > 0;
  return Boolean(value);
}
