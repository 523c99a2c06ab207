import type { ComponentChildren, VNode } from 'preact';

import { capitalize } from '../../common/pure/text/phrases.ts';
import type { TimelineEntry } from '../../proto/http/timeline.ts';
import { useRoute } from '../api/use-live.ts';
import { clockTime } from '../model/format.ts';
import { entryTone } from '../model/health.ts';
import { Card, Empty } from './card.tsx';
import { matches } from './search-box.tsx';

interface TimelineProps {
  readonly title: string;
  readonly limit: number;
  readonly serviceId?: string;
  readonly omitsRoutine?: boolean;
  readonly search?: string;
  readonly aside?: ComponentChildren;
}

/** The newest changes of the cluster or of one service, newest first. */
export function TimelineCard({
  title,
  limit,
  serviceId,
  omitsRoutine = false,
  search = '',
  aside,
}: TimelineProps): VNode {
  const query = { limit, service: serviceId ?? '', ...(omitsRoutine && { 'no-routine': true }) };
  const { data, error } = useRoute('GET /shoal/timeline', { query }, serviceId);
  const entries = (data?.Entries ?? []).filter(({ Message, Actor }) =>
    matches(search, Message, Actor),
  );
  return (
    <Card title={title} aside={aside}>
      {entries.length === 0 ? (
        <Empty>{error ?? (data === undefined ? 'Loading…' : 'No changes.')}</Empty>
      ) : (
        <ol class="timeline">
          {entries.toReversed().map((entry) => (
            <Entry key={`${entry.Revision} ${entry.Message}`} entry={entry} />
          ))}
        </ol>
      )}
    </Card>
  );
}

function Entry({ entry }: { readonly entry: TimelineEntry }): VNode {
  const { Actor, Message, Time } = entry;
  const tone = entryTone(entry);
  const isUser = Actor.startsWith('user:');
  return (
    <li class={tone ?? (isUser ? 'accent' : '')}>
      <span class={tone && 'toned'}>{capitalize(Message)}</span>
      <span class="detail">
        {isUser ? (
          <strong>{Actor.slice('user:'.length)}</strong>
        ) : (
          Actor.replace(/^controller:(.*)/, '$1 controller').replace(':', ' ')
        )}{' '}
        · <time dateTime={Time}>{clockTime(Time)}</time>
      </span>
    </li>
  );
}
