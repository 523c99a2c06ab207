import type { Clock } from '../../common/ports/clock.ts';
import type { RpcChannel } from '../../common/ports/rpc.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { newReportTrafficRequest } from '../../proto/gen/traffic.ts';
import { trafficClient } from '../../proto/rpc/traffic.ts';
import type { PublishedPorts } from '../proxy/port.ts';
import type { HistoryRecorder } from '../usage/history-recorder.ts';
import type { SessionServer } from './session.ts';

const reportDeadlineMs = 5_000;

/** Passes the proxy's traffic reports to the session's manager. After a failure, the session starts it again with a `first` report. */
export function trafficReporter(
  proxy: Pick<PublishedPorts, 'nextTraffic'>,
  clock: Clock,
  history?: Pick<HistoryRecorder, 'followTraffic' | 'countTraffic'>,
): SessionServer {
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
          if (report.more) await clock.sleep(limits.trafficReportMs, signal);
        }
      } catch (error) {
        history?.followTraffic(false);
        if (!isShoalError(error) || error.code === 'notFound') throw error;
        // A manager of an older release takes no reports, and its upgrade ends the session.
        if (error.code === 'notImplemented') await new Wakeup().wait(signal);
        else await clock.sleep(limits.trafficReportMs, signal);
      }
    },
  };
}
