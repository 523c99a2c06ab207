import type { VNode } from 'preact';
import { useState } from 'preact/hooks';

import { capitalize } from '../../common/pure/text/phrases.ts';
import type { Risk } from '../../proto/http/risks.ts';
import { useSession } from '../api/session.ts';
import { number } from '../model/format.ts';
import { problemHref } from '../model/problems.ts';
import { Action } from './action.tsx';
import { Badge } from './badge.tsx';
import { Card } from './card.tsx';
import { TimeAgo } from './time-ago.tsx';
import { useFirst } from './use-first.tsx';

/** The open risks, or on request the accepted ones. */
export function RisksCard({ risks }: { readonly risks: readonly Risk[] }): VNode | null {
  const [wantsAccepted, setWantsAccepted] = useState(false);
  const open = risks.filter(({ Accepted }) => Accepted === undefined);
  const accepted = risks.filter(({ Accepted }) => Accepted !== undefined);
  const showsAccepted = wantsAccepted && accepted.length > 0;
  const [shown, more] = useFirst(showsAccepted ? accepted : eachKindFirst(open), 5);
  if (wantsAccepted && !showsAccepted) setWantsAccepted(false);
  if (risks.length === 0) return null;
  const aside = (
    <div class="actions">
      <span class="muted">{number(open.length)} open</span>
      {accepted.length > 0 && (
        <button type="button" onClick={() => setWantsAccepted(!showsAccepted)}>
          {showsAccepted ? 'Hide' : 'Show'} {number(accepted.length)} accepted
        </button>
      )}
    </div>
  );
  return (
    <Card title="Risks" aside={aside}>
      <ul class="rows">
        {shown.map((risk) => (
          <Row key={risk.ID} risk={risk} />
        ))}
      </ul>
      {more}
    </Card>
  );
}

/** Many risks of one kind must not push the other kinds out of sight. */
function eachKindFirst(risks: readonly Risk[]): readonly Risk[] {
  const firsts = risks.filter(({ Kind }, at) => risks[at - 1]?.Kind !== Kind);
  return [...new Set([...firsts, ...risks])];
}

function Row({ risk }: { readonly risk: Risk }): VNode {
  const { client, role } = useSession();
  const { ID, Kind, Subject, Cause, Remedy, Accepted } = risk;
  const verb = Accepted ? 'unaccept' : 'accept';
  const run = async (): Promise<void> => {
    await client.post(`/shoal/risks/${verb}`, { IDs: [ID] });
  };
  return (
    <li class="problem risk">
      <Badge
        health={Accepted ? { tone: 'idle', label: 'Accepted' } : { tone: 'warn', label: 'Risk' }}
      />
      <div>
        <a href={problemHref(risk)}>{Subject.Name || 'Cluster'}</a>{' '}
        <span class="muted">
          {Kind}
          {Accepted && (
            <>
              {' '}
              · accepted by {Accepted.By} <TimeAgo time={Accepted.At} />
            </>
          )}
        </span>
        <div>{Cause}</div>
        <div class="detail">{capitalize(Remedy)}</div>
      </div>
      {role === 'admin' && (
        <Action verb={capitalize(verb)} subject={ID} run={run}>
          <p>{Cause}</p>
          <p>
            {Accepted
              ? 'The overview and shoal status list this risk again.'
              : 'The risk remains. The overview and shoal status hide it from all users.'}
          </p>
        </Action>
      )}
    </li>
  );
}
