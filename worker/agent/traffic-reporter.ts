import type { Clock } from '../../common/ports/clock.ts';
import type { RpcChannel } from '../../common/ports/rpc.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { newReportTrafficRequest } from '../../proto/gen/traffic.ts';
import { trafficClient } from '../../proto/rpc/traffic.ts';
import type { PublishedPorts } from '../proxy/port.ts';
import type { HistoryRecorder } from '../usage/history-recorder.ts';
import type { SessionServer } from './session.ts';

const reportDeadlineMs = 5_000;
/** The least time between two early reports, which keeps the node within the manager's rate limit. */
const earlyGapMs = 1_000;

/** Passes the proxy's traffic reports to the session's manager. After a failure, the session starts it again with a `first` report. */
export function trafficReporter(
  proxy: Pick<PublishedPorts, 'nextTraffic' | 'whenHeld'>,
  clock: Clock,
  history?: Pick<HistoryRecorder, 'followTraffic' | 'countTraffic'>,
): SessionServer {
  let earlyAtMs = -Infinity;

  /** A held request ends the pause early, so that its service wakes at once. */
  async function pause(signal: AbortSignal): Promise<void> {
    const durationMs = limits.trafficReportMs;
    if (proxy.whenHeld === undefined || clock.nowMs() - earlyAtMs < earlyGapMs)
      return await clock.sleep(durationMs, signal);
    await withDeadline({ clock, durationMs, signal }, async (inner) => {
      await proxy.whenHeld?.(inner);
      if (!inner.aborted) earlyAtMs = clock.nowMs();
    });
    signal.throwIfAborted();
  }

  return {
    async serve(channel: RpcChannel, sessionId: string, signal: AbortSignal): Promise<void> {
      const client = trafficClient(channel);
      history?.followTraffic(true);
      try {
        for (let isFirst = true; ; isFirst = false) {
          const report = await proxy.nextTraffic(isFirst, signal);
          history?.countTraffic(report);
          const request = newReportTrafficRequest({ sessionId, report });
          await client.reportTraffic(request, { signal, deadlineMs: reportDeadlineMs });
          if (report.more) await pause(signal);
        }
      } catch (error) {
        history?.followTraffic(false);
        if (!isShoalError(error) || error.code === 'notFound') throw error;
        await clock.sleep(limits.trafficReportMs, signal);
      }
    },
  };
}
