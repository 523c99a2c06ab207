import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import type { StackPlan } from '../../../proto/http/stacks.ts';
import { rollBackStack } from '../../api/actions.ts';
import { messageOf } from '../../api/client.ts';
import { useSession } from '../../api/session.ts';
import type { Live } from '../../api/use-live.ts';
import { Action } from '../../components/action.tsx';
import { capitalize } from '../../model/format.ts';

interface RollbackProps {
  readonly name: string;
  /** The release to return to. Without it, the release in progress is rolled back. */
  readonly to?: number | undefined;
}

/** The dialog shows the manager's plan, and the manager refuses the rollback if the stack has changed since. */
export function Rollback({ name, to }: RollbackProps): VNode {
  const { client } = useSession();
  const run = async (form: FormData): Promise<void> => {
    const Basis = form.get('basis');
    if (typeof Basis !== 'string') throw new Error('there is no plan to carry out');
    const Answers = form.getAll('answer').filter((answer) => typeof answer === 'string');
    await rollBackStack(client, name, { To: to, Basis, Answers });
  };
  return (
    <Action
      label={to ? `Roll back to ${to}` : undefined}
      verb="Roll back"
      subject={to ? `${name} to release ${to}` : name}
      run={run}
    >
      <p>Data is not rolled back, and no job runs.</p>
      <Plan name={name} to={to} />
    </Action>
  );
}

function Plan({ name, to }: RollbackProps): VNode {
  const { client } = useSession();
  const [{ data: plan, error }, setPlan] = useState<Live<StackPlan>>({});
  useEffect(() => {
    rollBackStack(client, name, { To: to, PlanOnly: true, KnowsConsent: true }).then(
      (start) => setPlan({ data: start.Plan }),
      (failure: unknown) => setPlan({ error: messageOf(failure) }),
    );
  }, [client, name, to]);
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
      {plan.Unchanged && <p class="muted">The stack already runs these settings.</p>}
      {changed.map(({ Name, Action: action, Changes, Downtime }) => (
        <div key={Name}>
          <strong>{Name}</strong> <span class="tag">{action}</span>{' '}
          {Downtime === 'brief' && <span class="tag">brief downtime</span>}
          <div class="detail">{Changes.join(', ')}</div>
        </div>
      ))}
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
