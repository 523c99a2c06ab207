import { LogFile } from '../file-log.ts';

/** Size at which the access log is rotated. One old file is kept. */
export const maxHttpAccessLogBytes = 67_108_864;
/** Size of the access log lines at which the proxy writes them. */
const httpAccessLogBatchBytes = 65_536;
/** Time after which the proxy writes a smaller batch of access log lines. */
const httpAccessLogFlushMs = 1_000;

/** Appends access log lines to a rotated file in batches, so that a request costs no system call of its own. */
export class AccessLogFile {
  readonly #file: LogFile;
  #batch = '';
  #timer: NodeJS.Timeout | undefined;

  constructor(path: string) {
    this.#file = new LogFile(path, maxHttpAccessLogBytes);
  }

  append(line: string): void {
    this.#batch += line;
    if (this.#batch.length >= httpAccessLogBatchBytes) this.flush();
    else {
      this.#timer ??= setTimeout(() => {
        this.flush();
      }, httpAccessLogFlushMs);
    }
  }

  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#batch !== '') this.#file.append(this.#batch);
    this.#batch = '';
  }
}
