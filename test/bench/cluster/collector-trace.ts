import { createReadStream } from 'node:fs';

/** What the garbage collector did on one thread without a break, in microseconds of its own clock. */
export interface CollectorWork {
  readonly fromUs: number;
  readonly toUs: number;
  readonly cpuUs: number;
  /** Node writes its events out whenever it has 65,536, and those that are under way then never get their duration. */
  readonly isEndLost: boolean;
}

/** An event of the garbage collector with a duration, as Node writes it. */
const eventPattern =
  /"tid":(\d+),"ts":(\d+),"tts":\d+,"ph":"X","cat":"[^"]*","name":"V8\.GC([^"]*)","dur":(\d+),"tdur":(\d+)/g;
/** Pauses and steps of marking, none of which is over within a microsecond. */
const lasting = new Set(['_SCAVENGER', '_MARK_COMPACTOR', '_MC_INCREMENTAL']);
/** More than one event takes. */
const eventChars = 1000;

/** Reads what Node's trace at `path` says of the garbage collector, by thread, in order. Events lie within one another: the outermost count. */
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
