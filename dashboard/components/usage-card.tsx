import type { VNode } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';

import { capitalize } from '../../common/pure/text/phrases.ts';
import type { HistoryRange } from '../../common/pure/time/history-ranges.ts';
import type { History, HistoryMark } from '../../proto/http/history.ts';
import { samplePollMs } from '../api/use-hosts.ts';
import { useRoute } from '../api/use-live.ts';
import { bytes, count, number } from '../model/format.ts';
import { Card, Empty } from './card.tsx';
import { Chart, type Quantity, timeOfDay } from './chart.tsx';
import { missingText } from './missing-nodes.tsx';

const ranges: readonly (readonly [HistoryRange, string])[] = [
  ['15m', '15 min'],
  ['1h', '1 h'],
  ['6h', '6 h'],
  ['24h', '24 h'],
];

const cpu: Quantity = { name: 'CPU', format: (value) => `${number(value)}%`, topMin: 1 };
const memory: Quantity = {
  name: 'Memory',
  format: bytes,
  topMin: 2 ** 20,
  steps: Array.from({ length: 50 }, (_, power) => 2 ** power),
};
const perSecond = (value: number): string => `${number(value)}/s`;
const requests: Quantity = { name: 'Requests', format: perSecond, topMin: 1, tone: 'busy' };
const errors: Quantity = { name: 'Server errors', format: perSecond, topMin: 0.1, tone: 'bad' };
const latency: Quantity = {
  name: 'Mean latency',
  format: (value) => `${number(value)} ms`,
  topMin: 1,
  tone: 'busy',
  absent: 'none',
};

const markStyles = {
  release: { label: 'release or update', isDashed: false, isBad: false },
  scaling: { label: 'scaling', isDashed: true, isBad: false },
  crash: { label: 'crash', isDashed: true, isBad: true },
  kill: { label: 'out of memory', isDashed: false, isBad: true },
} as const;

interface UsageCardProps {
  readonly of: 'service' | 'node';
  readonly id: string;
  readonly hasRoute?: boolean | undefined;
}

/** Charts the history of a service or of a node's host. Give it the id as its `key`. */
export function UsageCard({ of, id, hasRoute = false }: UsageCardProps): VNode {
  const [range, setRange] = useState<HistoryRange>('15m');
  const route = `GET /shoal/${of}s/:id/history` as const;
  const { data, error } = useRoute(route, { id, query: { range } }, id, samplePollMs);
  // The charts of the previous range stay until the new one has loaded, so that the page does not jump.
  const [previous, setPrevious] = useState<History>();
  useEffect(() => {
    if (data !== undefined) setPrevious(data);
  }, [data]);
  const history = data ?? previous;
  const missing = history?.Missing ?? [];
  const notice = error ?? (missing.length === 0 ? undefined : missingText(missing));
  return (
    <Card title="History" aside={<RangeSwitch range={range} choose={setRange} />}>
      {notice !== undefined && <p class="notice warn">{capitalize(notice)}</p>}
      {history === undefined && error === undefined && <Empty>Loading…</Empty>}
      {history && <Charts history={history} hasRoute={hasRoute} />}
      {history && <Marks marks={history.Marks} />}
    </Card>
  );
}

interface RangeSwitchProps {
  readonly range: HistoryRange;
  readonly choose: (range: HistoryRange) => void;
}

function RangeSwitch({ range, choose }: RangeSwitchProps): VNode {
  return (
    <div class="ranges" role="group" aria-label="Time range">
      {ranges.map(([each, label]) => (
        <button
          key={each}
          type="button"
          aria-pressed={each === range}
          onClick={() => {
            choose(each);
          }}
        >
          {label}
        </button>
      ))}
    </div>
  );
}

function Charts({
  history,
  hasRoute,
}: {
  readonly history: History;
  readonly hasRoute: boolean;
}): VNode {
  const { CPUPercent, MemoryBytes, Route } = history;
  const axis = useMemo(() => {
    const { Start, StepSeconds, Marks } = history;
    const middleOf = (index: number): number =>
      Date.parse(Start) + (index + 0.5) * StepSeconds * 1000;
    return {
      timesMs: history.CPUPercent.map((_, index) => middleOf(index)),
      marks: Marks.map(({ Time, Kind }) => ({ atMs: Date.parse(Time), ...markStyles[Kind] })),
    };
  }, [history]);
  return (
    <>
      <div class="charts">
        <Chart quantity={cpu} values={CPUPercent} {...axis} />
        <Chart quantity={memory} values={MemoryBytes} {...axis} />
      </div>
      {hasRoute && Route && (
        <div class="charts of-route">
          <Chart quantity={requests} values={Route.RequestsPerSecond} {...axis} />
          <Chart quantity={errors} values={Route.ErrorsPerSecond} {...axis} />
          <Chart quantity={latency} values={Route.LatencyMs} {...axis} />
        </div>
      )}
    </>
  );
}

/** The legend of the charts, and their marks as text. */
function Marks({ marks }: { readonly marks: readonly HistoryMark[] }): VNode {
  const unit = '100% CPU is one core';
  if (marks.length === 0) return <p class="marks detail">{unit}</p>;
  return (
    <details class="marks detail">
      <summary>
        {count(marks.length, 'event')}:{' '}
        {[...new Set(marks.map(({ Kind }) => Kind))].map((kind) => (
          <span key={kind}>
            <MarkSample kind={kind} /> {markStyles[kind].label}{' '}
          </span>
        ))}
        · {unit}
      </summary>
      <ol>
        {marks.toReversed().map(({ Time, Kind, Message }) => (
          <li key={`${Time} ${Message}`}>
            <MarkSample kind={Kind} />{' '}
            <time dateTime={Time}>{timeOfDay(Date.parse(Time), true)}</time> {capitalize(Message)}
          </li>
        ))}
      </ol>
    </details>
  );
}

function MarkSample({ kind }: { readonly kind: HistoryMark['Kind'] }): VNode {
  const { isDashed, isBad } = markStyles[kind];
  return <i class={`${isDashed ? 'dashed' : ''} ${isBad ? 'failure' : ''}`} />;
}
