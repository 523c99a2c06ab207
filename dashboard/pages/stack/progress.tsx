import type { VNode } from 'preact';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { ReleaseSummary } from '../../../proto/http/stacks.ts';
import { useRoute } from '../../api/use-live.ts';
import { releasePollMs } from '../../api/use-stacks.ts';
import { Badge } from '../../components/badge.tsx';
import { Card } from '../../components/card.tsx';
import { Bar } from '../../components/meter.tsx';
import { count } from '../../model/format.ts';
import { stepHealth } from '../../model/stacks.ts';
import { Rollback } from './rollback.tsx';

/** What each service of a release in progress is doing. */
export function ProgressCard({
  name,
  release,
}: {
  readonly name: string;
  readonly release: ReleaseSummary;
}): VNode {
  const { Number: number, State, Failure } = release;
  const input = { name, number: String(number) };
  const { data } = useRoute(
    'GET /shoal/stacks/:name/releases/:number',
    input,
    undefined,
    releasePollMs(true),
  );
  const steps = data?.Services.filter((step) => step.Changed || step.State === 'failed') ?? [];
  const done = steps.filter((step) => stepHealth(step).tone === 'good').length;
  return (
    <Card title={`Release ${number}`} aside={State === 'running' && <Rollback name={name} />}>
      {Failure && <p class="notice bad">{Failure.Cause}</p>}
      <div class="rollout">
        <Bar value={done} total={steps.length} tone="busy" />
        <span class="muted" role="status">
          {data &&
            `${done} of ${count(steps.length, 'service')} ${State === 'running' ? 'ready' : 'restored'}`}
        </span>
      </div>
      <ul class="rows">
        {steps.map((step) => (
          <li key={step.Name} class="progress">
            {step.Name}
            <Badge health={stepHealth(step)} />
            {step.Message !== '' && <span class="detail">{capitalize(step.Message)}</span>}
          </li>
        ))}
      </ul>
    </Card>
  );
}
