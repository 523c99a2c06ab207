import { useEffect, useState } from 'preact/hooks';

import { type LogLine, LogParser } from '../model/log-parser.ts';
import { ApiError, chunksOf } from './client.ts';
import { keepOpen } from './keep-open.ts';
import { useSession } from './session.ts';

export interface Logs {
  readonly lines: readonly (LogLine & { readonly key: number })[];
  /** Why no new lines arrive. */
  readonly problem?: string;
}

const linesMax = 1000;
const renderMs = 150;

/** Follows a service's logs and keeps the newest lines. @param tail the number of past lines of each task */
export function useLogs(serviceId: string, hasTty: boolean, tail: number): Logs {
  const { client } = useSession();
  const [logs, setLogs] = useState<Logs>({ lines: [] });
  useEffect(() => {
    const path = `/services/${serviceId}/logs?stdout=1&stderr=1&follow=1&timestamps=1&details=1&tail=${tail}`;
    let key = 0;
    const follow = async (signal: AbortSignal): Promise<void> => {
      const response = await client.stream(path, signal);
      setLogs(({ lines }) => ({ lines }));
      const parser = new LogParser(!hasTty);
      let lines: Logs['lines'] = [];
      let timer: number | undefined;
      const render = (): void => {
        timer = undefined;
        if (!signal.aborted) setLogs({ lines });
      };
      for await (const chunk of chunksOf(response)) {
        const added = parser.push(chunk).map((line) => ({ ...line, key: key++ }));
        lines = [...lines, ...added].sort(byTime).slice(-linesMax);
        timer ??= setTimeout(render, renderMs);
      }
      clearTimeout(timer);
      if (lines.length > 0) render();
    };
    return keepOpen(follow, (error) => {
      const problem = error instanceof ApiError ? error.message : 'the stream ended';
      setLogs(({ lines }) => ({ lines, problem }));
    });
  }, [client, serviceId, hasTty, tail]);
  return logs;
}

/** Lines without a time come last. */
function byTime(left: LogLine, right: LogLine): number {
  const first = left.time || '~';
  const second = right.time || '~';
  return Number(first > second) - Number(first < second);
}
