import { TemplateError } from './template-error.ts';

/** Size of a string built by a template function. */
const maxTemplateStringBytes = 2_097_152;

/** Handling this many bytes of a string costs as much as one step. */
const bytesPerStep = 16;

/** Bounds the time and the output of one or several templates. Time is counted in steps, so that every node gets the same result. */
export class TemplateBudget {
  readonly #steps: number;
  readonly #outputBytes: number;
  #spent = 0;
  #written = 0;

  constructor(bounds: { readonly steps: number; readonly outputBytes: number }) {
    this.#steps = bounds.steps;
    this.#outputBytes = bounds.outputBytes;
  }

  spend(steps: number): void {
    this.#spent += steps;
    if (this.#spent > this.#steps)
      throw new TemplateError(`the templates take more than ${this.#steps} steps`);
  }

  spendBytes(bytes: number): void {
    this.spend(bytes / bytesPerStep);
  }

  get isSpent(): boolean {
    return this.#spent > this.#steps || this.#written > this.#outputBytes;
  }

  /** Counts output bytes. @returns whether the output is still within its limit */
  takes(bytes: number): boolean {
    this.#written += bytes;
    return this.#written <= this.#outputBytes;
  }

  write(bytes: number): void {
    if (!this.takes(bytes))
      throw new TemplateError(`the output is longer than ${this.#outputBytes} bytes`);
  }
}

/**
 * Throws if a string of this length would exceed the limit. A template function calls this before
 * it builds a string that may be much longer than its arguments.
 */
export function checkLength(bytes: number): void {
  if (bytes > maxTemplateStringBytes)
    throw new TemplateError(`the result is longer than ${maxTemplateStringBytes} bytes`);
}
