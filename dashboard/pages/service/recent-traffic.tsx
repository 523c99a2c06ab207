import type { VNode } from 'preact';

import type { RecentTraffic, VersionTraffic } from '../../../proto/http/routes.ts';
import { count, number } from '../../model/format.ts';

/** A route's recent requests, with one row for each spec version of the tasks that served them. */
export function RecentTrafficRows({ recent }: { readonly recent: RecentTraffic }): VNode {
  // A node whose reports began within the window is not worth a note.
  const missing = recent.Gaps.filter(({ Reason }) => Reason !== 'recent').length;
  return (
    <ul class="rows">
      {recent.Versions.map((version, index) => (
        <li key={version.SpecVersion}>
          {version.SpecVersion === 0 ? 'No task' : `${index === 0 ? 'Newest' : 'Earlier'} version`}{' '}
          <span class="muted">last {recent.WindowSeconds} s</span>
          <div class="detail">{versionFacts(version).join(' · ')}</div>
        </li>
      ))}
      {missing > 0 && <li class="muted">The recent figures lack {count(missing, 'node')}.</li>}
    </ul>
  );
}

function versionFacts(version: VersionTraffic): string[] {
  const { Requests, Errors, Retried, LatencySumMs, InFlight, WebSockets } = version;
  return [
    count(Requests, 'request'),
    Errors > 0 && `${number((Errors / Requests) * 100)}% errors`,
    Retried > 0 && `${number(Retried)} retried`,
    Requests > 0 && `mean ${number(LatencySumMs / Requests)} ms`,
    InFlight > 0 && `${number(InFlight)} in flight`,
    WebSockets > 0 && count(WebSockets, 'WebSocket'),
  ].filter((fact) => fact !== false);
}
