import { forLastRelease } from '../../../common/pure/cluster/last-release.ts';
import type { VNode } from 'preact';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { ReleaseStart, RollbackRequest } from '../../../proto/http/stacks.ts';
import type { UpdateRequest } from '../../../proto/http/updates.ts';
import { useSession } from '../../api/session.ts';
import { useLoaded } from '../../api/use-loaded.ts';
import { Action, type ActionProps } from '../../components/action.tsx';
import { Checkpoint } from './checkpoint.tsx';

interface ReleaseCall {
  readonly path: string;
  readonly request: RollbackRequest | UpdateRequest;
}

/** The dialog shows the manager's plan, and the manager refuses the release if the stack has changed since. */
export function ReleaseAction(props: ReleaseCall & Omit<ActionProps, 'run'>): VNode {
  const { path, request, children, ...action } = props;
  const { client } = useSession();
  const run = async (form: FormData): Promise<void> => {
    const Basis = form.get('basis');
    const Lookups = form.get('lookups') ?? undefined;
    if (Basis === null) throw new Error('there is no plan to carry out');
    await client.post(path, { ...request, Basis, Lookups, Answers: form.getAll('answer') });
  };
  return (
    <Action {...action} run={run}>
      <p>{children}</p>
      <Plan path={path} request={request} />
    </Action>
  );
}

function Plan({ path, request }: ReleaseCall): VNode {
  const { data: plan, error } = useLoaded(path, async (client) => {
    const response = await client.post(path, {
      ...request,
      ...forLastRelease.planRequest,
      PlanOnly: true,
    });
    return ((await response.json()) as ReleaseStart).Plan;
  });
  if (error !== undefined)
    return (
      <p class="notice bad" role="alert">
        {capitalize(error)}
      </p>
    );
  if (plan === undefined) return <p class="muted">Loading…</p>;
  const changed = plan.Services.filter(
    ({ Action: action }) => !['unchanged', 'orphan'].includes(action),
  );
  const notes = [
    ...plan.Errors.map((note) => ({ ...note, tone: 'bad' })),
    ...plan.Warnings.map((note) => ({ ...note, tone: 'warn' })),
  ];
  return (
    <>
      <input type="hidden" name="basis" value={plan.Basis} />
      {plan.Lookups && <input type="hidden" name="lookups" value={plan.Lookups} />}
      {plan.Unchanged && <p class="muted">The stack already runs these settings.</p>}
      {changed.map(({ Name, Action: action, Changes, Downtime, RequestsWait }) => (
        <div key={Name}>
          <strong>{Name}</strong> <span class="tag">{action}</span>{' '}
          {Downtime === 'brief' && (
            <span class="tag">{RequestsWait ? 'requests wait' : 'brief downtime'}</span>
          )}
          <div class="detail">{Changes.join('; ')}</div>
        </div>
      ))}
      {plan.Checkpoint && <Checkpoint checkpoint={plan.Checkpoint} />}
      {notes.map(({ Service, Message, tone }) => (
        <p key={`${Service} ${Message}`} class={`notice ${tone}`}>
          {Service ? `${Service}: ${Message}` : capitalize(Message)}
        </p>
      ))}
      {plan.Questions.map(({ ID, Text }) => (
        <label key={ID} class="toggle">
          <input type="checkbox" name="answer" value={ID} required />
          {Text}
        </label>
      ))}
    </>
  );
}
