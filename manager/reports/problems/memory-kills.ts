import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { asId } from '../../../common/pure/ids.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { IncidentKind, Table, type IncidentRecord } from '../../../proto/gen/objects.ts';
import { incidentKeys } from '../../store/tables/incidents.ts';
import type { StoreView } from '../../store/view.ts';
import type { Finding, ProblemSources } from './finding.ts';

/** A kill is a problem for this long after its report, so one that a disconnected node reports late is announced too. */
const lastsMs = 600_000;
/** The same once the service is removed, like a one-off. Notifiers need this long, and nothing is left to fix. */
const removedMs = 120_000;
/** An older kill is only in the timeline. A node reports those of its stopped containers when it is upgraded. */
const ageMsMax = 86_400_000;

/** Services in which a process was killed for lack of memory, whatever has become of the container or the service. */
export function memoryKillFindings({ view, nowMs }: ProblemSources): readonly Finding[] {
  const lastsMsOf = ({ serviceId }: IncidentRecord): number =>
    view.service(asId<'service'>(serviceId)) === undefined ? removedMs : lastsMs;
  const recent = view
    .rowsBy(Table.incidents, incidentKeys.ofKind(IncidentKind.incidentKill))
    .filter(({ record, updatedAtMs }) => nowMs - updatedAtMs < lastsMsOf(record))
    .map(({ record }) => record)
    .filter(({ endedAtMs }) => nowMs - endedAtMs < ageMsMax)
    .toSorted((left, right) => right.endedAtMs - left.endedAtMs);
  return [...Map.groupBy(recent, ({ serviceId }) => serviceId)].flatMap(([ID, kills]) => {
    const [last] = kills;
    if (last === undefined) return [];
    const time = formatRfc3339(last.endedAtMs).replace(/\.\d+/, '');
    const again = kills.length > 1 || last.count > 1 ? 'repeatedly, last ' : '';
    return {
      kind: 'out-of-memory',
      subject: { Type: 'service', ID, Name: last.serviceName },
      cause: `service ${last.serviceName} ran out of memory: ${again}at ${time} on ${last.nodeName}, ${last.cause}`,
      remedy: remedyOf(view, last),
      sinceMs: Math.min(...kills.map(({ atMs }) => atMs)),
    };
  });
}

function remedyOf(view: StoreView, kill: IncidentRecord): string {
  const { serviceId, serviceName: name, nodeName, memoryLimitBytes: thenBytes, stack } = kill;
  if (thenBytes === 0)
    return `see what uses the memory of ${nodeName} with "shoal top"; then set or lower memory limits, or add memory`;
  const spec = view.service(asId<'service'>(serviceId))?.current.spec;
  const nowBytes = spec ? (spec.task?.limits?.memoryBytes ?? 0) : thenBytes;
  if (nowBytes === 0 || nowBytes > thenBytes)
    return `the limit has since been ${nowBytes === 0 ? 'removed' : `raised to ${humanBytes(nowBytes)}`}; see with "shoal top" whether its use keeps growing`;
  const twice = `${Math.ceil((2 * thenBytes) / 2 ** 20)}M`;
  const how =
    stack === '' && spec !== undefined
      ? `"shoal service update --limit-memory ${twice} ${name}"`
      : `"mem_limit: ${twice}" in its Compose file`;
  return `raise the limit, for example with ${how}, or make ${name} use less memory`;
}
