import { defaultHost } from '../../../common/pure/default-host.ts';
import { asId } from '../../../common/pure/ids.ts';
import {
  Facet,
  newService,
  type Service,
  type ServiceJob,
  type ServiceLifecycle,
  type ServicePlacement,
} from '../../../proto/gen/objects.ts';
import {
  PortProtocol,
  PublishMode,
  LinkRole,
  type PortConfig,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import {
  groupsKey,
  hubKey,
  linkKey,
  mountsKey,
  nameKey,
  portsKey,
  referencesOf,
  routesKey,
} from '../buckets.ts';
import { dependenciesOf, dependentsKey } from '../dependency-label.ts';
import { featureLevel, levelNeeded } from '../levels.ts';
import { createdStamps, plainFacet, restoredStamps, type RowStamps } from '../plain-table.ts';
import type { ServiceRow } from '../rows.ts';
import { shareTask } from '../shared-task.ts';
import { versionIn, type Stamp, type TableDescription } from '../table-description.ts';
import {
  hasContainerOptions,
  hasSharesOrHooks,
  hasTmpfsOptions,
  sharesKey,
} from '../container-options.ts';
import { isJobSpec, withRunTimes } from '../job.ts';
import { stackKey } from './stacks.ts';
import { routesOf } from '../../../common/pure/service-routes.ts';

/** A service's row holds its spec as revisions, which snapshots store as records of their own. */
export const services: TableDescription<ServiceRow, Service> = {
  kind: 'service',
  level: featureLevel.base,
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
      level: featureLevel.jobs,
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
      level: featureLevel.moves,
      property: 'rebalance',
      versionProperty: 'statusVersion',
    }),
    plainFacet({
      facet: Facet.placement,
      kind: 'servicePlacement',
      property: 'placement',
      versionProperty: 'placementVersion',
      levelOf: (value: ServicePlacement) =>
        levelNeeded({
          composeBehaviours: value.stickyNodeId !== '',
          statusCodes: value.unplaced.some(({ explanationCode }) => explanationCode !== ''),
        }),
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
      versionProperty: 'lifecycleVersion',
      levelOf: (value: ServiceLifecycle) =>
        levelNeeded({
          trafficRollouts: value.traffic !== undefined,
          statusCodes: value.isHeld || value.imageFault !== '' || value.failedTaskId !== '',
          clientVerdicts:
            value.traffic?.canary?.takesAll === true ||
            [value.traffic?.offset, value.traffic?.tally].some(
              (one) => one && one.unanswered + one.clientErrors > 0,
            ),
        }),
      isDeletable: true,
    }),
    plainFacet({
      facet: Facet.scale,
      kind: 'serviceScale',
      level: featureLevel.autoscaling,
      property: 'scale',
      versionProperty: 'scaleVersion',
      isDeletable: true,
    }),
  ],
  levelOf: ({ spec }) => (spec === undefined ? featureLevel.base : specLevel(spec)),
  references: (row) => referencesOf(row.current.spec),
  keys: (row) => [
    nameKey(row.current.spec.name),
    stackKey(row.current.spec.labels.get(stackNamespaceLabel) ?? ''),
    ...(row.current.spec.task?.container?.shares.length ? [sharesKey] : []),
    ...(publishesPorts(row) ? [portsKey] : []),
    ...(row.current.spec.route === undefined ? [] : [routesKey]),
    ...((row.current.spec.task?.container?.mounts.length ?? 0) > 0 ? [mountsKey] : []),
    ...dependenciesOf(row.current.spec).map(({ name }) => dependentsKey(name)),
    ...groupKeys(row.current.spec),
  ],
  create(message, at) {
    const { spec } = message;
    if (spec === undefined) return { kind: 'invalid', message: 'a service needs a spec' };
    const serviceId = asId<'service'>(message.id);
    const current = { serviceId, version: at.revision, spec, writtenAtMs: at.clusterMs };
    const stamped = { ...message, job: message.job && withRunTimes(message.job, at.clusterMs) };
    return serviceRow(stamped, { current, previous: undefined }, createdStamps(message, at));
  },
  restore(message, record, lookup) {
    const id = asId<'service'>(message.id);
    const current = lookup.specRevision(id, versionIn(record, Facet.spec));
    const previous = lookup.specRevision(id, record.previousSpecVersion);
    if (current === undefined || (previous === undefined && record.previousSpecVersion !== 0))
      return undefined;
    return serviceRow(message, { current, previous }, restoredStamps(message, record));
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
  { current, previous }: Pick<ServiceRow, 'current' | 'previous'>,
  stamps: RowStamps,
): ServiceRow {
  return {
    id: current.serviceId,
    createdAtMs: stamps.createdAtMs,
    updatedAtMs: stamps.updatedAtMs,
    current,
    previous,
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
  return {
    ...service,
    current: { serviceId, version: at.revision, spec: shared, writtenAtMs: at.clusterMs },
    previous: service.current,
    updatedAtMs: at.clusterMs,
  };
}

/** The level that the ports of an endpoint or of a task's status need. */
export function portsLevel({ ports }: { readonly ports: readonly PortConfig[] }): number {
  return levelNeeded({
    composeBehaviours: hasPortAddresses(ports),
    privatePorts: ports.some(({ admitsContainers }) => admitsContainers),
  });
}

function hasPortAddresses(ports: readonly PortConfig[]): boolean {
  return ports.some(({ addresses }) => addresses.length > 0);
}

/** The level that a spec needs. An older manager would refuse or ignore these parts of it. */
function specLevel(spec: ServiceSpec): number {
  const hasNewPort = spec.endpoint?.ports.some(
    ({ publishMode, protocol }) =>
      publishMode === PublishMode.ingress && protocol !== PortProtocol.tcp,
  );
  return levelNeeded({
    autoscaling: spec.scaling !== undefined,
    checkpoints: spec.task?.isIsolated === true,
    composeBehaviours:
      spec.behaviours.size > 0 ||
      spec.fixedVips.size > 0 ||
      hasPortAddresses(spec.endpoint?.ports ?? []) ||
      hasTmpfsOptions(spec.task),
    containerOptions: hasContainerOptions(spec.task),
    defaultRoute: spec.route?.hosts.includes(defaultHost) === true,
    fileTrees: (spec.task?.container?.trees.length ?? 0) > 0,
    jobs: isJobSpec(spec),
    legacyNetworks: spec.hasLegacyNetworks,
    namedRoutes: spec.moreRoutes.length > 0 || Boolean(spec.route?.name),
    networks: hasNewPort === true,
    oneOffs: spec.oneOff !== undefined,
    placementGroups: spec.group !== undefined,
    privatePorts: spec.endpoint?.ports.some(({ admitsContainers }) => admitsContainers) === true,
    pushedImages: spec.task?.container?.pushedImage === true,
    referenceBuckets: referencesOf(spec).length > 0,
    routeGuards: spec.route?.guards !== undefined,
    routeRules: routesOf(spec).some(({ rules }) => rules !== undefined),
    routes: spec.route !== undefined,
    routeTimeouts: Boolean(spec.route?.timeoutMs),
    sharedContainers: spec.operatorShares || hasSharesOrHooks(spec.task),
    singleWriters: spec.volumes?.isDeclared === true,
    stackTokens: spec.barredProxies.length > 0,
    standbys: (spec.volumes?.standbys.size ?? 0) > 0,
    trafficRollouts: spec.rollout !== undefined,
    volumes: spec.volumes !== undefined || spec.operatorVolumes.length > 0,
    wideIntegers: hasWideInteger(spec),
  });
}

/** True when a number of the spec exceeds 2^53 - 1: managers of level 1 would ignore its digits. */
function hasWideInteger({ task }: ServiceSpec): boolean {
  const ulimits = task?.container?.ulimits ?? [];
  return [
    task?.forceUpdateDigits ?? '',
    task?.restart?.maxAttemptsDigits ?? '',
    ...ulimits.flatMap(({ softDigits, hardDigits }) => [softDigits, hardDigits]),
  ].some((digits) => digits !== '');
}

/** True when the service has published ports, or its spec asks for some. */
function publishesPorts({ endpoint, current }: ServiceRow): boolean {
  return (endpoint?.ports.length ?? 0) + (current.spec.endpoint?.ports.length ?? 0) > 0;
}
