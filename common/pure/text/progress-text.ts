// The format of progress messages: `WHAT DONE of TOTAL`, as in `copying ./src: 12 of 300 files`, or `WHAT BYTES`.
import { humanBytes, parseByteSize } from './byte-size.ts';

const amount = /[:,]? (\d[\d.,]*(?:(?: ?[kKMGT]i?B|B)(?= of |$)|(?= of )))/;
const stepsMax = 256;

/** @param totalBytes an estimate, or 0 */
export function withBytes(what: string, doneBytes: number, totalBytes: number): string {
  const total = totalBytes >= doneBytes ? ` of ${humanBytes(totalBytes)}` : '';
  return doneBytes === 0 ? what : `${what}, ${humanBytes(doneBytes)}${total}`;
}

/** The text before a message's amount, or all of a message that has none. */
export function workOf(message: string): string {
  return message.split(amount)[0] ?? '';
}

/** The high-water marks of progress messages, by which a retry that repeats its work is no progress. */
export class ProgressMarks {
  readonly #done = new Map<string, number>();

  /** Records a message. True if it names a new step, or more than its step has ever done. */
  advances(message: string): boolean {
    const step = message.replace(amount, ' #');
    const done = parseByteSize(amount.exec(message)?.[1]?.replaceAll(',', '') ?? '') ?? 0;
    if (done <= (this.#done.get(step) ?? -1)) return false;
    if (this.#done.size >= stepsMax) this.#done.clear();
    this.#done.set(step, done);
    return true;
  }
}
