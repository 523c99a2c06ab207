import { limits } from '../../../../common/pure/limits.ts';
import { LogFile } from '../file-log.ts';

/** Appends access log lines to a rotated file in batches, so that a request costs no system call of its own. */
export class AccessLogFile {
  readonly #file: LogFile;
  #batch = '';
  #timer: NodeJS.Timeout | undefined;

  constructor(path: string) {
    this.#file = new LogFile(path, limits.httpAccessLogBytes);
  }

  append(line: string): void {
    this.#batch += line;
    if (this.#batch.length >= limits.httpAccessLogBatchBytes) this.flush();
    else {
      this.#timer ??= setTimeout(() => {
        this.flush();
      }, limits.httpAccessLogFlushMs);
    }
  }

  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#batch !== '') this.#file.append(this.#batch);
    this.#batch = '';
  }
}
