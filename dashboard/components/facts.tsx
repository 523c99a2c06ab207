import type { ComponentChildren, VNode } from 'preact';

import type { Labels } from '../../proto/http/docker-specs.ts';
import { Card } from './card.tsx';
import { mask, useReveal } from './use-reveal.tsx';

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

/** Without the labels of Shoal and Docker, in which a deploy encodes the Compose file's settings. */
export function ServiceLabelsCard({ labels = {} }: { readonly labels: Labels | undefined }): VNode {
  const [isRevealed, button] = useReveal();
  const own = Object.entries(labels).filter(([name]) => !/^(?:shoal|com\.docker)\./.test(name));
  const shown = Object.fromEntries(own.map(([name, value]) => [name, isRevealed ? value : mask]));
  return <LabelsCard labels={shown} aside={button} />;
}

export function LabelsCard(props: { labels: Labels | undefined; aside?: VNode }): VNode | null {
  const entries = Object.entries(props.labels ?? {});
  if (entries.length === 0) return null;
  return (
    <Card title="Labels" aside={props.aside}>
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
