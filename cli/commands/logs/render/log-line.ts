import { unlessThrown } from '../../../../common/pure/errors.ts';
import { readUtf8 } from '../../../../common/pure/text/utf8.ts';
import { removedTaskDetail } from '../../../../proto/http/log-search.ts';

/** One parsed line of a service's logs. */
export interface LogLine {
  /** The timestamp as the daemon wrote it; empty if timestamps were not requested. */
  readonly time: string;
  /** The attributes that the daemon and the log driver added to the line. */
  readonly details: ReadonlyMap<string, string>;
  /** The container's output, including its line feed. */
  readonly message: Uint8Array;
}

const space = 0x20;

/** The detail keys that hold a log line's node, service and task ids. */
const idKeys = {
  node: 'com.docker.swarm.node.id',
  service: 'com.docker.swarm.service.id',
  task: 'com.docker.swarm.task.id',
} as const;

/**
 * Parses a log frame that was requested with details: `[time ]key=value,key=value message`.
 * @returns `undefined` if the frame is malformed.
 */
export function parseLogLine(bytes: Uint8Array, hasTime: boolean): LogLine | undefined {
  const timeEnd = hasTime ? bytes.indexOf(space) : -1;
  if (hasTime && timeEnd === -1) return undefined;
  const detailsEnd = bytes.indexOf(space, timeEnd + 1);
  if (detailsEnd === -1) return undefined;
  const time = hasTime ? readUtf8(bytes.subarray(0, timeEnd)) : '';
  const details = readUtf8(bytes.subarray(timeEnd + 1, detailsEnd));
  if (time === undefined || details?.includes('=') !== true) return undefined;
  return { time, details: parseDetails(details), message: bytes.subarray(detailsEnd + 1) };
}

function parseDetails(text: string): ReadonlyMap<string, string> {
  const pairs = text.split(',').map((pair) => {
    const [key = '', value = ''] = pair.split('=');
    return [unescapeQuery(key), unescapeQuery(value)] as const;
  });
  return new Map(pairs);
}

function unescapeQuery(text: string): string {
  return unlessThrown(() => decodeURIComponent(text.replaceAll('+', ' '))) ?? text;
}

/** The ids of the service, task and node that a log line came from; empty if the daemon omitted them. */
export function sourceOf(
  line: LogLine,
): Readonly<Record<'serviceId' | 'taskId' | 'nodeId', string>> {
  return {
    serviceId: line.details.get(idKeys.service) ?? '',
    taskId: line.details.get(idKeys.task) ?? '',
    nodeId: line.details.get(idKeys.node) ?? '',
  };
}

/** Formats the log driver's attributes as `key=value,key=value`, without the swarm's own ids. */
export function detailsText(line: LogLine): string {
  const own: readonly string[] = [...Object.values(idKeys), removedTaskDetail];
  return [...line.details]
    .filter(([key]) => key !== '' && !own.includes(key))
    .map(([key, value]) => `${key}=${value}`)
    .toSorted()
    .join(',');
}
