// A stop, a start or a restart of a service is nothing that a rollback undoes.
// These rules decide replicated state, so a change needs a new cluster level.
import { VerbLabel } from '../../common/pure/labels/labels.ts';
import { equalBytes } from '../../common/pure/text/bytes.ts';
import { encodeServiceSpec, type ServiceSpec } from '../../proto/gen/specs.ts';
import { isStopped } from './replicas.ts';
import type { ServiceRow, SpecRevisionRow } from './rows.ts';

/** The revision before the last change of settings, unless it has failed and was rolled back. */
export function restorableRevision(service: ServiceRow): SpecRevisionRow | undefined {
  const { current, previous, earlier = previous, lifecycle } = service;
  const excluded = [current.version, lifecycle?.failedVersion];
  return excluded.includes(earlier?.version) ? undefined : earlier;
}

/** The value of `ServiceRow.earlier` once the service has the revision `next`. */
export function earlierAfter(
  service: ServiceRow,
  next: SpecRevisionRow,
): SpecRevisionRow | undefined {
  const before = service.current.spec;
  const after = next.spec;
  if (isStopped(before) === isStopped(after) && !isForced(before, after)) return undefined;
  const isSame = isSameUnforced(withStopOf(before, after), after);
  return isSame ? (restorableRevision(service) ?? next) : undefined;
}

export function isForced(before: ServiceSpec, after: ServiceSpec): boolean {
  return before.task?.forceUpdate !== after.task?.forceUpdate;
}

/** Returns `spec` as stopped or as started as `source` is. */
export function withStopOf(spec: ServiceSpec, source: ServiceSpec): ServiceSpec {
  const others = [...spec.labels].filter((label) => !isStopLabel(label));
  return { ...spec, labels: new Map([...others, ...[...source.labels].filter(isStopLabel)]) };
}

export function isStopLabel([name]: readonly [string, string]): boolean {
  return name === VerbLabel.stopped || name === VerbLabel.stopTimeout;
}

/** Ignores what admission derives from the caller's role and from the running tasks. */
export function isSameSpec(one: ServiceSpec, other: ServiceSpec): boolean {
  const bytes = (spec: ServiceSpec): Uint8Array =>
    encodeServiceSpec({
      ...spec,
      operatorVolumes: [],
      operatorShares: false,
      barredProxies: [],
      volumes: spec.volumes && { ...spec.volumes, firstSlot: 0 },
    });
  return equalBytes(bytes(one), bytes(other));
}

export function isSameUnforced(one: ServiceSpec, other: ServiceSpec): boolean {
  return isSameSpec(unforced(one), unforced(other));
}

function unforced(spec: ServiceSpec): ServiceSpec {
  return { ...spec, task: spec.task && { ...spec.task, forceUpdate: 0, forceUpdateDigits: '' } };
}
