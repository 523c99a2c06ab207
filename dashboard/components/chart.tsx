import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import Plot from 'uplot';

import { sum } from '../model/format.ts';

const heightPx = 130;

/** What a chart measures. Pass the same object at every render: a new one rebuilds the chart. */
export interface Quantity {
  readonly name: string;
  readonly format: (value: number) => string;
  /** The value axis reaches at least this high. */
  readonly topMin: number;
  /** The allowed distances between the axis's labels, if not decimal ones. */
  readonly steps?: readonly number[];
  readonly tone?: 'bad' | 'busy';
  /** The word for a gap, if not "unknown". */
  readonly absent?: string;
}

/** A moment that a vertical line marks. */
export interface ChartMark {
  readonly atMs: number;
  readonly isDashed: boolean;
  readonly isBad: boolean;
}

interface ChartProps {
  readonly quantity: Quantity;
  readonly timesMs: readonly number[];
  /** One for each time; null is a gap. */
  readonly values: readonly (number | null)[];
  readonly marks: readonly ChartMark[];
}

/** A line over time. Its caption gives the average, the peak, and the latest value or the one under the pointer as text. */
export function Chart({ quantity, timesMs, values, marks }: ChartProps): VNode {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<Plot>(null);
  const drawnMarks = useRef(marks);
  const [pointedAt, setPointedAt] = useState<number>();
  useEffect(() => {
    if (host.current === null) return undefined;
    const options = optionsOf(quantity, host.current, () => drawnMarks.current);
    const created = new Plot(options, [[], []], host.current);
    plot.current = created;
    const stopFollowing = followLayoutAndTheme(created, host.current);
    return () => {
      stopFollowing();
      created.destroy();
    };
  }, [quantity]);
  useEffect(() => {
    drawnMarks.current = marks;
    plot.current?.setData([[...timesMs], [...values]]);
  }, [quantity, timesMs, values, marks]);
  const point = ({ clientX }: PointerEvent): void => {
    const { current } = plot;
    setPointedAt(current?.posToIdx(clientX - current.over.getBoundingClientRect().left));
  };
  const { name, format } = quantity;
  const shown = values.at(pointedAt ?? -1) ?? null;
  const pointedMs = pointedAt === undefined ? undefined : timesMs[pointedAt];
  return (
    <figure class="chart">
      <figcaption>
        <span class="muted">{name}</span>{' '}
        <strong>{shown === null ? (quantity.absent ?? 'unknown') : format(shown)}</strong>{' '}
        {pointedMs !== undefined && <span class="muted">at {timeOfDay(pointedMs, true)}</span>}
        <span class="muted summary">{summaryOf(quantity, timesMs, values)}</span>
      </figcaption>
      <div
        ref={host}
        class={`plot ${quantity.tone ?? 'accent'}`}
        role="img"
        aria-label={`Chart of ${name} over time`}
        onPointerMove={point}
        onPointerLeave={() => {
          setPointedAt(undefined);
        }}
      />
    </figure>
  );
}

export function timeOfDay(ms: number, hasSeconds: boolean = false): string {
  return new Date(ms).toTimeString().slice(0, hasSeconds ? 8 : 5);
}

function summaryOf(
  { format }: Quantity,
  timesMs: readonly number[],
  values: readonly (number | null)[],
): string {
  const known = values.filter((value) => value !== null);
  if (known.length === 0) return 'no figures in this range';
  const average = sum(known, (value) => value) / known.length;
  const peak = Math.max(...known);
  const when = peak > average ? ` at ${timeOfDay(timesMs[values.indexOf(peak)] ?? 0)}` : '';
  return `average ${format(average)}, peak ${format(peak)}${when}`;
}

/** A canvas cannot use CSS variables, so each drawing reads the colours that `charts.css` gives to `host`. */
function optionsOf(
  { format, topMin, steps }: Quantity,
  host: HTMLElement,
  marks: () => readonly ChartMark[],
): Plot.Options {
  const style = getComputedStyle(host);
  const axis: Plot.Axis = {
    stroke: () => style.color,
    font: `11px ${style.fontFamily}`,
    ticks: { show: false },
    grid: { stroke: () => style.borderTopColor, width: 1 },
  };
  return {
    width: host.clientWidth,
    height: heightPx,
    ms: 1,
    padding: [8, 24, 0, 0],
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { range: (_plot, min, max) => [min, Math.max(max, ...marks().map(({ atMs }) => atMs))] },
      y: { range: (_plot, _min, max) => [0, Math.max(topMin, max * 1.1)] },
    },
    axes: [
      { ...axis, size: 24, space: 60, values: (_plot, ticks) => ticks.map((ms) => timeOfDay(ms)) },
      {
        ...axis,
        size: 64,
        values: (_plot, ticks) => ticks.map(format),
        ...(steps && { incrs: [...steps] }),
      },
    ],
    series: [
      {},
      {
        stroke: () => style.stroke,
        fill: () => style.fill,
        width: 2,
        points: { show: false, size: 4, filter: lonePoints },
      },
    ],
    hooks: {
      draw: [
        (plot) => {
          drawMarks(plot, marks(), style);
        },
      ],
    },
  };
}

/** A value between two gaps has no line, so it gets a dot. */
function lonePoints({ data: [, values = []] }: Plot): number[] {
  const has = (index: number): boolean => typeof values[index] === 'number';
  return [...values.keys()].filter((index) => has(index) && !has(index - 1) && !has(index + 1));
}

function drawMarks(plot: Plot, marks: readonly ChartMark[], style: CSSStyleDeclaration): void {
  const { ctx, bbox } = plot;
  ctx.save();
  for (const { atMs, isDashed, isBad } of marks) {
    ctx.strokeStyle = isBad ? style.outlineColor : style.color;
    ctx.lineWidth = (isBad ? 2 : 1) * devicePixelRatio;
    const x = Math.round(Math.max(bbox.left, plot.valToPos(atMs, 'x', true))) + 0.5;
    ctx.setLineDash(isDashed ? [3 * devicePixelRatio] : []);
    ctx.beginPath();
    ctx.moveTo(x, bbox.top);
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
  }
  ctx.restore();
}

/** Redraws the plot when its width or the theme changes. Returns a function that stops this. */
function followLayoutAndTheme(plot: Plot, host: HTMLElement): () => void {
  const redraw = (): void => {
    plot.setSize({ width: host.clientWidth, height: heightPx });
  };
  const size = new ResizeObserver(redraw);
  size.observe(host);
  const chosenTheme = new MutationObserver(redraw);
  chosenTheme.observe(document.documentElement, { attributeFilter: ['data-theme'] });
  const systemTheme = matchMedia('(prefers-color-scheme: dark)');
  systemTheme.addEventListener('change', redraw);
  return () => {
    size.disconnect();
    chosenTheme.disconnect();
    systemTheme.removeEventListener('change', redraw);
  };
}
