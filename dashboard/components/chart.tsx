import type { VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import Plot from 'uplot';

const heightPx = 150;
/** The time axis shows at least this much, so that the first points do not fill it. */
const spanMsMin = 60_000;

/** What a chart measures. Pass the same object at every render: a new one rebuilds the chart. */
export interface Quantity {
  readonly name: string;
  readonly format: (value: number) => string;
  /** The value axis reaches at least this high. */
  readonly topMin: number;
  /** The allowed distances between the axis's labels, if not decimal ones. */
  readonly steps?: readonly number[];
}

interface ChartProps {
  readonly quantity: Quantity;
  readonly timesMs: readonly number[];
  /** One for each time; null is a gap. */
  readonly values: readonly (number | null)[];
}

/** A line over time. Its caption gives the latest, average and highest value as text. */
export function Chart({ quantity, timesMs, values }: ChartProps): VNode {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<Plot>(null);
  useEffect(() => {
    if (host.current === null) return undefined;
    const created = new Plot(optionsOf(quantity, host.current), [[], []], host.current);
    plot.current = created;
    const stopFollowing = followLayoutAndTheme(created, host.current);
    return () => {
      stopFollowing();
      created.destroy();
    };
  }, [quantity]);
  useEffect(() => {
    plot.current?.setData([[...timesMs], [...values]]);
  }, [quantity, timesMs, values]);
  const { name, format } = quantity;
  const known = values.filter((value) => value !== null);
  const latest = values.at(-1) ?? null;
  const average = known.reduce((total, value) => total + value, 0) / known.length;
  return (
    <figure class="chart">
      <figcaption>
        <span class="muted">{name}</span>{' '}
        <strong>{latest === null ? 'unknown' : format(latest)}</strong>{' '}
        {known.length > 0 && (
          <span class="muted summary">
            average {format(average)}, peak {format(Math.max(...known))}
          </span>
        )}
      </figcaption>
      <div ref={host} class="plot accent" role="img" aria-label={`Chart of ${name} over time`} />
    </figure>
  );
}

/** A canvas cannot use CSS variables, so each drawing reads the colours that `charts.css` gives to `host`. */
function optionsOf({ format, topMin, steps }: Quantity, host: HTMLElement): Plot.Options {
  const style = getComputedStyle(host);
  const axis: Plot.Axis = {
    stroke: () => style.color,
    font: `11px ${style.fontFamily}`,
    ticks: { show: false },
    grid: { stroke: () => style.borderTopColor, width: 1 },
  };
  const clock = (ms: number): string => new Date(ms).toTimeString().slice(0, 8);
  return {
    width: host.clientWidth,
    height: heightPx,
    ms: 1,
    padding: [8, 24, 0, 0],
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { range: (_plot, min, max) => [Math.min(min, max - spanMsMin), max] },
      y: { range: (_plot, _min, max) => [0, Math.max(topMin, max * 1.1)] },
    },
    axes: [
      { ...axis, size: 24, space: 80, values: (_plot, ticks) => ticks.map(clock) },
      {
        ...axis,
        size: 60,
        values: (_plot, ticks) => ticks.map(format),
        ...(steps && { incrs: [...steps] }),
      },
    ],
    series: [
      {},
      { stroke: () => style.stroke, fill: () => style.fill, width: 2, points: { show: false } },
    ],
  };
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
