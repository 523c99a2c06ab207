import type { VNode } from 'preact';

import { useRoute } from '../../api/use-live.ts';
import { releasePollMs } from '../../api/use-stacks.ts';
import { Card } from '../../components/card.tsx';
import { LoadError } from '../../components/list-card.tsx';
import { mask, useReveal } from '../../components/use-reveal.tsx';

/** The variables that `shoal env` has stored. A stack without any has no card. */
export function VariablesCard({ name }: { readonly name: string }): VNode {
  const pollMs = releasePollMs(false);
  const { data, error } = useRoute('GET /shoal/stacks/:name/variables', { name }, name, pollMs);
  const [isRevealed, button] = useReveal();
  if (!data?.Variables.length) return <LoadError error={error} />;
  return (
    <Card title="Variables" aside={button}>
      <ul class="rows">
        {data.Variables.map(({ Name, Stack, State }) => (
          <li key={Name}>
            {Name} <span class="tag">{State === 'waiting' ? 'waiting for a deploy' : State}</span>{' '}
            {Stack !== name && <span class="tag">from {Stack}</span>}
            {State !== 'removed' && <div class="mono">{isRevealed ? data.Values[Name] : mask}</div>}
          </li>
        ))}
      </ul>
    </Card>
  );
}
