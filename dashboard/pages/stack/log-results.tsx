import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { FoundLine, LogSearch } from '../../../proto/http/log-search.ts';
import type { Cluster } from '../../model/cluster.ts';
import { clockTime, count, number } from '../../model/format.ts';
import { printableLine } from '../../model/log-parser.ts';

interface ResultsProps {
  readonly cluster: Cluster;
  readonly search: LogSearch;
  /** The text that was searched for. */
  readonly text: string;
}

/** The matches of a search, scrolled to the newest, and all that makes them incomplete. */
export function LogResults({ cluster, search, text }: ResultsProps): VNode {
  const { Lines, Matches } = search;
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => box.current?.scrollTo(0, box.current.scrollHeight), [search]);
  const times = useMemo(() => Lines.map(({ Time }) => clockTime(Time)), [Lines]);
  const hostOf = (id: string): string => cluster.nodeById.get(id)?.Hostname ?? id;
  const nameOf = ({ Service, Slot, NodeID }: FoundLine): string =>
    `${Service}.${Slot ?? hostOf(NodeID)}`;
  return (
    <>
      <div class="search-outcome" role="status">
        {gapsOf(search, hostOf).map((gap) => (
          <p key={gap} class="notice warn">
            {gap}
          </p>
        ))}
        <p class="muted">
          {Matches === 0
            ? 'No line matches in this time range.'
            : `${count(Matches, 'line')} found.`}
        </p>
      </div>
      {Matches > 0 && (
        <div
          ref={box}
          class="logs found"
          role="log"
          aria-label="Found lines"
          aria-live="off"
          tabIndex={0}
        >
          {Lines.map((line, index) => (
            <div key={index} class={line.Stream === 'stderr' ? 'stderr' : ''}>
              <time title={line.Time}>{times[index]}</time>
              <b title={`Task ${line.TaskID} on ${hostOf(line.NodeID)}`}>{nameOf(line)}</b>
              <Marked line={printableLine(line.Text)} text={text} />
            </div>
          ))}
        </div>
      )}
    </>
  );
}

function gapsOf(
  { Lines, Matches, TimedOut, Missing, Gaps = [] }: LogSearch,
  hostOf: (id: string) => string,
): readonly string[] {
  const nodes = Missing.filter(({ TaskID }) => TaskID === undefined).map(({ NodeID }) =>
    hostOf(NodeID),
  );
  const tasks = Missing.filter(({ TaskID }) => TaskID !== undefined);
  const [first] = tasks;
  return [
    Matches > Lines.length &&
      `Only the newest ${number(Lines.length)} lines are shown. Narrow the search to see older ones.`,
    TimedOut &&
      'The search took too long and was stopped, so lines may be missing. Choose a shorter time range or fewer services.',
    nodes.length > 0 &&
      `Lines are missing from ${count(nodes.length, 'node')} that did not respond: ${nodes.join(', ')}.`,
    first !== undefined &&
      `The logs of ${count(tasks.length, 'task')} could not be read. On ${hostOf(first.NodeID)}: ${first.Reason}`,
    ...Gaps.map((gap) => `${capitalize(gap)}.`),
  ].filter((gap) => gap !== false);
}

/** Highlights the first match. */
function Marked({ line, text }: { readonly line: string; readonly text: string }): VNode {
  const start = text === '' ? -1 : line.toLowerCase().indexOf(text.toLowerCase());
  if (start < 0) return <bdi>{line}</bdi>;
  const end = start + text.length;
  return (
    <bdi>
      {line.slice(0, start)}
      <mark>{line.slice(start, end)}</mark>
      {line.slice(end)}
    </bdi>
  );
}
