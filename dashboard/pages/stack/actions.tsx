import type { VNode } from 'preact';

import { shortList } from '../../../common/pure/text/phrases.ts';
import type { ServiceSummary } from '../../../proto/http/cluster-summary.ts';
import { useSession } from '../../api/session.ts';
import { Action } from '../../components/action.tsx';
import { isDone, isJob } from '../../model/health.ts';

interface ActionsProps {
  readonly name: string;
  readonly services: readonly ServiceSummary[];
}

export function StackActions({ name, services }: ActionsProps): VNode | null {
  const { mayOperate, stackRuns } = useSession();
  if (!mayOperate) return null;
  const lasting = services.filter((service) => !isJob(service));
  const jobs = services.filter(isJob).map(({ Name }) => Name);
  const jobNote = jobs.length > 0 && (
    <p>Jobs are left alone, and keep their schedules: {shortList(jobs)}.</p>
  );
  const mayStart =
    lasting.some(
      ({ IsStopped, Condition }) => IsStopped === true || Condition?.Cause === 'ended',
    ) ||
    (lasting.length > 0 && lasting.every(isDone));
  return (
    <>
      {lasting.some(({ IsStopped }) => !IsStopped) && (
        <>
          <Action verb="Stop" subject={name} run={() => stackRuns.begin(name, 'stop')}>
            <p>
              The services stop, and stay stopped until you start or deploy the stack. Their
              containers and data are kept.
            </p>
            {jobNote}
          </Action>
          <Action verb="Restart" subject={name} run={() => stackRuns.begin(name, 'restart')}>
            <p>Each service is down while its containers stop and start again.</p>
            {jobNote}
          </Action>
        </>
      )}
      {mayStart && (
        <button type="button" class="primary" onClick={() => void stackRuns.begin(name, 'start')}>
          Start
        </button>
      )}
    </>
  );
}
