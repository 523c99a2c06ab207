import { createReadStream } from 'node:fs';

/**
 * One uninterrupted span of garbage collection on a thread, in microseconds of the trace's clock.
 */
export interface CollectorWork {
  readonly fromUs: number;
  readonly toUs: number;
  readonly cpuUs: number;
  /**
   * True if the span's end is unknown: Node flushes its trace every 65,536 events, and events in
   * progress then get no duration.
   */
  readonly isEndLost: boolean;
}

/** Matches a garbage collection event with a duration in Node's trace file. */
const eventPattern =
  /"tid":(\d+),"ts":(\d+),"tts":\d+,"ph":"X","cat":"[^"]*","name":"V8\.GC([^"]*)","dur":(\d+),"tdur":(\d+)/g;
/** Trace events for collection pauses and marking steps, which always last over a microsecond. */
const lasting = new Set(['_SCAVENGER', '_MARK_COMPACTOR', '_MC_INCREMENTAL']);
/** Upper bound for the length of one trace event, in characters. */
const eventChars = 1000;

/**
 * Reads the garbage collection spans from Node's trace file at `path`, by thread and in order. Of
 * nested events only the outermost counts.
 */
export async function readCollectorTrace(
  path: string,
): Promise<ReadonlyMap<number, readonly CollectorWork[]>> {
  const all = new Map<number, CollectorWork[]>();
  let text = '';
  for await (const chunk of createReadStream(path, 'latin1')) {
    text += String(chunk);
    let read = 0;
    for (const match of text.matchAll(eventPattern)) {
      const [thread = 0, fromUs = 0, , spentUs = 0, cpuUs = 0] = match.slice(1).map(Number);
      const isEndLost = spentUs === 0 && lasting.has(match[3] ?? '');
      const works = all.get(thread) ?? [];
      all.set(thread, works);
      works.push({ fromUs, toUs: fromUs + spentUs, cpuUs, isEndLost });
      read = match.index + match[0].length;
    }
    text = text.slice(Math.max(read, text.length - eventChars));
  }
  return new Map([...all].map(([thread, works]) => [thread, outermost(works)]));
}

function outermost(works: readonly CollectorWork[]): readonly CollectorWork[] {
  let endUs = 0;
  return works
    .toSorted((one, other) => one.fromUs - other.fromUs || other.toUs - one.toUs)
    .filter(({ fromUs, toUs }) => {
      const isOuter = fromUs >= endUs;
      if (isOuter) endUs = toUs;
      return isOuter;
    });
}
