import type { Clock } from '../../../common/ports/clock.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { RequestHead } from '../../dataplane/http/request-head.ts';
import { pathOf } from '../../dataplane/http/request-path.ts';

/** One finished request. */
export interface AccessEntry {
  readonly client: string;
  /** Undefined when the request could not be parsed. */
  readonly request: RequestHead | undefined;
  readonly status: number;
  /** The size of the response body that was sent. */
  readonly bytes: number;
  readonly durationMs: number;
  readonly service: string | undefined;
  readonly task: string | undefined;
  /** The label of the limit that has ended the request. */
  readonly limit?: string | undefined;
}

/** Formats the access log as JSON lines. It leaves out the query, which often holds secrets. */
export class AccessLog {
  isEnabled = false;
  readonly #clock: Clock;
  readonly #append: (line: string) => void;

  constructor(clock: Clock, append: (line: string) => void) {
    this.#clock = clock;
    this.#append = append;
  }

  add({ client, request, status, bytes, durationMs, service, task, limit }: AccessEntry): void {
    const line = {
      time: formatRfc3339(this.#clock.wallMs()),
      client,
      method: request?.method,
      host: request?.host,
      path: request === undefined ? undefined : pathOf(request.target),
      protocol: request === undefined ? undefined : `HTTP/${request.version}`,
      status,
      bytes,
      durationMs: Math.round(durationMs * 10) / 10,
      service,
      task,
      limit,
    };
    this.#append(`${JSON.stringify(line)}\n`);
  }
}
