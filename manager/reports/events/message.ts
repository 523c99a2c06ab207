import type { ClusterEvent } from '../../../proto/ports/cluster-api.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { EventMessage } from './port.ts';
import { eventId, type Position } from './position.ts';

/** Characters of one attribute of a published event, so that no event exceeds a server's limit. */
const maxNatsAttributeChars = 1024;

/** A message with its place in the cluster's history. */
export interface PlacedMessage extends EventMessage {
  readonly position: Position;
  readonly timeMs: number;
}

type Content = Omit<ClusterEvent, 'action'> & { readonly action: string };

/** Formats an event as docs/reference/events.md describes. Only ids reach the subject, never names. */
export function eventMessage(
  clusterId: string,
  position: Position,
  event: Content,
  idSuffix = '',
): PlacedMessage {
  const { type, action, timeMs } = event;
  const id = eventId(clusterId, position) + idSuffix;
  const attributes: Record<string, string> = {};
  for (const [name, value] of event.attributes)
    attributes[name] = value.slice(0, maxNatsAttributeChars);
  const body = JSON.stringify({
    id,
    cluster: clusterId,
    revision: position.revision,
    time: formatRfc3339(Math.floor(timeMs)),
    type,
    action,
    object: event.id,
    attributes,
  });
  const topic = `${type}.${action}.${event.id.replaceAll(/[^\w-]/g, '_')}`;
  return { topic, id, body, position, timeMs };
}

interface Gap {
  readonly clusterId: string;
  /** Events up to this position may be missing. */
  readonly position: Position;
  readonly timeMs: number;
  readonly reason: 'missed' | 'recovery';
  /** Distinguishes gaps at one position, so that the broker does not drop one as a duplicate. */
  readonly serial: number;
}

/** Formats the event that tells subscribers to read the cluster's state again. */
export function gapMessage({ clusterId, position, timeMs, reason, serial }: Gap): PlacedMessage {
  const attributes = new Map([['reason', reason]]);
  const event = { type: 'cluster', action: 'gap', id: clusterId, attributes, timeMs } as const;
  return eventMessage(clusterId, position, event, `-gap${serial}`);
}
