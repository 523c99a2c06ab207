import type { VNode } from 'preact';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { WaitingTasks } from '../../../proto/http/explanation.ts';
import { useRoute } from '../../api/use-live.ts';
import { Badge } from '../../components/badge.tsx';
import { Card } from '../../components/card.tsx';
import { useFirst } from '../../components/use-first.tsx';
import { count } from '../../model/format.ts';
import { hrefOf } from '../../model/route.ts';

/** Why tasks do not run, and what would make them. Tasks that only start or wait for their turn are left out. */
export function ExplanationCard({ serviceId }: { readonly serviceId: string }): VNode | null {
  // Any service's tasks can free or take the room that this one needs, so every event counts.
  const { data } = useRoute('GET /shoal/services/:id/explain', { id: serviceId });
  const groups =
    data?.Waiting.filter(
      ({ Blocked, Cause }) => Blocked || !['starting', 'predecessor'].includes(Cause),
    ) ?? [];
  if (data === undefined || (groups.length === 0 && data.State !== 'blocked')) return null;
  return (
    <Card title="Why tasks are not running">
      <ul class="rows explanation">
        {groups.map((group) => (
          <Group key={group.Cause + group.Message} group={group} />
        ))}
        {data.Notes.map((note) => (
          <li key={note}>{capitalize(note)}</li>
        ))}
      </ul>
    </Card>
  );
}

function Group({ group }: { readonly group: WaitingTasks }): VNode {
  const { Blocked, Message, TaskCount, Tasks, Changes } = group;
  const [nodes, more] = useFirst(group.Nodes, 6);
  return (
    <li>
      <p>
        <Badge
          health={Blocked ? { tone: 'bad', label: 'Blocked' } : { tone: 'busy', label: 'Waiting' }}
        />{' '}
        <strong>{TaskCount === 1 ? Tasks[0]?.Name : count(TaskCount, 'task')}</strong>: {Message}
      </p>
      {nodes.length > 0 && (
        <dl class="facts">
          {nodes.map(({ ID, Name, Problems }) => (
            <div key={ID}>
              <dt>
                <a href={hrefOf('nodes', ID)}>{Name}</a>
              </dt>
              {Problems.length === 0 && <dd>fits</dd>}
              {Problems.map(({ Verdict, Detail }) => (
                <dd key={Verdict + Detail}>
                  {Verdict} <span class="muted">{Detail}</span>
                </dd>
              ))}
            </div>
          ))}
        </dl>
      )}
      {more}
      {Changes.map(({ Description, Commands }, index) => (
        <p key={Description}>
          <strong>{index === 0 ? 'To fix it,' : 'Or'}</strong> {Description}
          {Commands.map((command) => (
            <code key={command}>{command}</code>
          ))}
        </p>
      ))}
    </li>
  );
}
