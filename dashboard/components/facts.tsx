import type { ComponentChildren, VNode } from 'preact';

import type { Labels } from '../../proto/http/docker-specs.ts';
import { Card } from './card.tsx';

/** A list of names and values. Rows with an empty value are left out. */
export function Facts({
  rows,
}: {
  readonly rows: Readonly<Record<string, ComponentChildren>>;
}): VNode {
  const shown = Object.entries(rows).filter(([, value]) => value !== undefined && value !== '');
  return (
    <dl class="facts">
      {shown.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export function LabelsCard({ labels = {} }: { readonly labels: Labels | undefined }): VNode | null {
  const entries = Object.entries(labels);
  if (entries.length === 0) return null;
  return (
    <Card title="Labels">
      <ul class="labels">
        {entries.map(([name, value]) => (
          <li key={name}>
            <bdi class="muted">{name}=</bdi>
            <bdi>{value}</bdi>
          </li>
        ))}
      </ul>
    </Card>
  );
}
