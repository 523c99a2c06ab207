import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { StackSummary } from '../../../proto/http/stacks.ts';
import type { ServiceImage } from '../../../proto/http/updates.ts';
import { ApiError } from '../../api/client.ts';
import { useSession } from '../../api/session.ts';
import { useLoaded } from '../../api/use-loaded.ts';
import { Action } from '../../components/action.tsx';
import { Badge } from '../../components/badge.tsx';
import { Card } from '../../components/card.tsx';
import { LoadError } from '../../components/list-card.tsx';
import { TimeAgo } from '../../components/time-ago.tsx';
import { isInProgress } from '../../model/stacks.ts';
import { ReleaseAction } from './release-action.tsx';

/** The list calls the nodes, and a schedule changes it only once a day. */
const pollMs = 300_000;
const tones = { 'up-to-date': 'good', outdated: 'warn', unknown: 'idle' } as const;

/** The services that follow a registry's tag. A stack without any has no card. */
export function ImagesCard({ stack: { Name, Release } }: { readonly stack: StackSummary }): VNode {
  const { client } = useSession();
  const path = `/shoal/stacks/${encodeURIComponent(Name)}`;
  const load = (_: unknown, signal: AbortSignal): Promise<readonly ServiceImage[]> =>
    client.get<ServiceImage[]>(`${path}/outdated`, signal).catch((failure: unknown) => {
      if (failure instanceof ApiError && [403, 404].includes(failure.status)) return [];
      throw failure;
    });
  const loaded = useLoaded(`${Release?.Number} ${Release?.State}`, load, pollMs);
  // A check's response is shown until the next load, because a stack without releases stores none.
  const [checked, setChecked] = useState<typeof loaded>();
  useEffect(() => setChecked(undefined), [loaded]);
  const { data, error } = checked ?? loaded;
  const check = async (): Promise<void> => {
    const response = await client.post(`${path}/outdated`, {});
    setChecked({ data: (await response.json()) as ServiceImage[] });
  };
  if (!data?.length) return <LoadError error={error} />;
  const checkNow = (
    <Action label="Check now" verb="Check" subject={`the images of ${Name}`} run={check}>
      <p>
        Each lookup counts against the registry's rate limit. Shoal also looks for newer tags, but
        never changes a tag.
      </p>
    </Action>
  );
  return (
    <Card title="Images" aside={checkNow}>
      <LoadError error={error} />
      <ul class="rows">
        {data.map((image) => (
          <li key={image.Service} class="release">
            <ImageState image={image} />
            {image.State === 'outdated' && Release && !isInProgress(Release) && (
              <ReleaseAction
                verb="Update"
                subject={image.Service}
                path={`${path}/update`}
                request={{ Services: [image.Service] }}
              >
                All services with this tag move to its present image.
              </ReleaseAction>
            )}
          </li>
        ))}
      </ul>
    </Card>
  );
}

function ImageState({ image }: { readonly image: ServiceImage }): VNode {
  const { Service, Tag, State, Reason, BuiltAt, CheckedAt, Schedule, NewerTags } = image;
  const newer = [NewerTags?.SameMajor, NewerTags?.LaterMajor].filter(Boolean);
  const health = { tone: tones[State], label: capitalize(State.replaceAll('-', ' ')) };
  return (
    <div>
      <strong>{Service}</strong> <Badge health={health} />{' '}
      {Schedule && <span class="tag">{Schedule}</span>}
      {Reason && <div>{capitalize(Reason)}</div>}
      {newer.length > 0 && <div>Newer tags: {newer.join(', ')}</div>}
      {NewerTags?.Reason && <div>Newer tags are unknown, because {NewerTags.Reason}</div>}
      <div class="detail">
        {Tag}
        {BuiltAt && ' · built '}
        {BuiltAt && <TimeAgo time={BuiltAt} />}
        {CheckedAt && ' · checked '}
        {CheckedAt && <TimeAgo time={CheckedAt} />}
      </div>
    </div>
  );
}
