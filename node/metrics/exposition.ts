import type { CollectedSpec, Sample } from '../../common/ports/metrics.ts';
import type { Steps } from '../../common/pure/steps.ts';

/** Characters in one chunk of the response. */
const chunkLength = 32_768;

interface Family {
  readonly spec: CollectedSpec;
  /** The values by the series' name and labels. */
  readonly series: Map<string, number>;
}

/**
 * Writes samples in the Prometheus text format. The library can only do that in one go, which takes
 * too long for the series of a large cluster. Of samples with the same labels, a counter gets the
 * sum and a gauge the last.
 */
export function* exposition(collected: readonly Iterable<Sample>[]): Steps<Uint8Array[]> {
  const families = new Map<string, Family>();
  for (const samples of collected) {
    for (const sample of samples) {
      const { spec, value } = sample;
      const family = families.getOrInsertComputed(spec.name, () => ({ spec, series: new Map() }));
      const key = seriesName(sample);
      family.series.set(key, value + (spec.type === 'gauge' ? 0 : (family.series.get(key) ?? 0)));
      yield;
    }
  }
  const chunks: Uint8Array[] = [];
  let text = '';
  for (const { spec, series } of families.values()) {
    text += `\n# HELP ${spec.name} ${escaped(spec.help)}\n# TYPE ${spec.name} ${spec.type}\n`;
    for (const [key, value] of series) {
      text += `${key} ${value === Infinity ? '+Inf' : value === -Infinity ? '-Inf' : value}\n`;
      if (text.length < chunkLength) continue;
      chunks.push(Buffer.from(text));
      text = '';
      yield;
    }
  }
  return [...chunks, Buffer.from(text)];
}

function seriesName({ spec, part, labels }: Sample): string {
  const name = part === undefined ? spec.name : `${spec.name}_${part}`;
  const pairs = Object.entries(labels).map(
    ([label, value]) => `${label}="${escaped(value).replaceAll('"', String.raw`\"`)}"`,
  );
  return pairs.length === 0 ? name : `${name}{${pairs.join(',')}}`;
}

function escaped(text: string): string {
  return text.replaceAll('\\', String.raw`\\`).replaceAll('\n', String.raw`\n`);
}
