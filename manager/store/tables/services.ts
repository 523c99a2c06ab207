import { asId } from '../../../common/pure/ids.ts';
import {
  Facet,
  newService,
  type Service,
  type ServiceJob,
  type ServiceLifecycle,
} from '../../../proto/gen/objects.ts';
import { LinkRole, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import {
  groupsKey,
  hubKey,
  linkKey,
  mountSourceKey,
  mountsKey,
  nameKey,
  portsKey,
  referencesOf,
  routesKey,
} from '../buckets.ts';
import { dependenciesOf, dependentsKey } from '../dependency-label.ts';
import { earlierAfter } from '../earlier-spec.ts';
import { hasFeature, levelNeeded } from '../levels.ts';
import { createdStamps, plainFacet, restoredStamps, type RowStamps } from '../plain-table.ts';
import type { ServiceRow } from '../rows.ts';
import { shareTask } from '../shared-task.ts';
import { versionIn, type Stamp, type TableDescription } from '../table-description.ts';
import { withRunTimes } from '../job.ts';
import { portsLevel, specLevel } from './spec-level.ts';
import { stackKey } from './stacks.ts';

/** Index key of the services that share something of another service or of a container. It is not a bucket. */
export const sharesKey = 'shares';

/** A service's row holds its spec as revisions, which snapshots store as records of their own. */
export const services: TableDescription<ServiceRow, Service> = {
  kind: 'service',
  isInRowObject: true,
  facets: [
    {
      facet: Facet.spec,
      kind: 'serviceSpec',
      version: (row) => row.current.version,
      put: putServiceSpec,
      levelOf: specLevel,
    },
    {
      facet: Facet.desired,
      kind: 'serviceJob',
      version: (row) => row.desiredVersion,
      put: (row, job: ServiceJob, at) => ({
        ...row,
        job: withRunTimes(job, at.clusterMs),
        desiredVersion: at.revision,
      }),
    },
    plainFacet({
      facet: Facet.status,
      kind: 'serviceRebalance',
      property: 'rebalance',
      versionProperty: 'statusVersion',
    }),
    plainFacet({
      facet: Facet.placement,
      kind: 'servicePlacement',
      property: 'placement',
      versionProperty: 'placementVersion',
    }),
    plainFacet({
      facet: Facet.network,
      kind: 'serviceEndpoint',
      property: 'endpoint',
      levelOf: portsLevel,
      versionProperty: 'networkVersion',
      isDeletable: true,
    }),
    plainFacet({
      facet: Facet.lifecycle,
      kind: 'serviceLifecycle',
      property: 'lifecycle',
      levelOf: ({ traffic }: ServiceLifecycle) =>
        levelNeeded({
          plannedRestarts: [traffic?.offset, traffic?.tally].some((one) => one?.longestWaitMs),
        }),
      versionProperty: 'lifecycleVersion',
      isDeletable: true,
    }),
    plainFacet({
      facet: Facet.scale,
      kind: 'serviceScale',
      property: 'scale',
      versionProperty: 'scaleVersion',
      isDeletable: true,
    }),
  ],
  levelOf: ({ spec }) => (spec === undefined ? 0 : specLevel(spec)),
  references: (row) => referencesOf(row.current.spec),
  keys: (row) => [
    nameKey(row.current.spec.name),
    stackKey(row.current.spec.labels.get(stackNamespaceLabel) ?? ''),
    ...(row.current.spec.task?.container?.shares.some(({ mode }) => mode === '')
      ? [sharesKey]
      : []),
    ...(publishesPorts(row) ? [portsKey] : []),
    ...(row.current.spec.route === undefined ? [] : [routesKey]),
    ...mountKeys(row.current.spec),
    ...dependenciesOf(row.current.spec).map(({ name }) => dependentsKey(name)),
    ...groupKeys(row.current.spec),
  ],
  create(message, at) {
    const { spec } = message;
    if (spec === undefined) return { kind: 'invalid', message: 'a service needs a spec' };
    const serviceId = asId<'service'>(message.id);
    const current = { serviceId, version: at.revision, spec, writtenAtMs: at.clusterMs };
    const stamped = { ...message, job: message.job && withRunTimes(message.job, at.clusterMs) };
    return serviceRow(stamped, { current }, createdStamps(message, at));
  },
  restore(message, record, lookup) {
    const id = asId<'service'>(message.id);
    const current = lookup.specRevision(id, versionIn(record, Facet.spec));
    const previous = lookup.specRevision(id, record.previousSpecVersion);
    if (current === undefined || (previous === undefined && record.previousSpecVersion !== 0))
      return undefined;
    const earlier = lookup.specRevision(id, record.earlierSpecVersion);
    return serviceRow(message, { current, previous, earlier }, restoredStamps(message, record));
  },
  toMessage: ({
    id,
    createdAtMs,
    endpoint: network,
    lifecycle,
    placement,
    job,
    rebalance,
    scale,
    unknown,
  }) =>
    newService({
      id,
      createdAtMs,
      network,
      lifecycle,
      placement,
      job,
      rebalance,
      scale,
      ...(unknown && { unknown }),
    }),
};

function mountKeys({ task }: ServiceSpec): readonly string[] {
  const mounts = task?.container?.mounts ?? [];
  if (mounts.length === 0) return [];
  return [mountsKey, ...new Set(mounts.map(({ source }) => mountSourceKey(source)))];
}

/** A one-off follows its service's group, and has no say in where that runs. */
function groupKeys({ group, oneOff }: ServiceSpec): readonly string[] {
  if (group === undefined || oneOff !== undefined) return [];
  const hubs = group.links.filter(({ role }) => role === LinkRole.linkHub);
  return [
    groupsKey,
    ...group.links.map(({ key }) => linkKey(key)),
    ...hubs.map(({ key }) => hubKey(key)),
  ];
}

function serviceRow(
  message: Service,
  { current, previous, earlier }: Pick<ServiceRow, 'current'> & Partial<ServiceRow>,
  stamps: RowStamps,
): ServiceRow {
  return {
    id: current.serviceId,
    createdAtMs: stamps.createdAtMs,
    updatedAtMs: stamps.updatedAtMs,
    current,
    previous,
    earlier,
    endpoint: message.network,
    lifecycle: message.lifecycle,
    placement: message.placement,
    job: message.job,
    rebalance: message.rebalance,
    scale: message.scale,
    scaleVersion: stamps.version(Facet.scale, message.scale),
    statusVersion: stamps.version(Facet.status, message.rebalance),
    desiredVersion: stamps.version(Facet.desired, message.job),
    networkVersion: stamps.version(Facet.network, message.network),
    lifecycleVersion: stamps.version(Facet.lifecycle, message.lifecycle),
    placementVersion: stamps.version(Facet.placement, message.placement),
    rowVersion: stamps.rowVersion,
    unknown: message.unknown,
  };
}

/** Writes a new spec revision; the current one becomes the previous one. */
function putServiceSpec(service: ServiceRow, spec: ServiceSpec, at: Stamp): ServiceRow | string {
  // A spec revision's version is the revision of its change set, so one set cannot write two.
  if (service.current.version === at.revision) return 'a set writes the spec of a service once';
  // The id of the row, so that all revisions and tasks of a service share one string.
  const serviceId = service.id;
  const kept = [service.current, ...(service.previous === undefined ? [] : [service.previous])];
  const shared = shareTask(
    spec,
    kept.map((revision) => revision.spec),
  );
  const current = { serviceId, version: at.revision, spec: shared, writtenAtMs: at.clusterMs };
  return {
    ...service,
    current,
    previous: service.current,
    earlier: hasFeature(at, 'keptPrevious') ? earlierAfter(service, current) : undefined,
    updatedAtMs: at.clusterMs,
  };
}

/** True when the service has published ports, or its spec asks for some. */
function publishesPorts({ endpoint, current }: ServiceRow): boolean {
  return (endpoint?.ports.length ?? 0) + (current.spec.endpoint?.ports.length ?? 0) > 0;
}
