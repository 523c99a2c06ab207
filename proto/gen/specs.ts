// Generated from proto/specs.proto by `npm run generate`: change that, not this.
import { type Draft, noBytes, noEntries, noItems, Reader, Writer } from './wire.ts';

export const NodeRole = {
  worker: 0,
  manager: 1,
} as const;
export type NodeRole = (typeof NodeRole)[keyof typeof NodeRole];

/** Key of `nodeRole` in `NodeRole`; the number itself when this version does not know it. */
export function nodeRoleName(nodeRole: number): string {
  switch (nodeRole) {
    case 0:
      return 'worker';
    case 1:
      return 'manager';
    default:
      return String(nodeRole);
  }
}

export const NodeAvailability = {
  active: 0,
  pause: 1,
  drain: 2,
} as const;
export type NodeAvailability = (typeof NodeAvailability)[keyof typeof NodeAvailability];

/** Key of `nodeAvailability` in `NodeAvailability`; the number itself when this version does not know it. */
export function nodeAvailabilityName(nodeAvailability: number): string {
  switch (nodeAvailability) {
    case 0:
      return 'active';
    case 1:
      return 'pause';
    case 2:
      return 'drain';
    default:
      return String(nodeAvailability);
  }
}

export const LinkRole = {
  linkMember: 0,
  /** The others depend on this service, as on a proxy. */
  linkHub: 1,
  /** The link counts only while it has a hub, which may be in another stack. */
  linkGuest: 2,
  /** The containers share a namespace or mounts, and cannot start apart. */
  linkRequired: 3,
} as const;
export type LinkRole = (typeof LinkRole)[keyof typeof LinkRole];

/** Key of `linkRole` in `LinkRole`; the number itself when this version does not know it. */
export function linkRoleName(linkRole: number): string {
  switch (linkRole) {
    case 0:
      return 'linkMember';
    case 1:
      return 'linkHub';
    case 2:
      return 'linkGuest';
    case 3:
      return 'linkRequired';
    default:
      return String(linkRole);
  }
}

/** How the tasks of a service relate to its local volumes; the values of the label `shoal.volumes`. */
export const VolumePolicy = {
  /** Each node has its own volume of that name. */
  volumesPerNode: 0,
  /** Tasks run at the volume's home, and a slot's next task starts only when the last one has ended. */
  volumesExclusive: 1,
  /** Tasks run at the volume's home and may overlap. */
  volumesShared: 2,
} as const;
export type VolumePolicy = (typeof VolumePolicy)[keyof typeof VolumePolicy];

/** Key of `volumePolicy` in `VolumePolicy`; the number itself when this version does not know it. */
export function volumePolicyName(volumePolicy: number): string {
  switch (volumePolicy) {
    case 0:
      return 'volumesPerNode';
    case 1:
      return 'volumesExclusive';
    case 2:
      return 'volumesShared';
    default:
      return String(volumePolicy);
  }
}

/** What a route with a password or a login does with plain HTTP if its labels do not name `tls`. */
export const UnnamedTls = {
  tlsNamed: 0,
  /** It redirects if another route has TLS for the host, and otherwise serves the request. Only endpoint sets have this value. */
  tlsPreferred: 1,
  /** It redirects likewise, and otherwise answers 503. Needs the feature `passwordTls`. */
  tlsRequired: 2,
} as const;
export type UnnamedTls = (typeof UnnamedTls)[keyof typeof UnnamedTls];

/** Key of `unnamedTls` in `UnnamedTls`; the number itself when this version does not know it. */
export function unnamedTlsName(unnamedTls: number): string {
  switch (unnamedTls) {
    case 0:
      return 'tlsNamed';
    case 1:
      return 'tlsPreferred';
    case 2:
      return 'tlsRequired';
    default:
      return String(unnamedTls);
  }
}

/** The source of a route's certificate. */
export const RouteTls = {
  off: 0,
  auto: 1,
  internal: 2,
  secret: 3,
} as const;
export type RouteTls = (typeof RouteTls)[keyof typeof RouteTls];

/** Key of `routeTls` in `RouteTls`; the number itself when this version does not know it. */
export function routeTlsName(routeTls: number): string {
  switch (routeTls) {
    case 0:
      return 'off';
    case 1:
      return 'auto';
    case 2:
      return 'internal';
    case 3:
      return 'secret';
    default:
      return String(routeTls);
  }
}

export const UpdateFailureAction = {
  updatePause: 0,
  updateContinue: 1,
  updateRollback: 2,
} as const;
export type UpdateFailureAction = (typeof UpdateFailureAction)[keyof typeof UpdateFailureAction];

/** Key of `updateFailureAction` in `UpdateFailureAction`; the number itself when this version does not know it. */
export function updateFailureActionName(updateFailureAction: number): string {
  switch (updateFailureAction) {
    case 0:
      return 'updatePause';
    case 1:
      return 'updateContinue';
    case 2:
      return 'updateRollback';
    default:
      return String(updateFailureAction);
  }
}

export const UpdateOrder = {
  stopFirst: 0,
  startFirst: 1,
} as const;
export type UpdateOrder = (typeof UpdateOrder)[keyof typeof UpdateOrder];

/** Key of `updateOrder` in `UpdateOrder`; the number itself when this version does not know it. */
export function updateOrderName(updateOrder: number): string {
  switch (updateOrder) {
    case 0:
      return 'stopFirst';
    case 1:
      return 'startFirst';
    default:
      return String(updateOrder);
  }
}

export const EndpointMode = {
  vip: 0,
  dnsrr: 1,
} as const;
export type EndpointMode = (typeof EndpointMode)[keyof typeof EndpointMode];

/** Key of `endpointMode` in `EndpointMode`; the number itself when this version does not know it. */
export function endpointModeName(endpointMode: number): string {
  switch (endpointMode) {
    case 0:
      return 'vip';
    case 1:
      return 'dnsrr';
    default:
      return String(endpointMode);
  }
}

export const PortProtocol = {
  tcp: 0,
  udp: 1,
  sctp: 2,
} as const;
export type PortProtocol = (typeof PortProtocol)[keyof typeof PortProtocol];

/** Key of `portProtocol` in `PortProtocol`; the number itself when this version does not know it. */
export function portProtocolName(portProtocol: number): string {
  switch (portProtocol) {
    case 0:
      return 'tcp';
    case 1:
      return 'udp';
    case 2:
      return 'sctp';
    default:
      return String(portProtocol);
  }
}

export const PublishMode = {
  ingress: 0,
  host: 1,
} as const;
export type PublishMode = (typeof PublishMode)[keyof typeof PublishMode];

/** Key of `publishMode` in `PublishMode`; the number itself when this version does not know it. */
export function publishModeName(publishMode: number): string {
  switch (publishMode) {
    case 0:
      return 'ingress';
    case 1:
      return 'host';
    default:
      return String(publishMode);
  }
}

export const RestartCondition = {
  restartAny: 0,
  restartNone: 1,
  restartOnFailure: 2,
} as const;
export type RestartCondition = (typeof RestartCondition)[keyof typeof RestartCondition];

/** Key of `restartCondition` in `RestartCondition`; the number itself when this version does not know it. */
export function restartConditionName(restartCondition: number): string {
  switch (restartCondition) {
    case 0:
      return 'restartAny';
    case 1:
      return 'restartNone';
    case 2:
      return 'restartOnFailure';
    default:
      return String(restartCondition);
  }
}

export const MountType = {
  bind: 0,
  volume: 1,
  tmpfs: 2,
} as const;
export type MountType = (typeof MountType)[keyof typeof MountType];

/** Key of `mountType` in `MountType`; the number itself when this version does not know it. */
export function mountTypeName(mountType: number): string {
  switch (mountType) {
    case 0:
      return 'bind';
    case 1:
      return 'volume';
    case 2:
      return 'tmpfs';
    default:
      return String(mountType);
  }
}

/** The cluster-wide settings of `docker swarm init` and `docker swarm update`. */
export interface ClusterSpec {
  readonly name: string;
  readonly labels: ReadonlyMap<string, string>;
  /** Tasks kept for each slot, live ones included; negative keeps all. */
  readonly taskHistoryRetentionLimit: number;
  readonly snapshotInterval: number;
  readonly keepOldSnapshots: number;
  readonly logEntriesForSlowFollowers: number;
  readonly electionTick: number;
  readonly heartbeatTick: number;
  /** Period of the nodes' heartbeats, in nanoseconds. */
  readonly heartbeatPeriodNs: number;
  /** Lifetime of node certificates, in nanoseconds. */
  readonly nodeCertExpiryNs: number;
  readonly autoLockManagers: boolean;
  readonly taskLogDriver: LogDriver | undefined;
  /** A new value starts a root rotation. */
  readonly forceRotate: number;
  /** Replaces `node_cert_expiry_ns` where that would exceed 2^53 (104 days). */
  readonly longNodeCertExpiryMs: number;
  /** The exact `force_rotate` in decimal, where it exceeds 2^53 - 1. That field then holds the bound. */
  readonly forceRotateDigits: string;
  /** Absent until `shoal route config` changes a setting. Docker's swarm update leaves it as it is. */
  readonly routes: RouteSettings | undefined;
  /** Docker's swarm update leaves them as they are. */
  readonly floatingAddresses: readonly FloatingAddress[];
  /** What people call the cluster, or empty; Docker's `name` is always "default". Docker's swarm update leaves it as it is. */
  readonly clusterName: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ClusterSpec of `fields`, with defaults for the rest. */
export function newClusterSpec(fields: Partial<ClusterSpec> = {}): ClusterSpec {
  const value: ClusterSpec = {
    name: fields.name ?? '',
    labels: fields.labels ?? noEntries,
    taskHistoryRetentionLimit: fields.taskHistoryRetentionLimit ?? 0,
    snapshotInterval: fields.snapshotInterval ?? 0,
    keepOldSnapshots: fields.keepOldSnapshots ?? 0,
    logEntriesForSlowFollowers: fields.logEntriesForSlowFollowers ?? 0,
    electionTick: fields.electionTick ?? 0,
    heartbeatTick: fields.heartbeatTick ?? 0,
    heartbeatPeriodNs: fields.heartbeatPeriodNs ?? 0,
    nodeCertExpiryNs: fields.nodeCertExpiryNs ?? 0,
    autoLockManagers: fields.autoLockManagers ?? false,
    taskLogDriver: fields.taskLogDriver,
    forceRotate: fields.forceRotate ?? 0,
    longNodeCertExpiryMs: fields.longNodeCertExpiryMs ?? 0,
    forceRotateDigits: fields.forceRotateDigits ?? '',
    routes: fields.routes,
    floatingAddresses: fields.floatingAddresses ?? noItems,
    clusterName: fields.clusterName ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeClusterSpec(value: ClusterSpec): Uint8Array {
  const writer = new Writer();
  writeClusterSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeClusterSpec(bytes: Uint8Array): ClusterSpec {
  return readClusterSpec(new Reader(bytes, 'ClusterSpec'));
}

export function writeClusterSpec(writer: Writer, value: ClusterSpec): void {
  if (value.name !== '') writer.string(10, value.name);
  writer.stringMap(18, value.labels);
  if (value.taskHistoryRetentionLimit !== 0) writer.int64(24, value.taskHistoryRetentionLimit, 'ClusterSpec.taskHistoryRetentionLimit');
  if (value.snapshotInterval !== 0) writer.uint64(32, value.snapshotInterval, 'ClusterSpec.snapshotInterval');
  if (value.keepOldSnapshots !== 0) writer.uint64(40, value.keepOldSnapshots, 'ClusterSpec.keepOldSnapshots');
  if (value.logEntriesForSlowFollowers !== 0) writer.uint64(48, value.logEntriesForSlowFollowers, 'ClusterSpec.logEntriesForSlowFollowers');
  if (value.electionTick !== 0) writer.uint32(56, value.electionTick, 'ClusterSpec.electionTick');
  if (value.heartbeatTick !== 0) writer.uint32(64, value.heartbeatTick, 'ClusterSpec.heartbeatTick');
  if (value.heartbeatPeriodNs !== 0) writer.int64(72, value.heartbeatPeriodNs, 'ClusterSpec.heartbeatPeriodNs');
  if (value.nodeCertExpiryNs !== 0) writer.int64(80, value.nodeCertExpiryNs, 'ClusterSpec.nodeCertExpiryNs');
  if (value.autoLockManagers) writer.bool(88, value.autoLockManagers);
  if (value.taskLogDriver !== undefined) {
    const mark = writer.begin(98);
    writeLogDriver(writer, value.taskLogDriver);
    writer.finish(mark);
  }
  if (value.forceRotate !== 0) writer.uint64(104, value.forceRotate, 'ClusterSpec.forceRotate');
  if (value.longNodeCertExpiryMs !== 0) writer.uint64(112, value.longNodeCertExpiryMs, 'ClusterSpec.longNodeCertExpiryMs');
  if (value.forceRotateDigits !== '') writer.string(122, value.forceRotateDigits);
  if (value.routes !== undefined) {
    const mark = writer.begin(130);
    writeRouteSettings(writer, value.routes);
    writer.finish(mark);
  }
  for (const item of value.floatingAddresses) {
    const mark = writer.begin(762);
    writeFloatingAddress(writer, item);
    writer.finish(mark);
  }
  if (value.clusterName !== '') writer.string(770, value.clusterName);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const clusterSpecFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 95, 96];

export function readClusterSpec(reader: Reader): ClusterSpec {
  const value: Draft<ClusterSpec> = {
    name: '',
    labels: noEntries,
    taskHistoryRetentionLimit: 0,
    snapshotInterval: 0,
    keepOldSnapshots: 0,
    logEntriesForSlowFollowers: 0,
    electionTick: 0,
    heartbeatTick: 0,
    heartbeatPeriodNs: 0,
    nodeCertExpiryNs: 0,
    autoLockManagers: false,
    taskLogDriver: undefined,
    forceRotate: 0,
    longNodeCertExpiryMs: 0,
    forceRotateDigits: '',
    routes: undefined,
    floatingAddresses: noItems,
    clusterName: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 24:
        value.taskHistoryRetentionLimit = reader.int64('taskHistoryRetentionLimit');
        break;
      case 32:
        value.snapshotInterval = reader.uint64('snapshotInterval');
        break;
      case 40:
        value.keepOldSnapshots = reader.uint64('keepOldSnapshots');
        break;
      case 48:
        value.logEntriesForSlowFollowers = reader.uint64('logEntriesForSlowFollowers');
        break;
      case 56:
        value.electionTick = reader.uint32('electionTick');
        break;
      case 64:
        value.heartbeatTick = reader.uint32('heartbeatTick');
        break;
      case 72:
        value.heartbeatPeriodNs = reader.int64('heartbeatPeriodNs');
        break;
      case 80:
        value.nodeCertExpiryNs = reader.int64('nodeCertExpiryNs');
        break;
      case 88:
        value.autoLockManagers = reader.bool('autoLockManagers');
        break;
      case 98: {
        const outerEnd = reader.enter('taskLogDriver');
        value.taskLogDriver = readLogDriver(reader);
        reader.leave(outerEnd);
        break;
      }
      case 104:
        value.forceRotate = reader.uint64('forceRotate');
        break;
      case 112:
        value.longNodeCertExpiryMs = reader.uint64('longNodeCertExpiryMs');
        break;
      case 122:
        value.forceRotateDigits = reader.string('forceRotateDigits');
        break;
      case 130: {
        const outerEnd = reader.enter('routes');
        value.routes = readRouteSettings(reader);
        reader.leave(outerEnd);
        break;
      }
      case 762: {
        const outerEnd = reader.enter('floatingAddresses');
        value.floatingAddresses = reader.added('floatingAddresses', value.floatingAddresses, readFloatingAddress(reader));
        reader.leave(outerEnd);
        break;
      }
      case 770:
        value.clusterName = reader.string('clusterName');
        break;
      default:
        unknown = reader.skip(tag, clusterSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** An IPv4 address that one node at a time holds, elected by VRRP. */
export interface FloatingAddress {
  readonly address: string;
  readonly routerId: number;
  /** A provider routes the address, so each new holder runs its `--address-program`. */
  readonly provider: boolean;
  /** After a restore, the nodes of the backup. No other node may hold the address until it is added again. */
  readonly onlyNodeIds: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FloatingAddress of `fields`, with defaults for the rest. */
export function newFloatingAddress(fields: Partial<FloatingAddress> = {}): FloatingAddress {
  const value: FloatingAddress = {
    address: fields.address ?? '',
    routerId: fields.routerId ?? 0,
    provider: fields.provider ?? false,
    onlyNodeIds: fields.onlyNodeIds ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFloatingAddress(value: FloatingAddress): Uint8Array {
  const writer = new Writer();
  writeFloatingAddress(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFloatingAddress(bytes: Uint8Array): FloatingAddress {
  return readFloatingAddress(new Reader(bytes, 'FloatingAddress'));
}

export function writeFloatingAddress(writer: Writer, value: FloatingAddress): void {
  if (value.address !== '') writer.string(10, value.address);
  if (value.routerId !== 0) writer.uint32(16, value.routerId, 'FloatingAddress.routerId');
  if (value.provider) writer.bool(24, value.provider);
  for (const item of value.onlyNodeIds) writer.string(34, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const floatingAddressFields: readonly number[] = [1, 2, 3, 4];

export function readFloatingAddress(reader: Reader): FloatingAddress {
  const value: Draft<FloatingAddress> = {
    address: '',
    routerId: 0,
    provider: false,
    onlyNodeIds: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.address = reader.string('address');
        break;
      case 16:
        value.routerId = reader.uint32('routerId');
        break;
      case 24:
        value.provider = reader.bool('provider');
        break;
      case 34:
        value.onlyNodeIds = reader.added('onlyNodeIds', value.onlyNodeIds, reader.string('onlyNodeIds'));
        break;
      default:
        unknown = reader.skip(tag, floatingAddressFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The cluster's settings for HTTP routes. The zero value of every field means its default. */
export interface RouteSettings {
  /** 0 means 80. */
  readonly httpPort: number;
  /** 0 means 443. */
  readonly httpsPort: number;
  /** IP addresses or CIDR ranges of the clients whose `Forwarded` and `X-Forwarded-*` headers are believed. */
  readonly trustedProxies: readonly string[];
  readonly accessLog: boolean;
  readonly acme: AcmeSettings | undefined;
  /** The names of the services whose tasks count as trusted proxies, each on its own node. */
  readonly trustedServices: readonly string[];
  /** IP addresses or CIDR ranges of the load balancers whose connections must begin with a PROXY protocol header. */
  readonly proxyProtocolFrom: readonly string[];
  /** The connections, and the requests in flight, that one client may have on a node. 0 means the default. */
  readonly clientConnections: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RouteSettings of `fields`, with defaults for the rest. */
export function newRouteSettings(fields: Partial<RouteSettings> = {}): RouteSettings {
  const value: RouteSettings = {
    httpPort: fields.httpPort ?? 0,
    httpsPort: fields.httpsPort ?? 0,
    trustedProxies: fields.trustedProxies ?? noItems,
    accessLog: fields.accessLog ?? false,
    acme: fields.acme,
    trustedServices: fields.trustedServices ?? noItems,
    proxyProtocolFrom: fields.proxyProtocolFrom ?? noItems,
    clientConnections: fields.clientConnections ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRouteSettings(value: RouteSettings): Uint8Array {
  const writer = new Writer();
  writeRouteSettings(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRouteSettings(bytes: Uint8Array): RouteSettings {
  return readRouteSettings(new Reader(bytes, 'RouteSettings'));
}

export function writeRouteSettings(writer: Writer, value: RouteSettings): void {
  if (value.httpPort !== 0) writer.uint32(8, value.httpPort, 'RouteSettings.httpPort');
  if (value.httpsPort !== 0) writer.uint32(16, value.httpsPort, 'RouteSettings.httpsPort');
  for (const item of value.trustedProxies) writer.string(26, item);
  if (value.accessLog) writer.bool(32, value.accessLog);
  if (value.acme !== undefined) {
    const mark = writer.begin(42);
    writeAcmeSettings(writer, value.acme);
    writer.finish(mark);
  }
  for (const item of value.trustedServices) writer.string(50, item);
  for (const item of value.proxyProtocolFrom) writer.string(682, item);
  if (value.clientConnections !== 0) writer.uint32(688, value.clientConnections, 'RouteSettings.clientConnections');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const routeSettingsFields: readonly number[] = [1, 2, 3, 4, 5, 6, 85, 86];

export function readRouteSettings(reader: Reader): RouteSettings {
  const value: Draft<RouteSettings> = {
    httpPort: 0,
    httpsPort: 0,
    trustedProxies: noItems,
    accessLog: false,
    acme: undefined,
    trustedServices: noItems,
    proxyProtocolFrom: noItems,
    clientConnections: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.httpPort = reader.uint32('httpPort');
        break;
      case 16:
        value.httpsPort = reader.uint32('httpsPort');
        break;
      case 26:
        value.trustedProxies = reader.added('trustedProxies', value.trustedProxies, reader.string('trustedProxies'));
        break;
      case 32:
        value.accessLog = reader.bool('accessLog');
        break;
      case 42: {
        const outerEnd = reader.enter('acme');
        value.acme = readAcmeSettings(reader);
        reader.leave(outerEnd);
        break;
      }
      case 50:
        value.trustedServices = reader.added('trustedServices', value.trustedServices, reader.string('trustedServices'));
        break;
      case 682:
        value.proxyProtocolFrom = reader.added('proxyProtocolFrom', value.proxyProtocolFrom, reader.string('proxyProtocolFrom'));
        break;
      case 688:
        value.clientConnections = reader.uint32('clientConnections');
        break;
      default:
        unknown = reader.skip(tag, routeSettingsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The routes of a stack answer 503. */
export interface Maintenance {
  /** IP addresses or CIDR ranges of the clients that are still served. */
  readonly allow: readonly string[];
  /** The text for the page; empty for the default. */
  readonly message: string;
  readonly retryAfterSeconds: number;
  /** The stack is a closed copy, whose routes with a password, a login or an allow list still serve. A node of 0.7.0 closes those too. Never stored. */
  readonly isClosedCopy: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Maintenance of `fields`, with defaults for the rest. */
export function newMaintenance(fields: Partial<Maintenance> = {}): Maintenance {
  const value: Maintenance = {
    allow: fields.allow ?? noItems,
    message: fields.message ?? '',
    retryAfterSeconds: fields.retryAfterSeconds ?? 0,
    isClosedCopy: fields.isClosedCopy ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMaintenance(value: Maintenance): Uint8Array {
  const writer = new Writer();
  writeMaintenance(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMaintenance(bytes: Uint8Array): Maintenance {
  return readMaintenance(new Reader(bytes, 'Maintenance'));
}

export function writeMaintenance(writer: Writer, value: Maintenance): void {
  for (const item of value.allow) writer.string(10, item);
  if (value.message !== '') writer.string(18, value.message);
  if (value.retryAfterSeconds !== 0) writer.uint32(24, value.retryAfterSeconds, 'Maintenance.retryAfterSeconds');
  if (value.isClosedCopy) writer.bool(32, value.isClosedCopy);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const maintenanceFields: readonly number[] = [1, 2, 3, 4];

export function readMaintenance(reader: Reader): Maintenance {
  const value: Draft<Maintenance> = {
    allow: noItems,
    message: '',
    retryAfterSeconds: 0,
    isClosedCopy: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.allow = reader.added('allow', value.allow, reader.string('allow'));
        break;
      case 18:
        value.message = reader.string('message');
        break;
      case 24:
        value.retryAfterSeconds = reader.uint32('retryAfterSeconds');
        break;
      case 32:
        value.isClosedCopy = reader.bool('isClosedCopy');
        break;
      default:
        unknown = reader.skip(tag, maintenanceFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The CA that issues the certificates of routes with `shoal.http.tls=auto`. */
export interface AcmeSettings {
  /** The URL of the ACME directory. Empty means Let's Encrypt if `accepts_terms` is true, and no CA otherwise. */
  readonly directory: string;
  readonly acceptsTerms: boolean;
  /** An e-mail address. */
  readonly contact: string;
  /** The roots that the directory's own certificate must lead to. Empty means the public roots. */
  readonly trustedCaPem: string;
  /** Increases with every change and every requested retry, which ends the backoff of failed orders. */
  readonly generation: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AcmeSettings of `fields`, with defaults for the rest. */
export function newAcmeSettings(fields: Partial<AcmeSettings> = {}): AcmeSettings {
  const value: AcmeSettings = {
    directory: fields.directory ?? '',
    acceptsTerms: fields.acceptsTerms ?? false,
    contact: fields.contact ?? '',
    trustedCaPem: fields.trustedCaPem ?? '',
    generation: fields.generation ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAcmeSettings(value: AcmeSettings): Uint8Array {
  const writer = new Writer();
  writeAcmeSettings(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAcmeSettings(bytes: Uint8Array): AcmeSettings {
  return readAcmeSettings(new Reader(bytes, 'AcmeSettings'));
}

export function writeAcmeSettings(writer: Writer, value: AcmeSettings): void {
  if (value.directory !== '') writer.string(10, value.directory);
  if (value.acceptsTerms) writer.bool(16, value.acceptsTerms);
  if (value.contact !== '') writer.string(26, value.contact);
  if (value.trustedCaPem !== '') writer.string(34, value.trustedCaPem);
  if (value.generation !== 0) writer.uint32(40, value.generation, 'AcmeSettings.generation');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const acmeSettingsFields: readonly number[] = [1, 2, 3, 4, 5];

export function readAcmeSettings(reader: Reader): AcmeSettings {
  const value: Draft<AcmeSettings> = {
    directory: '',
    acceptsTerms: false,
    contact: '',
    trustedCaPem: '',
    generation: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.directory = reader.string('directory');
        break;
      case 16:
        value.acceptsTerms = reader.bool('acceptsTerms');
        break;
      case 26:
        value.contact = reader.string('contact');
        break;
      case 34:
        value.trustedCaPem = reader.string('trustedCaPem');
        break;
      case 40:
        value.generation = reader.uint32('generation');
        break;
      default:
        unknown = reader.skip(tag, acmeSettingsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NodeSpec {
  readonly name: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly role: NodeRole;
  readonly availability: NodeAvailability;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeSpec of `fields`, with defaults for the rest. */
export function newNodeSpec(fields: Partial<NodeSpec> = {}): NodeSpec {
  const value: NodeSpec = {
    name: fields.name ?? '',
    labels: fields.labels ?? noEntries,
    role: fields.role ?? NodeRole.worker,
    availability: fields.availability ?? NodeAvailability.active,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeSpec(value: NodeSpec): Uint8Array {
  const writer = new Writer();
  writeNodeSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeSpec(bytes: Uint8Array): NodeSpec {
  return readNodeSpec(new Reader(bytes, 'NodeSpec'));
}

export function writeNodeSpec(writer: Writer, value: NodeSpec): void {
  if (value.name !== '') writer.string(10, value.name);
  writer.stringMap(18, value.labels);
  if (value.role !== NodeRole.worker) writer.int32(24, value.role, 'NodeSpec.role');
  if (value.availability !== NodeAvailability.active) writer.int32(32, value.availability, 'NodeSpec.availability');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeSpecFields: readonly number[] = [1, 2, 3, 4];

export function readNodeSpec(reader: Reader): NodeSpec {
  const value: Draft<NodeSpec> = {
    name: '',
    labels: noEntries,
    role: NodeRole.worker,
    availability: NodeAvailability.active,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 24:
        value.role = reader.int32('role') as NodeRole;
        break;
      case 32:
        value.availability = reader.int32('availability') as NodeAvailability;
        break;
      default:
        unknown = reader.skip(tag, nodeSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NetworkSpec {
  readonly name: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly driver: string;
  readonly driverOptions: ReadonlyMap<string, string>;
  readonly internal: boolean;
  readonly attachable: boolean;
  readonly ingress: boolean;
  readonly ipv6Enabled: boolean;
  /** CIDR, or empty for one from the address pool. */
  readonly subnet: string;
  readonly gateway: string;
  /** CIDR within `subnet` from which addresses are assigned; empty = the whole subnet. */
  readonly ipRange: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NetworkSpec of `fields`, with defaults for the rest. */
export function newNetworkSpec(fields: Partial<NetworkSpec> = {}): NetworkSpec {
  const value: NetworkSpec = {
    name: fields.name ?? '',
    labels: fields.labels ?? noEntries,
    driver: fields.driver ?? '',
    driverOptions: fields.driverOptions ?? noEntries,
    internal: fields.internal ?? false,
    attachable: fields.attachable ?? false,
    ingress: fields.ingress ?? false,
    ipv6Enabled: fields.ipv6Enabled ?? false,
    subnet: fields.subnet ?? '',
    gateway: fields.gateway ?? '',
    ipRange: fields.ipRange ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNetworkSpec(value: NetworkSpec): Uint8Array {
  const writer = new Writer();
  writeNetworkSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNetworkSpec(bytes: Uint8Array): NetworkSpec {
  return readNetworkSpec(new Reader(bytes, 'NetworkSpec'));
}

export function writeNetworkSpec(writer: Writer, value: NetworkSpec): void {
  if (value.name !== '') writer.string(10, value.name);
  writer.stringMap(18, value.labels);
  if (value.driver !== '') writer.string(26, value.driver);
  writer.stringMap(34, value.driverOptions);
  if (value.internal) writer.bool(40, value.internal);
  if (value.attachable) writer.bool(48, value.attachable);
  if (value.ingress) writer.bool(56, value.ingress);
  if (value.ipv6Enabled) writer.bool(64, value.ipv6Enabled);
  if (value.subnet !== '') writer.string(74, value.subnet);
  if (value.gateway !== '') writer.string(82, value.gateway);
  if (value.ipRange !== '') writer.string(90, value.ipRange);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const networkSpecFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11];

export function readNetworkSpec(reader: Reader): NetworkSpec {
  const value: Draft<NetworkSpec> = {
    name: '',
    labels: noEntries,
    driver: '',
    driverOptions: noEntries,
    internal: false,
    attachable: false,
    ingress: false,
    ipv6Enabled: false,
    subnet: '',
    gateway: '',
    ipRange: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 26:
        value.driver = reader.string('driver');
        break;
      case 34:
        value.driverOptions = reader.stringEntry('driverOptions', value.driverOptions);
        break;
      case 40:
        value.internal = reader.bool('internal');
        break;
      case 48:
        value.attachable = reader.bool('attachable');
        break;
      case 56:
        value.ingress = reader.bool('ingress');
        break;
      case 64:
        value.ipv6Enabled = reader.bool('ipv6Enabled');
        break;
      case 74:
        value.subnet = reader.string('subnet');
        break;
      case 82:
        value.gateway = reader.string('gateway');
        break;
      case 90:
        value.ipRange = reader.string('ipRange');
        break;
      default:
        unknown = reader.skip(tag, networkSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The spec of a secret or a config, without its data. */
export interface SecretSpec {
  readonly name: string;
  readonly labels: ReadonlyMap<string, string>;
  /** The template driver that expands the data for each task: "golang", or empty for none. */
  readonly templating: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SecretSpec of `fields`, with defaults for the rest. */
export function newSecretSpec(fields: Partial<SecretSpec> = {}): SecretSpec {
  const value: SecretSpec = {
    name: fields.name ?? '',
    labels: fields.labels ?? noEntries,
    templating: fields.templating ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSecretSpec(value: SecretSpec): Uint8Array {
  const writer = new Writer();
  writeSecretSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSecretSpec(bytes: Uint8Array): SecretSpec {
  return readSecretSpec(new Reader(bytes, 'SecretSpec'));
}

export function writeSecretSpec(writer: Writer, value: SecretSpec): void {
  if (value.name !== '') writer.string(10, value.name);
  writer.stringMap(18, value.labels);
  if (value.templating !== '') writer.string(26, value.templating);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const secretSpecFields: readonly number[] = [1, 2, 3];

export function readSecretSpec(reader: Reader): SecretSpec {
  const value: Draft<SecretSpec> = {
    name: '',
    labels: noEntries,
    templating: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 26:
        value.templating = reader.string('templating');
        break;
      default:
        unknown = reader.skip(tag, secretSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Mounts a secret or a config into a task's container. */
export interface FileReference {
  /** Id and name of the secret or config. */
  readonly id: string;
  readonly name: string;
  /** Path in the container. A relative path is below /run/secrets for a secret, and below / for a config. */
  readonly target: string;
  readonly uid: string;
  readonly gid: string;
  readonly mode: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FileReference of `fields`, with defaults for the rest. */
export function newFileReference(fields: Partial<FileReference> = {}): FileReference {
  const value: FileReference = {
    id: fields.id ?? '',
    name: fields.name ?? '',
    target: fields.target ?? '',
    uid: fields.uid ?? '',
    gid: fields.gid ?? '',
    mode: fields.mode ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFileReference(value: FileReference): Uint8Array {
  const writer = new Writer();
  writeFileReference(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFileReference(bytes: Uint8Array): FileReference {
  return readFileReference(new Reader(bytes, 'FileReference'));
}

export function writeFileReference(writer: Writer, value: FileReference): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.name !== '') writer.string(18, value.name);
  if (value.target !== '') writer.string(26, value.target);
  if (value.uid !== '') writer.string(34, value.uid);
  if (value.gid !== '') writer.string(42, value.gid);
  if (value.mode !== 0) writer.uint32(48, value.mode, 'FileReference.mode');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const fileReferenceFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readFileReference(reader: Reader): FileReference {
  const value: Draft<FileReference> = {
    id: '',
    name: '',
    target: '',
    uid: '',
    gid: '',
    mode: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.name = reader.string('name');
        break;
      case 26:
        value.target = reader.string('target');
        break;
      case 34:
        value.uid = reader.string('uid');
        break;
      case 42:
        value.gid = reader.string('gid');
        break;
      case 48:
        value.mode = reader.uint32('mode');
        break;
      default:
        unknown = reader.skip(tag, fileReferenceFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Connects a container that is not a task to an attachable network. */
export interface AttachmentSpec {
  readonly nodeId: string;
  readonly networkId: string;
  readonly containerId: string;
  readonly containerName: string;
  readonly aliases: readonly string[];
  /** The container's own `--dns` servers. */
  readonly nameservers: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AttachmentSpec of `fields`, with defaults for the rest. */
export function newAttachmentSpec(fields: Partial<AttachmentSpec> = {}): AttachmentSpec {
  const value: AttachmentSpec = {
    nodeId: fields.nodeId ?? '',
    networkId: fields.networkId ?? '',
    containerId: fields.containerId ?? '',
    containerName: fields.containerName ?? '',
    aliases: fields.aliases ?? noItems,
    nameservers: fields.nameservers ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAttachmentSpec(value: AttachmentSpec): Uint8Array {
  const writer = new Writer();
  writeAttachmentSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAttachmentSpec(bytes: Uint8Array): AttachmentSpec {
  return readAttachmentSpec(new Reader(bytes, 'AttachmentSpec'));
}

export function writeAttachmentSpec(writer: Writer, value: AttachmentSpec): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.networkId !== '') writer.string(18, value.networkId);
  if (value.containerId !== '') writer.string(26, value.containerId);
  if (value.containerName !== '') writer.string(34, value.containerName);
  for (const item of value.aliases) writer.string(42, item);
  for (const item of value.nameservers) writer.string(50, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const attachmentSpecFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readAttachmentSpec(reader: Reader): AttachmentSpec {
  const value: Draft<AttachmentSpec> = {
    nodeId: '',
    networkId: '',
    containerId: '',
    containerName: '',
    aliases: noItems,
    nameservers: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 18:
        value.networkId = reader.string('networkId');
        break;
      case 26:
        value.containerId = reader.string('containerId');
        break;
      case 34:
        value.containerName = reader.string('containerName');
        break;
      case 42:
        value.aliases = reader.added('aliases', value.aliases, reader.string('aliases'));
        break;
      case 50:
        value.nameservers = reader.added('nameservers', value.nameservers, reader.string('nameservers'));
        break;
      default:
        unknown = reader.skip(tag, attachmentSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ApiTokenSpec {
  readonly name: string;
  /** `read-only`, `operator` or `admin`. */
  readonly role: string;
  /** SHA-256, in base64, of the bearer token or of the client certificate's DER. */
  readonly digest: string;
  readonly isCertificate: boolean;
  /** Milliseconds since the Unix epoch; 0 = never. */
  readonly expiresAtMs: number;
  /** The stacks to which the token is limited, as names or patterns such as `pr-*`. Empty for a token of the whole cluster. */
  readonly stacks: readonly string[];
  /** What those stacks may use from outside, each as `KIND:NAME`. */
  readonly grants: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ApiTokenSpec of `fields`, with defaults for the rest. */
export function newApiTokenSpec(fields: Partial<ApiTokenSpec> = {}): ApiTokenSpec {
  const value: ApiTokenSpec = {
    name: fields.name ?? '',
    role: fields.role ?? '',
    digest: fields.digest ?? '',
    isCertificate: fields.isCertificate ?? false,
    expiresAtMs: fields.expiresAtMs ?? 0,
    stacks: fields.stacks ?? noItems,
    grants: fields.grants ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeApiTokenSpec(value: ApiTokenSpec): Uint8Array {
  const writer = new Writer();
  writeApiTokenSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeApiTokenSpec(bytes: Uint8Array): ApiTokenSpec {
  return readApiTokenSpec(new Reader(bytes, 'ApiTokenSpec'));
}

export function writeApiTokenSpec(writer: Writer, value: ApiTokenSpec): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.role !== '') writer.string(18, value.role);
  if (value.digest !== '') writer.string(26, value.digest);
  if (value.isCertificate) writer.bool(32, value.isCertificate);
  if (value.expiresAtMs !== 0) writer.uint64(40, value.expiresAtMs, 'ApiTokenSpec.expiresAtMs');
  for (const item of value.stacks) writer.string(1002, item);
  for (const item of value.grants) writer.string(1010, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const apiTokenSpecFields: readonly number[] = [1, 2, 3, 4, 5, 125, 126];

export function readApiTokenSpec(reader: Reader): ApiTokenSpec {
  const value: Draft<ApiTokenSpec> = {
    name: '',
    role: '',
    digest: '',
    isCertificate: false,
    expiresAtMs: 0,
    stacks: noItems,
    grants: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.role = reader.string('role');
        break;
      case 26:
        value.digest = reader.string('digest');
        break;
      case 32:
        value.isCertificate = reader.bool('isCertificate');
        break;
      case 40:
        value.expiresAtMs = reader.uint64('expiresAtMs');
        break;
      case 1002:
        value.stacks = reader.added('stacks', value.stacks, reader.string('stacks'));
        break;
      case 1010:
        value.grants = reader.added('grants', value.grants, reader.string('grants'));
        break;
      default:
        unknown = reader.skip(tag, apiTokenSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ServiceSpec {
  readonly name: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly task: TaskSpec | undefined;
  readonly mode: ServiceMode | undefined;
  readonly update: UpdateConfig | undefined;
  readonly rollback: UpdateConfig | undefined;
  readonly endpoint: EndpointSpec | undefined;
  /** The route that the `shoal.http.*` labels ask for. Only the control API sets it, so labels that an older release stored have no effect. */
  readonly route: HttpRoute | undefined;
  /**
   * Only the control API sets it, and clients never see it. Absent from a service without local volumes, and from one that an older
   * release stored.
   */
  readonly volumes: VolumeSettings | undefined;
  /** The sources of the volume mounts that an operator has chosen. Only the control API sets it, and clients never see it. */
  readonly operatorVolumes: readonly string[];
  /** The client sent the task's networks as `ServiceSpec.Networks`, and clients before API 1.44 see them there. */
  readonly hasLegacyNetworks: boolean;
  /** The labels of `ComposeLabel` and `LogLabel` that are in effect. One that an older release stored is not, until it changes. Only the control API sets it. */
  readonly behaviours: ReadonlyMap<string, string>;
  /** The addresses of `shoal.vip`, by network id. Only the control API sets it. */
  readonly fixedVips: ReadonlyMap<string, string>;
  /** The routes after `route`, ordered by name. Read both with `routesOf`. */
  readonly moreRoutes: readonly HttpRoute[];
  /** What the `shoal.update.*` labels ask for. Only the control API sets it. */
  readonly rollout: RolloutSettings | undefined;
  /** What the `shoal.scale.*` labels ask for. Only the control API sets it, so labels that an older release stored have no effect. */
  readonly scaling: ScaleSettings | undefined;
  /** The proxies that the image may not configure, because a stack token without their grant has chosen it. Only the control API sets it. */
  readonly barredProxies: readonly string[];
  /** Present in the job of `shoal compose run`. Only the control API sets it. */
  readonly oneOff: OneOff | undefined;
  /** Why the service must share a node with others. Only a release sets it, and clients never see it. */
  readonly group: GroupSettings | undefined;
  /** An operator has chosen the container, which has shares. Only the control API sets it. */
  readonly operatorShares: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ServiceSpec of `fields`, with defaults for the rest. */
export function newServiceSpec(fields: Partial<ServiceSpec> = {}): ServiceSpec {
  const value: ServiceSpec = {
    name: fields.name ?? '',
    labels: fields.labels ?? noEntries,
    task: fields.task,
    mode: fields.mode,
    update: fields.update,
    rollback: fields.rollback,
    endpoint: fields.endpoint,
    route: fields.route,
    volumes: fields.volumes,
    operatorVolumes: fields.operatorVolumes ?? noItems,
    hasLegacyNetworks: fields.hasLegacyNetworks ?? false,
    behaviours: fields.behaviours ?? noEntries,
    fixedVips: fields.fixedVips ?? noEntries,
    moreRoutes: fields.moreRoutes ?? noItems,
    rollout: fields.rollout,
    scaling: fields.scaling,
    barredProxies: fields.barredProxies ?? noItems,
    oneOff: fields.oneOff,
    group: fields.group,
    operatorShares: fields.operatorShares ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeServiceSpec(value: ServiceSpec): Uint8Array {
  const writer = new Writer();
  writeServiceSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeServiceSpec(bytes: Uint8Array): ServiceSpec {
  return readServiceSpec(new Reader(bytes, 'ServiceSpec'));
}

export function writeServiceSpec(writer: Writer, value: ServiceSpec): void {
  if (value.name !== '') writer.string(10, value.name);
  writer.stringMap(18, value.labels);
  if (value.task !== undefined) {
    const mark = writer.begin(26);
    writeTaskSpec(writer, value.task);
    writer.finish(mark);
  }
  if (value.mode !== undefined) {
    const mark = writer.begin(34);
    writeServiceMode(writer, value.mode);
    writer.finish(mark);
  }
  if (value.update !== undefined) {
    const mark = writer.begin(42);
    writeUpdateConfig(writer, value.update);
    writer.finish(mark);
  }
  if (value.rollback !== undefined) {
    const mark = writer.begin(50);
    writeUpdateConfig(writer, value.rollback);
    writer.finish(mark);
  }
  if (value.endpoint !== undefined) {
    const mark = writer.begin(58);
    writeEndpointSpec(writer, value.endpoint);
    writer.finish(mark);
  }
  if (value.route !== undefined) {
    const mark = writer.begin(66);
    writeHttpRoute(writer, value.route);
    writer.finish(mark);
  }
  if (value.volumes !== undefined) {
    const mark = writer.begin(74);
    writeVolumeSettings(writer, value.volumes);
    writer.finish(mark);
  }
  for (const item of value.operatorVolumes) writer.string(82, item);
  if (value.hasLegacyNetworks) writer.bool(88, value.hasLegacyNetworks);
  writer.stringMap(98, value.behaviours);
  writer.stringMap(106, value.fixedVips);
  for (const item of value.moreRoutes) {
    const mark = writer.begin(114);
    writeHttpRoute(writer, item);
    writer.finish(mark);
  }
  if (value.rollout !== undefined) {
    const mark = writer.begin(722);
    writeRolloutSettings(writer, value.rollout);
    writer.finish(mark);
  }
  if (value.scaling !== undefined) {
    const mark = writer.begin(762);
    writeScaleSettings(writer, value.scaling);
    writer.finish(mark);
  }
  for (const item of value.barredProxies) writer.string(2722, item);
  if (value.oneOff !== undefined) {
    const mark = writer.begin(4002);
    writeOneOff(writer, value.oneOff);
    writer.finish(mark);
  }
  if (value.group !== undefined) {
    const mark = writer.begin(4162);
    writeGroupSettings(writer, value.group);
    writer.finish(mark);
  }
  if (value.operatorShares) writer.bool(4240, value.operatorShares);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const serviceSpecFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 90, 95, 340, 500, 520, 530];

export function readServiceSpec(reader: Reader): ServiceSpec {
  const value: Draft<ServiceSpec> = {
    name: '',
    labels: noEntries,
    task: undefined,
    mode: undefined,
    update: undefined,
    rollback: undefined,
    endpoint: undefined,
    route: undefined,
    volumes: undefined,
    operatorVolumes: noItems,
    hasLegacyNetworks: false,
    behaviours: noEntries,
    fixedVips: noEntries,
    moreRoutes: noItems,
    rollout: undefined,
    scaling: undefined,
    barredProxies: noItems,
    oneOff: undefined,
    group: undefined,
    operatorShares: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 26: {
        const outerEnd = reader.enter('task');
        value.task = readTaskSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('mode');
        value.mode = readServiceMode(reader);
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('update');
        value.update = readUpdateConfig(reader);
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('rollback');
        value.rollback = readUpdateConfig(reader);
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('endpoint');
        value.endpoint = readEndpointSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 66: {
        const outerEnd = reader.enter('route');
        value.route = readHttpRoute(reader);
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('volumes');
        value.volumes = readVolumeSettings(reader);
        reader.leave(outerEnd);
        break;
      }
      case 82:
        value.operatorVolumes = reader.added('operatorVolumes', value.operatorVolumes, reader.string('operatorVolumes'));
        break;
      case 88:
        value.hasLegacyNetworks = reader.bool('hasLegacyNetworks');
        break;
      case 98:
        value.behaviours = reader.stringEntry('behaviours', value.behaviours);
        break;
      case 106:
        value.fixedVips = reader.stringEntry('fixedVips', value.fixedVips);
        break;
      case 114: {
        const outerEnd = reader.enter('moreRoutes');
        value.moreRoutes = reader.added('moreRoutes', value.moreRoutes, readHttpRoute(reader));
        reader.leave(outerEnd);
        break;
      }
      case 722: {
        const outerEnd = reader.enter('rollout');
        value.rollout = readRolloutSettings(reader);
        reader.leave(outerEnd);
        break;
      }
      case 762: {
        const outerEnd = reader.enter('scaling');
        value.scaling = readScaleSettings(reader);
        reader.leave(outerEnd);
        break;
      }
      case 2722:
        value.barredProxies = reader.added('barredProxies', value.barredProxies, reader.string('barredProxies'));
        break;
      case 4002: {
        const outerEnd = reader.enter('oneOff');
        value.oneOff = readOneOff(reader);
        reader.leave(outerEnd);
        break;
      }
      case 4162: {
        const outerEnd = reader.enter('group');
        value.group = readGroupSettings(reader);
        reader.leave(outerEnd);
        break;
      }
      case 4240:
        value.operatorShares = reader.bool('operatorShares');
        break;
      default:
        unknown = reader.skip(tag, serviceSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface GroupSettings {
  readonly links: readonly GroupLink[];
  /** The node that the plan chose. It decides during the release, when some members do not exist yet, and later only breaks a draw. */
  readonly nodeId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A GroupSettings of `fields`, with defaults for the rest. */
export function newGroupSettings(fields: Partial<GroupSettings> = {}): GroupSettings {
  const value: GroupSettings = {
    links: fields.links ?? noItems,
    nodeId: fields.nodeId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeGroupSettings(value: GroupSettings): Uint8Array {
  const writer = new Writer();
  writeGroupSettings(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeGroupSettings(bytes: Uint8Array): GroupSettings {
  return readGroupSettings(new Reader(bytes, 'GroupSettings'));
}

export function writeGroupSettings(writer: Writer, value: GroupSettings): void {
  for (const item of value.links) {
    const mark = writer.begin(10);
    writeGroupLink(writer, item);
    writer.finish(mark);
  }
  if (value.nodeId !== '') writer.string(18, value.nodeId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const groupSettingsFields: readonly number[] = [1, 2];

export function readGroupSettings(reader: Reader): GroupSettings {
  const value: Draft<GroupSettings> = {
    links: noItems,
    nodeId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('links');
        value.links = reader.added('links', value.links, readGroupLink(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.nodeId = reader.string('nodeId');
        break;
      default:
        unknown = reader.skip(tag, groupSettingsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Services that have a link with the same key are in one placement group. */
export interface GroupLink {
  readonly key: string;
  readonly role: LinkRole;
  /** A sentence that says what works only on one node. */
  readonly reason: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A GroupLink of `fields`, with defaults for the rest. */
export function newGroupLink(fields: Partial<GroupLink> = {}): GroupLink {
  const value: GroupLink = {
    key: fields.key ?? '',
    role: fields.role ?? LinkRole.linkMember,
    reason: fields.reason ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeGroupLink(value: GroupLink): Uint8Array {
  const writer = new Writer();
  writeGroupLink(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeGroupLink(bytes: Uint8Array): GroupLink {
  return readGroupLink(new Reader(bytes, 'GroupLink'));
}

export function writeGroupLink(writer: Writer, value: GroupLink): void {
  if (value.key !== '') writer.string(10, value.key);
  if (value.role !== LinkRole.linkMember) writer.int32(16, value.role, 'GroupLink.role');
  if (value.reason !== '') writer.string(26, value.reason);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const groupLinkFields: readonly number[] = [1, 2, 3];

export function readGroupLink(reader: Reader): GroupLink {
  const value: Draft<GroupLink> = {
    key: '',
    role: LinkRole.linkMember,
    reason: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.key = reader.string('key');
        break;
      case 16:
        value.role = reader.int32('role') as LinkRole;
        break;
      case 26:
        value.reason = reader.string('reason');
        break;
      default:
        unknown = reader.skip(tag, groupLinkFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface OneOff {
  /** The task starts once a client has attached, and is removed when that client is gone. */
  readonly isAttached: boolean;
  /** The service is removed as soon as its task has ended. */
  readonly isRemoved: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A OneOff of `fields`, with defaults for the rest. */
export function newOneOff(fields: Partial<OneOff> = {}): OneOff {
  const value: OneOff = {
    isAttached: fields.isAttached ?? false,
    isRemoved: fields.isRemoved ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeOneOff(value: OneOff): Uint8Array {
  const writer = new Writer();
  writeOneOff(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeOneOff(bytes: Uint8Array): OneOff {
  return readOneOff(new Reader(bytes, 'OneOff'));
}

export function writeOneOff(writer: Writer, value: OneOff): void {
  if (value.isAttached) writer.bool(8, value.isAttached);
  if (value.isRemoved) writer.bool(16, value.isRemoved);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const oneOffFields: readonly number[] = [1, 2];

export function readOneOff(reader: Reader): OneOff {
  const value: Draft<OneOff> = {
    isAttached: false,
    isRemoved: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.isAttached = reader.bool('isAttached');
        break;
      case 16:
        value.isRemoved = reader.bool('isRemoved');
        break;
      default:
        unknown = reader.skip(tag, oneOffFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ScaleSettings {
  readonly min: number;
  readonly max: number;
  /** The targets per replica, 0 if unset: requests in flight, requests per second, and percent of one core. */
  readonly requests: number;
  readonly rate: number;
  readonly cpu: number;
  readonly downAfterMs: number;
  /** With a `min` of 0, the time without requests after which the service stops. */
  readonly idleMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ScaleSettings of `fields`, with defaults for the rest. */
export function newScaleSettings(fields: Partial<ScaleSettings> = {}): ScaleSettings {
  const value: ScaleSettings = {
    min: fields.min ?? 0,
    max: fields.max ?? 0,
    requests: fields.requests ?? 0,
    rate: fields.rate ?? 0,
    cpu: fields.cpu ?? 0,
    downAfterMs: fields.downAfterMs ?? 0,
    idleMs: fields.idleMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeScaleSettings(value: ScaleSettings): Uint8Array {
  const writer = new Writer();
  writeScaleSettings(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeScaleSettings(bytes: Uint8Array): ScaleSettings {
  return readScaleSettings(new Reader(bytes, 'ScaleSettings'));
}

export function writeScaleSettings(writer: Writer, value: ScaleSettings): void {
  if (value.min !== 0) writer.uint64(8, value.min, 'ScaleSettings.min');
  if (value.max !== 0) writer.uint64(16, value.max, 'ScaleSettings.max');
  if (!Object.is(value.requests, 0)) writer.double(25, value.requests);
  if (!Object.is(value.rate, 0)) writer.double(33, value.rate);
  if (!Object.is(value.cpu, 0)) writer.double(41, value.cpu);
  if (value.downAfterMs !== 0) writer.uint64(48, value.downAfterMs, 'ScaleSettings.downAfterMs');
  if (value.idleMs !== 0) writer.uint64(800, value.idleMs, 'ScaleSettings.idleMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const scaleSettingsFields: readonly number[] = [1, 2, 3, 4, 5, 6, 100];

export function readScaleSettings(reader: Reader): ScaleSettings {
  const value: Draft<ScaleSettings> = {
    min: 0,
    max: 0,
    requests: 0,
    rate: 0,
    cpu: 0,
    downAfterMs: 0,
    idleMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.min = reader.uint64('min');
        break;
      case 16:
        value.max = reader.uint64('max');
        break;
      case 25:
        value.requests = reader.double('requests');
        break;
      case 33:
        value.rate = reader.double('rate');
        break;
      case 41:
        value.cpu = reader.double('cpu');
        break;
      case 48:
        value.downAfterMs = reader.uint64('downAfterMs');
        break;
      case 800:
        value.idleMs = reader.uint64('idleMs');
        break;
      default:
        unknown = reader.skip(tag, scaleSettingsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** `UpdateTraffic` and `Canary` explain the fields. A share of 0 means no canary. */
export interface RolloutSettings {
  readonly maxErrors: number;
  readonly canaryShare: number;
  readonly canaryMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RolloutSettings of `fields`, with defaults for the rest. */
export function newRolloutSettings(fields: Partial<RolloutSettings> = {}): RolloutSettings {
  const value: RolloutSettings = {
    maxErrors: fields.maxErrors ?? 0,
    canaryShare: fields.canaryShare ?? 0,
    canaryMs: fields.canaryMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRolloutSettings(value: RolloutSettings): Uint8Array {
  const writer = new Writer();
  writeRolloutSettings(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRolloutSettings(bytes: Uint8Array): RolloutSettings {
  return readRolloutSettings(new Reader(bytes, 'RolloutSettings'));
}

export function writeRolloutSettings(writer: Writer, value: RolloutSettings): void {
  if (!Object.is(value.maxErrors, 0)) writer.double(9, value.maxErrors);
  if (!Object.is(value.canaryShare, 0)) writer.double(17, value.canaryShare);
  if (value.canaryMs !== 0) writer.uint64(24, value.canaryMs, 'RolloutSettings.canaryMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const rolloutSettingsFields: readonly number[] = [1, 2, 3];

export function readRolloutSettings(reader: Reader): RolloutSettings {
  const value: Draft<RolloutSettings> = {
    maxErrors: 0,
    canaryShare: 0,
    canaryMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 9:
        value.maxErrors = reader.double('maxErrors');
        break;
      case 17:
        value.canaryShare = reader.double('canaryShare');
        break;
      case 24:
        value.canaryMs = reader.uint64('canaryMs');
        break;
      default:
        unknown = reader.skip(tag, rolloutSettingsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface VolumeSettings {
  /** Applies without the label. It is decided once, so scaling does not change it. */
  readonly defaultPolicy: VolumePolicy;
  /** The slot that keeps the home when a service that is exclusive by default has several replicas. */
  readonly firstSlot: number;
  /** The `shoal.volumes*` and `shoal.backup.*` labels that are in effect. One that an older release stored is not, until it changes. */
  readonly labels: ReadonlyMap<string, string>;
  /** A release has chosen start-first, which therefore holds only while the volumes have no database. Never set below level 8. */
  readonly isOrderDerived: boolean;
  /** The user has chosen the policy. Set only where `shoal deploy` could have chosen the same one. */
  readonly isDeclared: boolean;
  /** The `shoal.standby` labels that are in effect: bytes in decimal, by the volume's name. */
  readonly standbys: ReadonlyMap<string, string>;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VolumeSettings of `fields`, with defaults for the rest. */
export function newVolumeSettings(fields: Partial<VolumeSettings> = {}): VolumeSettings {
  const value: VolumeSettings = {
    defaultPolicy: fields.defaultPolicy ?? VolumePolicy.volumesPerNode,
    firstSlot: fields.firstSlot ?? 0,
    labels: fields.labels ?? noEntries,
    isOrderDerived: fields.isOrderDerived ?? false,
    isDeclared: fields.isDeclared ?? false,
    standbys: fields.standbys ?? noEntries,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVolumeSettings(value: VolumeSettings): Uint8Array {
  const writer = new Writer();
  writeVolumeSettings(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVolumeSettings(bytes: Uint8Array): VolumeSettings {
  return readVolumeSettings(new Reader(bytes, 'VolumeSettings'));
}

export function writeVolumeSettings(writer: Writer, value: VolumeSettings): void {
  if (value.defaultPolicy !== VolumePolicy.volumesPerNode) writer.int32(8, value.defaultPolicy, 'VolumeSettings.defaultPolicy');
  if (value.firstSlot !== 0) writer.uint64(16, value.firstSlot, 'VolumeSettings.firstSlot');
  writer.stringMap(26, value.labels);
  if (value.isOrderDerived) writer.bool(600, value.isOrderDerived);
  if (value.isDeclared) writer.bool(1040, value.isDeclared);
  writer.stringMap(2602, value.standbys);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const volumeSettingsFields: readonly number[] = [1, 2, 3, 75, 130, 325];

export function readVolumeSettings(reader: Reader): VolumeSettings {
  const value: Draft<VolumeSettings> = {
    defaultPolicy: VolumePolicy.volumesPerNode,
    firstSlot: 0,
    labels: noEntries,
    isOrderDerived: false,
    isDeclared: false,
    standbys: noEntries,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.defaultPolicy = reader.int32('defaultPolicy') as VolumePolicy;
        break;
      case 16:
        value.firstSlot = reader.uint64('firstSlot');
        break;
      case 26:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 600:
        value.isOrderDerived = reader.bool('isOrderDerived');
        break;
      case 1040:
        value.isDeclared = reader.bool('isDeclared');
        break;
      case 2602:
        value.standbys = reader.stringEntry('standbys', value.standbys);
        break;
      default:
        unknown = reader.skip(tag, volumeSettingsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Sends the HTTP requests for some hosts and a path prefix to a service's tasks. */
export interface HttpRoute {
  /**
   * Lower-case host names without a trailing dot, in the label's order. `*.example.com` matches exactly one more label.
   * It is empty for a route that only serves `ForwardAuth`.
   */
  readonly hosts: readonly string[];
  /** The path prefix. It starts with a slash, and only the root ends with one. */
  readonly path: string;
  readonly stripPath: boolean;
  /** The port on which the tasks listen. */
  readonly port: number;
  /** True when the tasks speak HTTP/2 without TLS. */
  readonly h2c: boolean;
  readonly sticky: boolean;
  readonly tls: RouteTls;
  /** With `SECRET`, the name of the secret that holds the certificate and its key. */
  readonly tlsSecret: string;
  /** The id of that secret, which cannot be removed while the route exists. */
  readonly tlsSecretId: string;
  /** The NAME of the labels `shoal.http.NAME.*`; empty for the labels without one. */
  readonly name: string;
  /** The time limit for a task's response headers; 0 for the default. */
  readonly timeoutMs: number;
  /** Absent for a route without rules. */
  readonly rules: RouteRules | undefined;
  /** Absent for a route without guards. */
  readonly guards: RouteGuards | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HttpRoute of `fields`, with defaults for the rest. */
export function newHttpRoute(fields: Partial<HttpRoute> = {}): HttpRoute {
  const value: HttpRoute = {
    hosts: fields.hosts ?? noItems,
    path: fields.path ?? '',
    stripPath: fields.stripPath ?? false,
    port: fields.port ?? 0,
    h2c: fields.h2c ?? false,
    sticky: fields.sticky ?? false,
    tls: fields.tls ?? RouteTls.off,
    tlsSecret: fields.tlsSecret ?? '',
    tlsSecretId: fields.tlsSecretId ?? '',
    name: fields.name ?? '',
    timeoutMs: fields.timeoutMs ?? 0,
    rules: fields.rules,
    guards: fields.guards,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHttpRoute(value: HttpRoute): Uint8Array {
  const writer = new Writer();
  writeHttpRoute(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHttpRoute(bytes: Uint8Array): HttpRoute {
  return readHttpRoute(new Reader(bytes, 'HttpRoute'));
}

export function writeHttpRoute(writer: Writer, value: HttpRoute): void {
  for (const item of value.hosts) writer.string(10, item);
  if (value.path !== '') writer.string(18, value.path);
  if (value.stripPath) writer.bool(24, value.stripPath);
  if (value.port !== 0) writer.uint32(32, value.port, 'HttpRoute.port');
  if (value.h2c) writer.bool(40, value.h2c);
  if (value.sticky) writer.bool(48, value.sticky);
  if (value.tls !== RouteTls.off) writer.int32(56, value.tls, 'HttpRoute.tls');
  if (value.tlsSecret !== '') writer.string(66, value.tlsSecret);
  if (value.tlsSecretId !== '') writer.string(74, value.tlsSecretId);
  if (value.name !== '') writer.string(82, value.name);
  if (value.timeoutMs !== 0) writer.uint32(88, value.timeoutMs, 'HttpRoute.timeoutMs');
  if (value.rules !== undefined) {
    const mark = writer.begin(98);
    writeRouteRules(writer, value.rules);
    writer.finish(mark);
  }
  if (value.guards !== undefined) {
    const mark = writer.begin(682);
    writeRouteGuards(writer, value.guards);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const httpRouteFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 85];

export function readHttpRoute(reader: Reader): HttpRoute {
  const value: Draft<HttpRoute> = {
    hosts: noItems,
    path: '',
    stripPath: false,
    port: 0,
    h2c: false,
    sticky: false,
    tls: RouteTls.off,
    tlsSecret: '',
    tlsSecretId: '',
    name: '',
    timeoutMs: 0,
    rules: undefined,
    guards: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.hosts = reader.added('hosts', value.hosts, reader.string('hosts'));
        break;
      case 18:
        value.path = reader.string('path');
        break;
      case 24:
        value.stripPath = reader.bool('stripPath');
        break;
      case 32:
        value.port = reader.uint32('port');
        break;
      case 40:
        value.h2c = reader.bool('h2c');
        break;
      case 48:
        value.sticky = reader.bool('sticky');
        break;
      case 56:
        value.tls = reader.int32('tls') as RouteTls;
        break;
      case 66:
        value.tlsSecret = reader.string('tlsSecret');
        break;
      case 74:
        value.tlsSecretId = reader.string('tlsSecretId');
        break;
      case 82:
        value.name = reader.string('name');
        break;
      case 88:
        value.timeoutMs = reader.uint32('timeoutMs');
        break;
      case 98: {
        const outerEnd = reader.enter('rules');
        value.rules = readRouteRules(reader);
        reader.leave(outerEnd);
        break;
      }
      case 682: {
        const outerEnd = reader.enter('guards');
        value.guards = readRouteGuards(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, httpRouteFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What the proxy changes in the requests and responses of a route. */
export interface RouteRules {
  readonly requestHeaders: readonly HeaderRule[];
  readonly responseHeaders: readonly HeaderRule[];
  /** The first match applies: exact paths come first, then the longest prefix. */
  readonly redirects: readonly Redirect[];
  readonly compress: boolean;
  /** The `ForwardAuth.headers` of all the service's routes. A visitor's own never reach a task. */
  readonly identityHeaders: readonly string[];
  /** The HTML for the proxy's own errors; empty for the built-in page. */
  readonly errorPage: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RouteRules of `fields`, with defaults for the rest. */
export function newRouteRules(fields: Partial<RouteRules> = {}): RouteRules {
  const value: RouteRules = {
    requestHeaders: fields.requestHeaders ?? noItems,
    responseHeaders: fields.responseHeaders ?? noItems,
    redirects: fields.redirects ?? noItems,
    compress: fields.compress ?? false,
    identityHeaders: fields.identityHeaders ?? noItems,
    errorPage: fields.errorPage ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRouteRules(value: RouteRules): Uint8Array {
  const writer = new Writer();
  writeRouteRules(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRouteRules(bytes: Uint8Array): RouteRules {
  return readRouteRules(new Reader(bytes, 'RouteRules'));
}

export function writeRouteRules(writer: Writer, value: RouteRules): void {
  for (const item of value.requestHeaders) {
    const mark = writer.begin(10);
    writeHeaderRule(writer, item);
    writer.finish(mark);
  }
  for (const item of value.responseHeaders) {
    const mark = writer.begin(18);
    writeHeaderRule(writer, item);
    writer.finish(mark);
  }
  for (const item of value.redirects) {
    const mark = writer.begin(26);
    writeRedirect(writer, item);
    writer.finish(mark);
  }
  if (value.compress) writer.bool(32, value.compress);
  for (const item of value.identityHeaders) writer.string(42, item);
  if (value.errorPage !== '') writer.string(50, value.errorPage);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const routeRulesFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readRouteRules(reader: Reader): RouteRules {
  const value: Draft<RouteRules> = {
    requestHeaders: noItems,
    responseHeaders: noItems,
    redirects: noItems,
    compress: false,
    identityHeaders: noItems,
    errorPage: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('requestHeaders');
        value.requestHeaders = reader.added('requestHeaders', value.requestHeaders, readHeaderRule(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('responseHeaders');
        value.responseHeaders = reader.added('responseHeaders', value.responseHeaders, readHeaderRule(reader));
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('redirects');
        value.redirects = reader.added('redirects', value.redirects, readRedirect(reader));
        reader.leave(outerEnd);
        break;
      }
      case 32:
        value.compress = reader.bool('compress');
        break;
      case 42:
        value.identityHeaders = reader.added('identityHeaders', value.identityHeaders, reader.string('identityHeaders'));
        break;
      case 50:
        value.errorPage = reader.string('errorPage');
        break;
      default:
        unknown = reader.skip(tag, routeRulesFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Replaces every header of that name. */
export interface HeaderRule {
  readonly name: string;
  /** An empty value removes the header. */
  readonly value: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HeaderRule of `fields`, with defaults for the rest. */
export function newHeaderRule(fields: Partial<HeaderRule> = {}): HeaderRule {
  const value: HeaderRule = {
    name: fields.name ?? '',
    value: fields.value ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHeaderRule(value: HeaderRule): Uint8Array {
  const writer = new Writer();
  writeHeaderRule(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHeaderRule(bytes: Uint8Array): HeaderRule {
  return readHeaderRule(new Reader(bytes, 'HeaderRule'));
}

export function writeHeaderRule(writer: Writer, value: HeaderRule): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.value !== '') writer.string(18, value.value);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const headerRuleFields: readonly number[] = [1, 2];

export function readHeaderRule(reader: Reader): HeaderRule {
  const value: Draft<HeaderRule> = {
    name: '',
    value: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.value = reader.string('value');
        break;
      default:
        unknown = reader.skip(tag, headerRuleFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Redirect {
  /** A path. A prefix has no trailing slash, so the root is empty. */
  readonly from: string;
  readonly isPrefix: boolean;
  /** A path or a URL, up to its query. */
  readonly to: string;
  /** What follows `from` in the request's path is appended to `to`. */
  readonly keepsRest: boolean;
  /** Without the `?`. */
  readonly query: string;
  /** With the `#`. */
  readonly fragment: string;
  readonly status: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Redirect of `fields`, with defaults for the rest. */
export function newRedirect(fields: Partial<Redirect> = {}): Redirect {
  const value: Redirect = {
    from: fields.from ?? '',
    isPrefix: fields.isPrefix ?? false,
    to: fields.to ?? '',
    keepsRest: fields.keepsRest ?? false,
    query: fields.query ?? '',
    fragment: fields.fragment ?? '',
    status: fields.status ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRedirect(value: Redirect): Uint8Array {
  const writer = new Writer();
  writeRedirect(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRedirect(bytes: Uint8Array): Redirect {
  return readRedirect(new Reader(bytes, 'Redirect'));
}

export function writeRedirect(writer: Writer, value: Redirect): void {
  if (value.from !== '') writer.string(10, value.from);
  if (value.isPrefix) writer.bool(16, value.isPrefix);
  if (value.to !== '') writer.string(26, value.to);
  if (value.keepsRest) writer.bool(32, value.keepsRest);
  if (value.query !== '') writer.string(42, value.query);
  if (value.fragment !== '') writer.string(50, value.fragment);
  if (value.status !== 0) writer.uint32(56, value.status, 'Redirect.status');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const redirectFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readRedirect(reader: Reader): Redirect {
  const value: Draft<Redirect> = {
    from: '',
    isPrefix: false,
    to: '',
    keepsRest: false,
    query: '',
    fragment: '',
    status: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.from = reader.string('from');
        break;
      case 16:
        value.isPrefix = reader.bool('isPrefix');
        break;
      case 26:
        value.to = reader.string('to');
        break;
      case 32:
        value.keepsRest = reader.bool('keepsRest');
        break;
      case 42:
        value.query = reader.string('query');
        break;
      case 50:
        value.fragment = reader.string('fragment');
        break;
      case 56:
        value.status = reader.uint32('status');
        break;
      default:
        unknown = reader.skip(tag, redirectFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What the proxy checks before a request reaches a task. 0 or an empty value turns a guard off. Nodes write this to disk, so it holds no password. */
export interface RouteGuards {
  /** One client may send `rate_requests` in `rate_period_ms` to each node. */
  readonly rateRequests: number;
  readonly ratePeriodMs: number;
  /** One client's requests in flight and open WebSockets on each node. */
  readonly connections: number;
  /** IP addresses or CIDR ranges. */
  readonly allow: readonly string[];
  /** The name and the id of the secret that lists the users. */
  readonly authSecret: string;
  readonly authSecretId: string;
  readonly maxBodyBytes: number;
  /** The hosts of the route that only redirect, and where to. */
  readonly redirectFrom: readonly string[];
  readonly redirectTo: string;
  /** A route with it also has `rules`. */
  readonly forwardAuth: ForwardAuth | undefined;
  readonly unnamedTls: UnnamedTls;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RouteGuards of `fields`, with defaults for the rest. */
export function newRouteGuards(fields: Partial<RouteGuards> = {}): RouteGuards {
  const value: RouteGuards = {
    rateRequests: fields.rateRequests ?? 0,
    ratePeriodMs: fields.ratePeriodMs ?? 0,
    connections: fields.connections ?? 0,
    allow: fields.allow ?? noItems,
    authSecret: fields.authSecret ?? '',
    authSecretId: fields.authSecretId ?? '',
    maxBodyBytes: fields.maxBodyBytes ?? 0,
    redirectFrom: fields.redirectFrom ?? noItems,
    redirectTo: fields.redirectTo ?? '',
    forwardAuth: fields.forwardAuth,
    unnamedTls: fields.unnamedTls ?? UnnamedTls.tlsNamed,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRouteGuards(value: RouteGuards): Uint8Array {
  const writer = new Writer();
  writeRouteGuards(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRouteGuards(bytes: Uint8Array): RouteGuards {
  return readRouteGuards(new Reader(bytes, 'RouteGuards'));
}

export function writeRouteGuards(writer: Writer, value: RouteGuards): void {
  if (value.rateRequests !== 0) writer.uint32(8, value.rateRequests, 'RouteGuards.rateRequests');
  if (value.ratePeriodMs !== 0) writer.uint32(16, value.ratePeriodMs, 'RouteGuards.ratePeriodMs');
  if (value.connections !== 0) writer.uint32(24, value.connections, 'RouteGuards.connections');
  for (const item of value.allow) writer.string(34, item);
  if (value.authSecret !== '') writer.string(42, value.authSecret);
  if (value.authSecretId !== '') writer.string(50, value.authSecretId);
  if (value.maxBodyBytes !== 0) writer.uint64(56, value.maxBodyBytes, 'RouteGuards.maxBodyBytes');
  for (const item of value.redirectFrom) writer.string(66, item);
  if (value.redirectTo !== '') writer.string(74, value.redirectTo);
  if (value.forwardAuth !== undefined) {
    const mark = writer.begin(82);
    writeForwardAuth(writer, value.forwardAuth);
    writer.finish(mark);
  }
  if (value.unnamedTls !== UnnamedTls.tlsNamed) writer.int32(160, value.unnamedTls, 'RouteGuards.unnamedTls');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const routeGuardsFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 20];

export function readRouteGuards(reader: Reader): RouteGuards {
  const value: Draft<RouteGuards> = {
    rateRequests: 0,
    ratePeriodMs: 0,
    connections: 0,
    allow: noItems,
    authSecret: '',
    authSecretId: '',
    maxBodyBytes: 0,
    redirectFrom: noItems,
    redirectTo: '',
    forwardAuth: undefined,
    unnamedTls: UnnamedTls.tlsNamed,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.rateRequests = reader.uint32('rateRequests');
        break;
      case 16:
        value.ratePeriodMs = reader.uint32('ratePeriodMs');
        break;
      case 24:
        value.connections = reader.uint32('connections');
        break;
      case 34:
        value.allow = reader.added('allow', value.allow, reader.string('allow'));
        break;
      case 42:
        value.authSecret = reader.string('authSecret');
        break;
      case 50:
        value.authSecretId = reader.string('authSecretId');
        break;
      case 56:
        value.maxBodyBytes = reader.uint64('maxBodyBytes');
        break;
      case 66:
        value.redirectFrom = reader.added('redirectFrom', value.redirectFrom, reader.string('redirectFrom'));
        break;
      case 74:
        value.redirectTo = reader.string('redirectTo');
        break;
      case 82: {
        const outerEnd = reader.enter('forwardAuth');
        value.forwardAuth = readForwardAuth(reader);
        reader.leave(outerEnd);
        break;
      }
      case 160:
        value.unnamedTls = reader.int32('unnamedTls') as UnnamedTls;
        break;
      default:
        unknown = reader.skip(tag, routeGuardsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The login service that the proxy asks about each request. */
export interface ForwardAuth {
  /** The service's name. The proxy reaches its tasks through its route with `port`, which may have no hosts. */
  readonly service: string;
  readonly port: number;
  /** The path and query that the service is asked for. */
  readonly path: string;
  /** The headers that the proxy copies from the service's answer to the request. */
  readonly headers: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ForwardAuth of `fields`, with defaults for the rest. */
export function newForwardAuth(fields: Partial<ForwardAuth> = {}): ForwardAuth {
  const value: ForwardAuth = {
    service: fields.service ?? '',
    port: fields.port ?? 0,
    path: fields.path ?? '',
    headers: fields.headers ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeForwardAuth(value: ForwardAuth): Uint8Array {
  const writer = new Writer();
  writeForwardAuth(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeForwardAuth(bytes: Uint8Array): ForwardAuth {
  return readForwardAuth(new Reader(bytes, 'ForwardAuth'));
}

export function writeForwardAuth(writer: Writer, value: ForwardAuth): void {
  if (value.service !== '') writer.string(10, value.service);
  if (value.port !== 0) writer.uint32(16, value.port, 'ForwardAuth.port');
  if (value.path !== '') writer.string(26, value.path);
  for (const item of value.headers) writer.string(34, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const forwardAuthFields: readonly number[] = [1, 2, 3, 4];

export function readForwardAuth(reader: Reader): ForwardAuth {
  const value: Draft<ForwardAuth> = {
    service: '',
    port: 0,
    path: '',
    headers: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.service = reader.string('service');
        break;
      case 16:
        value.port = reader.uint32('port');
        break;
      case 26:
        value.path = reader.string('path');
        break;
      case 34:
        value.headers = reader.added('headers', value.headers, reader.string('headers'));
        break;
      default:
        unknown = reader.skip(tag, forwardAuthFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** One line of the secret that `shoal.http.auth` names. Nodes keep it in memory only. */
export interface RouteUser {
  readonly name: string;
  /** A password hash as `htpasswd` writes it, or the password itself. */
  readonly password: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RouteUser of `fields`, with defaults for the rest. */
export function newRouteUser(fields: Partial<RouteUser> = {}): RouteUser {
  const value: RouteUser = {
    name: fields.name ?? '',
    password: fields.password ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRouteUser(value: RouteUser): Uint8Array {
  const writer = new Writer();
  writeRouteUser(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRouteUser(bytes: Uint8Array): RouteUser {
  return readRouteUser(new Reader(bytes, 'RouteUser'));
}

export function writeRouteUser(writer: Writer, value: RouteUser): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.password !== '') writer.string(18, value.password);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const routeUserFields: readonly number[] = [1, 2];

export function readRouteUser(reader: Reader): RouteUser {
  const value: Draft<RouteUser> = {
    name: '',
    password: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.password = reader.string('password');
        break;
      default:
        unknown = reader.skip(tag, routeUserFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export type ServiceModeMode =
  | { readonly kind: 'replicated'; readonly value: ReplicatedMode }
  | { readonly kind: 'global'; readonly value: GlobalMode }
  | { readonly kind: 'replicatedJob'; readonly value: ReplicatedJobMode }
  | { readonly kind: 'globalJob'; readonly value: GlobalJobMode };

export interface ServiceMode {
  readonly mode: ServiceModeMode | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ServiceMode of `fields`, with defaults for the rest. */
export function newServiceMode(fields: Partial<ServiceMode> = {}): ServiceMode {
  const value: ServiceMode = {
    mode: fields.mode,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeServiceMode(value: ServiceMode): Uint8Array {
  const writer = new Writer();
  writeServiceMode(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeServiceMode(bytes: Uint8Array): ServiceMode {
  return readServiceMode(new Reader(bytes, 'ServiceMode'));
}

export function writeServiceMode(writer: Writer, value: ServiceMode): void {
  switch (value.mode?.kind) {
    case 'replicated': {
      const mark = writer.begin(10);
      writeReplicatedMode(writer, value.mode.value);
      writer.finish(mark);
      break;
    }
    case 'global': {
      const mark = writer.begin(18);
      writeGlobalMode(writer, value.mode.value);
      writer.finish(mark);
      break;
    }
    case 'replicatedJob': {
      const mark = writer.begin(26);
      writeReplicatedJobMode(writer, value.mode.value);
      writer.finish(mark);
      break;
    }
    case 'globalJob': {
      const mark = writer.begin(34);
      writeGlobalJobMode(writer, value.mode.value);
      writer.finish(mark);
      break;
    }
    case undefined:
      break;
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const serviceModeFields: readonly number[] = [1, 2, 3, 4];

export function readServiceMode(reader: Reader): ServiceMode {
  const value: Draft<ServiceMode> = {
    mode: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('replicated');
        value.mode = { kind: 'replicated', value: readReplicatedMode(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('global');
        value.mode = { kind: 'global', value: readGlobalMode(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('replicatedJob');
        value.mode = { kind: 'replicatedJob', value: readReplicatedJobMode(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('globalJob');
        value.mode = { kind: 'globalJob', value: readGlobalJobMode(reader) };
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, serviceModeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReplicatedMode {
  readonly replicas: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReplicatedMode of `fields`, with defaults for the rest. */
export function newReplicatedMode(fields: Partial<ReplicatedMode> = {}): ReplicatedMode {
  const value: ReplicatedMode = {
    replicas: fields.replicas ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReplicatedMode(value: ReplicatedMode): Uint8Array {
  const writer = new Writer();
  writeReplicatedMode(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReplicatedMode(bytes: Uint8Array): ReplicatedMode {
  return readReplicatedMode(new Reader(bytes, 'ReplicatedMode'));
}

export function writeReplicatedMode(writer: Writer, value: ReplicatedMode): void {
  if (value.replicas !== 0) writer.uint64(8, value.replicas, 'ReplicatedMode.replicas');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const replicatedModeFields: readonly number[] = [1];

export function readReplicatedMode(reader: Reader): ReplicatedMode {
  const value: Draft<ReplicatedMode> = {
    replicas: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.replicas = reader.uint64('replicas');
        break;
      default:
        unknown = reader.skip(tag, replicatedModeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface GlobalMode {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A GlobalMode of `fields`, with defaults for the rest. */
export function newGlobalMode(fields: Partial<GlobalMode> = {}): GlobalMode {
  const value: GlobalMode = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeGlobalMode(value: GlobalMode): Uint8Array {
  const writer = new Writer();
  writeGlobalMode(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeGlobalMode(bytes: Uint8Array): GlobalMode {
  return readGlobalMode(new Reader(bytes, 'GlobalMode'));
}

export function writeGlobalMode(writer: Writer, value: GlobalMode): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const globalModeFields: readonly number[] = [];

export function readGlobalMode(reader: Reader): GlobalMode {
  const value: Draft<GlobalMode> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, globalModeFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReplicatedJobMode {
  readonly maxConcurrent: number;
  readonly totalCompletions: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReplicatedJobMode of `fields`, with defaults for the rest. */
export function newReplicatedJobMode(fields: Partial<ReplicatedJobMode> = {}): ReplicatedJobMode {
  const value: ReplicatedJobMode = {
    maxConcurrent: fields.maxConcurrent ?? 0,
    totalCompletions: fields.totalCompletions ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReplicatedJobMode(value: ReplicatedJobMode): Uint8Array {
  const writer = new Writer();
  writeReplicatedJobMode(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReplicatedJobMode(bytes: Uint8Array): ReplicatedJobMode {
  return readReplicatedJobMode(new Reader(bytes, 'ReplicatedJobMode'));
}

export function writeReplicatedJobMode(writer: Writer, value: ReplicatedJobMode): void {
  if (value.maxConcurrent !== 0) writer.uint64(8, value.maxConcurrent, 'ReplicatedJobMode.maxConcurrent');
  if (value.totalCompletions !== 0) writer.uint64(16, value.totalCompletions, 'ReplicatedJobMode.totalCompletions');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const replicatedJobModeFields: readonly number[] = [1, 2];

export function readReplicatedJobMode(reader: Reader): ReplicatedJobMode {
  const value: Draft<ReplicatedJobMode> = {
    maxConcurrent: 0,
    totalCompletions: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.maxConcurrent = reader.uint64('maxConcurrent');
        break;
      case 16:
        value.totalCompletions = reader.uint64('totalCompletions');
        break;
      default:
        unknown = reader.skip(tag, replicatedJobModeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface GlobalJobMode {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A GlobalJobMode of `fields`, with defaults for the rest. */
export function newGlobalJobMode(fields: Partial<GlobalJobMode> = {}): GlobalJobMode {
  const value: GlobalJobMode = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeGlobalJobMode(value: GlobalJobMode): Uint8Array {
  const writer = new Writer();
  writeGlobalJobMode(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeGlobalJobMode(bytes: Uint8Array): GlobalJobMode {
  return readGlobalJobMode(new Reader(bytes, 'GlobalJobMode'));
}

export function writeGlobalJobMode(writer: Writer, value: GlobalJobMode): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const globalJobModeFields: readonly number[] = [];

export function readGlobalJobMode(reader: Reader): GlobalJobMode {
  const value: Draft<GlobalJobMode> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, globalJobModeFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface UpdateConfig {
  /** Slots replaced at the same time; 0 = all. */
  readonly parallelism: number;
  readonly delayNs: number;
  readonly failureAction: UpdateFailureAction;
  readonly monitorNs: number;
  readonly maxFailureRatio: number;
  readonly order: UpdateOrder;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A UpdateConfig of `fields`, with defaults for the rest. */
export function newUpdateConfig(fields: Partial<UpdateConfig> = {}): UpdateConfig {
  const value: UpdateConfig = {
    parallelism: fields.parallelism ?? 0,
    delayNs: fields.delayNs ?? 0,
    failureAction: fields.failureAction ?? UpdateFailureAction.updatePause,
    monitorNs: fields.monitorNs ?? 0,
    maxFailureRatio: fields.maxFailureRatio ?? 0,
    order: fields.order ?? UpdateOrder.stopFirst,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeUpdateConfig(value: UpdateConfig): Uint8Array {
  const writer = new Writer();
  writeUpdateConfig(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeUpdateConfig(bytes: Uint8Array): UpdateConfig {
  return readUpdateConfig(new Reader(bytes, 'UpdateConfig'));
}

export function writeUpdateConfig(writer: Writer, value: UpdateConfig): void {
  if (value.parallelism !== 0) writer.uint64(8, value.parallelism, 'UpdateConfig.parallelism');
  if (value.delayNs !== 0) writer.int64(16, value.delayNs, 'UpdateConfig.delayNs');
  if (value.failureAction !== UpdateFailureAction.updatePause) writer.int32(24, value.failureAction, 'UpdateConfig.failureAction');
  if (value.monitorNs !== 0) writer.int64(32, value.monitorNs, 'UpdateConfig.monitorNs');
  if (!Object.is(value.maxFailureRatio, 0)) writer.double(41, value.maxFailureRatio);
  if (value.order !== UpdateOrder.stopFirst) writer.int32(48, value.order, 'UpdateConfig.order');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const updateConfigFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readUpdateConfig(reader: Reader): UpdateConfig {
  const value: Draft<UpdateConfig> = {
    parallelism: 0,
    delayNs: 0,
    failureAction: UpdateFailureAction.updatePause,
    monitorNs: 0,
    maxFailureRatio: 0,
    order: UpdateOrder.stopFirst,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.parallelism = reader.uint64('parallelism');
        break;
      case 16:
        value.delayNs = reader.int64('delayNs');
        break;
      case 24:
        value.failureAction = reader.int32('failureAction') as UpdateFailureAction;
        break;
      case 32:
        value.monitorNs = reader.int64('monitorNs');
        break;
      case 41:
        value.maxFailureRatio = reader.double('maxFailureRatio');
        break;
      case 48:
        value.order = reader.int32('order') as UpdateOrder;
        break;
      default:
        unknown = reader.skip(tag, updateConfigFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PortConfig {
  readonly name: string;
  readonly protocol: PortProtocol;
  readonly targetPort: number;
  /** The published port; 0 = assign one from the dynamic range. */
  readonly publishedPort: number;
  readonly publishMode: PublishMode;
  /** The host addresses on which the port is open; empty = all. The control API sets them from `shoal.ports.address`. */
  readonly addresses: readonly string[];
  /** Containers reach the port on every address of the nodes, whatever `addresses` says. Needs the feature `privatePorts`. */
  readonly admitsContainers: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PortConfig of `fields`, with defaults for the rest. */
export function newPortConfig(fields: Partial<PortConfig> = {}): PortConfig {
  const value: PortConfig = {
    name: fields.name ?? '',
    protocol: fields.protocol ?? PortProtocol.tcp,
    targetPort: fields.targetPort ?? 0,
    publishedPort: fields.publishedPort ?? 0,
    publishMode: fields.publishMode ?? PublishMode.ingress,
    addresses: fields.addresses ?? noItems,
    admitsContainers: fields.admitsContainers ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePortConfig(value: PortConfig): Uint8Array {
  const writer = new Writer();
  writePortConfig(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePortConfig(bytes: Uint8Array): PortConfig {
  return readPortConfig(new Reader(bytes, 'PortConfig'));
}

export function writePortConfig(writer: Writer, value: PortConfig): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.protocol !== PortProtocol.tcp) writer.int32(16, value.protocol, 'PortConfig.protocol');
  if (value.targetPort !== 0) writer.uint32(24, value.targetPort, 'PortConfig.targetPort');
  if (value.publishedPort !== 0) writer.uint32(32, value.publishedPort, 'PortConfig.publishedPort');
  if (value.publishMode !== PublishMode.ingress) writer.int32(40, value.publishMode, 'PortConfig.publishMode');
  for (const item of value.addresses) writer.string(50, item);
  if (value.admitsContainers) writer.bool(56, value.admitsContainers);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const portConfigFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readPortConfig(reader: Reader): PortConfig {
  const value: Draft<PortConfig> = {
    name: '',
    protocol: PortProtocol.tcp,
    targetPort: 0,
    publishedPort: 0,
    publishMode: PublishMode.ingress,
    addresses: noItems,
    admitsContainers: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 16:
        value.protocol = reader.int32('protocol') as PortProtocol;
        break;
      case 24:
        value.targetPort = reader.uint32('targetPort');
        break;
      case 32:
        value.publishedPort = reader.uint32('publishedPort');
        break;
      case 40:
        value.publishMode = reader.int32('publishMode') as PublishMode;
        break;
      case 50:
        value.addresses = reader.added('addresses', value.addresses, reader.string('addresses'));
        break;
      case 56:
        value.admitsContainers = reader.bool('admitsContainers');
        break;
      default:
        unknown = reader.skip(tag, portConfigFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface EndpointSpec {
  readonly mode: EndpointMode;
  readonly ports: readonly PortConfig[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A EndpointSpec of `fields`, with defaults for the rest. */
export function newEndpointSpec(fields: Partial<EndpointSpec> = {}): EndpointSpec {
  const value: EndpointSpec = {
    mode: fields.mode ?? EndpointMode.vip,
    ports: fields.ports ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeEndpointSpec(value: EndpointSpec): Uint8Array {
  const writer = new Writer();
  writeEndpointSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeEndpointSpec(bytes: Uint8Array): EndpointSpec {
  return readEndpointSpec(new Reader(bytes, 'EndpointSpec'));
}

export function writeEndpointSpec(writer: Writer, value: EndpointSpec): void {
  if (value.mode !== EndpointMode.vip) writer.int32(8, value.mode, 'EndpointSpec.mode');
  for (const item of value.ports) {
    const mark = writer.begin(18);
    writePortConfig(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const endpointSpecFields: readonly number[] = [1, 2];

export function readEndpointSpec(reader: Reader): EndpointSpec {
  const value: Draft<EndpointSpec> = {
    mode: EndpointMode.vip,
    ports: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.mode = reader.int32('mode') as EndpointMode;
        break;
      case 18: {
        const outerEnd = reader.enter('ports');
        value.ports = reader.added('ports', value.ports, readPortConfig(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, endpointSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TaskSpec {
  readonly container: ContainerSpec | undefined;
  readonly limits: ResourceLimits | undefined;
  readonly reservations: ResourceReservations | undefined;
  readonly restart: RestartPolicy | undefined;
  readonly placement: Placement | undefined;
  readonly networks: readonly NetworkAttachmentConfig[];
  readonly logDriver: LogDriver | undefined;
  /** Counter that `service update --force` increments to make the task spec differ. */
  readonly forceUpdate: number;
  readonly runtime: string;
  /** Swap on top of the memory limit; -1 = unlimited, absent = the engine's default. */
  readonly swapBytes: number | undefined;
  readonly memorySwappiness: number | undefined;
  /** The exact `force_update` in decimal, where it exceeds 2^53 - 1. That field then holds the bound. */
  readonly forceUpdateDigits: string;
  /** The task connects only within its networks. The manager sets it from `StackCopy`. */
  readonly isIsolated: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskSpec of `fields`, with defaults for the rest. */
export function newTaskSpec(fields: Partial<TaskSpec> = {}): TaskSpec {
  const value: TaskSpec = {
    container: fields.container,
    limits: fields.limits,
    reservations: fields.reservations,
    restart: fields.restart,
    placement: fields.placement,
    networks: fields.networks ?? noItems,
    logDriver: fields.logDriver,
    forceUpdate: fields.forceUpdate ?? 0,
    runtime: fields.runtime ?? '',
    swapBytes: fields.swapBytes,
    memorySwappiness: fields.memorySwappiness,
    forceUpdateDigits: fields.forceUpdateDigits ?? '',
    isIsolated: fields.isIsolated ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskSpec(value: TaskSpec): Uint8Array {
  const writer = new Writer();
  writeTaskSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskSpec(bytes: Uint8Array): TaskSpec {
  return readTaskSpec(new Reader(bytes, 'TaskSpec'));
}

export function writeTaskSpec(writer: Writer, value: TaskSpec): void {
  if (value.container !== undefined) {
    const mark = writer.begin(10);
    writeContainerSpec(writer, value.container);
    writer.finish(mark);
  }
  if (value.limits !== undefined) {
    const mark = writer.begin(18);
    writeResourceLimits(writer, value.limits);
    writer.finish(mark);
  }
  if (value.reservations !== undefined) {
    const mark = writer.begin(26);
    writeResourceReservations(writer, value.reservations);
    writer.finish(mark);
  }
  if (value.restart !== undefined) {
    const mark = writer.begin(34);
    writeRestartPolicy(writer, value.restart);
    writer.finish(mark);
  }
  if (value.placement !== undefined) {
    const mark = writer.begin(42);
    writePlacement(writer, value.placement);
    writer.finish(mark);
  }
  for (const item of value.networks) {
    const mark = writer.begin(50);
    writeNetworkAttachmentConfig(writer, item);
    writer.finish(mark);
  }
  if (value.logDriver !== undefined) {
    const mark = writer.begin(58);
    writeLogDriver(writer, value.logDriver);
    writer.finish(mark);
  }
  if (value.forceUpdate !== 0) writer.uint64(64, value.forceUpdate, 'TaskSpec.forceUpdate');
  if (value.runtime !== '') writer.string(74, value.runtime);
  if (value.swapBytes !== undefined) writer.int64(80, value.swapBytes, 'TaskSpec.swapBytes');
  if (value.memorySwappiness !== undefined) writer.int64(88, value.memorySwappiness, 'TaskSpec.memorySwappiness');
  if (value.forceUpdateDigits !== '') writer.string(122, value.forceUpdateDigits);
  if (value.isIsolated) writer.bool(6720, value.isIsolated);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskSpecFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 15, 840];

export function readTaskSpec(reader: Reader): TaskSpec {
  const value: Draft<TaskSpec> = {
    container: undefined,
    limits: undefined,
    reservations: undefined,
    restart: undefined,
    placement: undefined,
    networks: noItems,
    logDriver: undefined,
    forceUpdate: 0,
    runtime: '',
    swapBytes: undefined,
    memorySwappiness: undefined,
    forceUpdateDigits: '',
    isIsolated: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('container');
        value.container = readContainerSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('limits');
        value.limits = readResourceLimits(reader);
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('reservations');
        value.reservations = readResourceReservations(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('restart');
        value.restart = readRestartPolicy(reader);
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('placement');
        value.placement = readPlacement(reader);
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('networks');
        value.networks = reader.added('networks', value.networks, readNetworkAttachmentConfig(reader));
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('logDriver');
        value.logDriver = readLogDriver(reader);
        reader.leave(outerEnd);
        break;
      }
      case 64:
        value.forceUpdate = reader.uint64('forceUpdate');
        break;
      case 74:
        value.runtime = reader.string('runtime');
        break;
      case 80:
        value.swapBytes = reader.int64('swapBytes');
        break;
      case 88:
        value.memorySwappiness = reader.int64('memorySwappiness');
        break;
      case 122:
        value.forceUpdateDigits = reader.string('forceUpdateDigits');
        break;
      case 6720:
        value.isIsolated = reader.bool('isIsolated');
        break;
      default:
        unknown = reader.skip(tag, taskSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ResourceLimits {
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  readonly pids: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ResourceLimits of `fields`, with defaults for the rest. */
export function newResourceLimits(fields: Partial<ResourceLimits> = {}): ResourceLimits {
  const value: ResourceLimits = {
    nanoCpus: fields.nanoCpus ?? 0,
    memoryBytes: fields.memoryBytes ?? 0,
    pids: fields.pids ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeResourceLimits(value: ResourceLimits): Uint8Array {
  const writer = new Writer();
  writeResourceLimits(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeResourceLimits(bytes: Uint8Array): ResourceLimits {
  return readResourceLimits(new Reader(bytes, 'ResourceLimits'));
}

export function writeResourceLimits(writer: Writer, value: ResourceLimits): void {
  if (value.nanoCpus !== 0) writer.int64(8, value.nanoCpus, 'ResourceLimits.nanoCpus');
  if (value.memoryBytes !== 0) writer.int64(16, value.memoryBytes, 'ResourceLimits.memoryBytes');
  if (value.pids !== 0) writer.int64(24, value.pids, 'ResourceLimits.pids');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const resourceLimitsFields: readonly number[] = [1, 2, 3];

export function readResourceLimits(reader: Reader): ResourceLimits {
  const value: Draft<ResourceLimits> = {
    nanoCpus: 0,
    memoryBytes: 0,
    pids: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.nanoCpus = reader.int64('nanoCpus');
        break;
      case 16:
        value.memoryBytes = reader.int64('memoryBytes');
        break;
      case 24:
        value.pids = reader.int64('pids');
        break;
      default:
        unknown = reader.skip(tag, resourceLimitsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ResourceReservations {
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  readonly genericResources: readonly GenericResource[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ResourceReservations of `fields`, with defaults for the rest. */
export function newResourceReservations(fields: Partial<ResourceReservations> = {}): ResourceReservations {
  const value: ResourceReservations = {
    nanoCpus: fields.nanoCpus ?? 0,
    memoryBytes: fields.memoryBytes ?? 0,
    genericResources: fields.genericResources ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeResourceReservations(value: ResourceReservations): Uint8Array {
  const writer = new Writer();
  writeResourceReservations(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeResourceReservations(bytes: Uint8Array): ResourceReservations {
  return readResourceReservations(new Reader(bytes, 'ResourceReservations'));
}

export function writeResourceReservations(writer: Writer, value: ResourceReservations): void {
  if (value.nanoCpus !== 0) writer.int64(8, value.nanoCpus, 'ResourceReservations.nanoCpus');
  if (value.memoryBytes !== 0) writer.int64(16, value.memoryBytes, 'ResourceReservations.memoryBytes');
  for (const item of value.genericResources) {
    const mark = writer.begin(26);
    writeGenericResource(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const resourceReservationsFields: readonly number[] = [1, 2, 3];

export function readResourceReservations(reader: Reader): ResourceReservations {
  const value: Draft<ResourceReservations> = {
    nanoCpus: 0,
    memoryBytes: 0,
    genericResources: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.nanoCpus = reader.int64('nanoCpus');
        break;
      case 16:
        value.memoryBytes = reader.int64('memoryBytes');
        break;
      case 26: {
        const outerEnd = reader.enter('genericResources');
        value.genericResources = reader.added('genericResources', value.genericResources, readGenericResource(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, resourceReservationsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** An amount of a user-defined resource, or one named unit of it. */
export interface GenericResource {
  readonly kind: string;
  /** Empty for a discrete resource. */
  readonly name: string;
  /** 1 for a named resource. */
  readonly count: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A GenericResource of `fields`, with defaults for the rest. */
export function newGenericResource(fields: Partial<GenericResource> = {}): GenericResource {
  const value: GenericResource = {
    kind: fields.kind ?? '',
    name: fields.name ?? '',
    count: fields.count ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeGenericResource(value: GenericResource): Uint8Array {
  const writer = new Writer();
  writeGenericResource(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeGenericResource(bytes: Uint8Array): GenericResource {
  return readGenericResource(new Reader(bytes, 'GenericResource'));
}

export function writeGenericResource(writer: Writer, value: GenericResource): void {
  if (value.kind !== '') writer.string(10, value.kind);
  if (value.name !== '') writer.string(18, value.name);
  if (value.count !== 0) writer.int64(24, value.count, 'GenericResource.count');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const genericResourceFields: readonly number[] = [1, 2, 3];

export function readGenericResource(reader: Reader): GenericResource {
  const value: Draft<GenericResource> = {
    kind: '',
    name: '',
    count: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.kind = reader.string('kind');
        break;
      case 18:
        value.name = reader.string('name');
        break;
      case 24:
        value.count = reader.int64('count');
        break;
      default:
        unknown = reader.skip(tag, genericResourceFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RestartPolicy {
  readonly condition: RestartCondition;
  /** Delay before a restart, in nanoseconds; absent = 5 s. */
  readonly delayNs: number | undefined;
  readonly maxAttempts: number | undefined;
  readonly windowNs: number | undefined;
  /** The exact `max_attempts` in decimal, where it exceeds 2^53 - 1. That field then holds the bound. */
  readonly maxAttemptsDigits: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RestartPolicy of `fields`, with defaults for the rest. */
export function newRestartPolicy(fields: Partial<RestartPolicy> = {}): RestartPolicy {
  const value: RestartPolicy = {
    condition: fields.condition ?? RestartCondition.restartAny,
    delayNs: fields.delayNs,
    maxAttempts: fields.maxAttempts,
    windowNs: fields.windowNs,
    maxAttemptsDigits: fields.maxAttemptsDigits ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRestartPolicy(value: RestartPolicy): Uint8Array {
  const writer = new Writer();
  writeRestartPolicy(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRestartPolicy(bytes: Uint8Array): RestartPolicy {
  return readRestartPolicy(new Reader(bytes, 'RestartPolicy'));
}

export function writeRestartPolicy(writer: Writer, value: RestartPolicy): void {
  if (value.condition !== RestartCondition.restartAny) writer.int32(8, value.condition, 'RestartPolicy.condition');
  if (value.delayNs !== undefined) writer.int64(16, value.delayNs, 'RestartPolicy.delayNs');
  if (value.maxAttempts !== undefined) writer.uint64(24, value.maxAttempts, 'RestartPolicy.maxAttempts');
  if (value.windowNs !== undefined) writer.int64(32, value.windowNs, 'RestartPolicy.windowNs');
  if (value.maxAttemptsDigits !== '') writer.string(42, value.maxAttemptsDigits);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const restartPolicyFields: readonly number[] = [1, 2, 3, 4, 5];

export function readRestartPolicy(reader: Reader): RestartPolicy {
  const value: Draft<RestartPolicy> = {
    condition: RestartCondition.restartAny,
    delayNs: undefined,
    maxAttempts: undefined,
    windowNs: undefined,
    maxAttemptsDigits: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.condition = reader.int32('condition') as RestartCondition;
        break;
      case 16:
        value.delayNs = reader.int64('delayNs');
        break;
      case 24:
        value.maxAttempts = reader.uint64('maxAttempts');
        break;
      case 32:
        value.windowNs = reader.int64('windowNs');
        break;
      case 42:
        value.maxAttemptsDigits = reader.string('maxAttemptsDigits');
        break;
      default:
        unknown = reader.skip(tag, restartPolicyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Placement {
  readonly constraints: readonly string[];
  /** Label paths to spread over, as `node.labels.zone`. */
  readonly spreadPreferences: readonly string[];
  readonly maxReplicas: number;
  readonly platforms: readonly Platform[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Placement of `fields`, with defaults for the rest. */
export function newPlacement(fields: Partial<Placement> = {}): Placement {
  const value: Placement = {
    constraints: fields.constraints ?? noItems,
    spreadPreferences: fields.spreadPreferences ?? noItems,
    maxReplicas: fields.maxReplicas ?? 0,
    platforms: fields.platforms ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePlacement(value: Placement): Uint8Array {
  const writer = new Writer();
  writePlacement(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePlacement(bytes: Uint8Array): Placement {
  return readPlacement(new Reader(bytes, 'Placement'));
}

export function writePlacement(writer: Writer, value: Placement): void {
  for (const item of value.constraints) writer.string(10, item);
  for (const item of value.spreadPreferences) writer.string(18, item);
  if (value.maxReplicas !== 0) writer.uint64(24, value.maxReplicas, 'Placement.maxReplicas');
  for (const item of value.platforms) {
    const mark = writer.begin(34);
    writePlatform(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const placementFields: readonly number[] = [1, 2, 3, 4];

export function readPlacement(reader: Reader): Placement {
  const value: Draft<Placement> = {
    constraints: noItems,
    spreadPreferences: noItems,
    maxReplicas: 0,
    platforms: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.constraints = reader.added('constraints', value.constraints, reader.string('constraints'));
        break;
      case 18:
        value.spreadPreferences = reader.added('spreadPreferences', value.spreadPreferences, reader.string('spreadPreferences'));
        break;
      case 24:
        value.maxReplicas = reader.uint64('maxReplicas');
        break;
      case 34: {
        const outerEnd = reader.enter('platforms');
        value.platforms = reader.added('platforms', value.platforms, readPlatform(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, placementFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Platform {
  readonly architecture: string;
  readonly os: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Platform of `fields`, with defaults for the rest. */
export function newPlatform(fields: Partial<Platform> = {}): Platform {
  const value: Platform = {
    architecture: fields.architecture ?? '',
    os: fields.os ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePlatform(value: Platform): Uint8Array {
  const writer = new Writer();
  writePlatform(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePlatform(bytes: Uint8Array): Platform {
  return readPlatform(new Reader(bytes, 'Platform'));
}

export function writePlatform(writer: Writer, value: Platform): void {
  if (value.architecture !== '') writer.string(10, value.architecture);
  if (value.os !== '') writer.string(18, value.os);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const platformFields: readonly number[] = [1, 2];

export function readPlatform(reader: Reader): Platform {
  const value: Draft<Platform> = {
    architecture: '',
    os: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.architecture = reader.string('architecture');
        break;
      case 18:
        value.os = reader.string('os');
        break;
      default:
        unknown = reader.skip(tag, platformFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NetworkAttachmentConfig {
  /** Network id. */
  readonly target: string;
  readonly aliases: readonly string[];
  readonly driverOptions: ReadonlyMap<string, string>;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NetworkAttachmentConfig of `fields`, with defaults for the rest. */
export function newNetworkAttachmentConfig(fields: Partial<NetworkAttachmentConfig> = {}): NetworkAttachmentConfig {
  const value: NetworkAttachmentConfig = {
    target: fields.target ?? '',
    aliases: fields.aliases ?? noItems,
    driverOptions: fields.driverOptions ?? noEntries,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNetworkAttachmentConfig(value: NetworkAttachmentConfig): Uint8Array {
  const writer = new Writer();
  writeNetworkAttachmentConfig(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNetworkAttachmentConfig(bytes: Uint8Array): NetworkAttachmentConfig {
  return readNetworkAttachmentConfig(new Reader(bytes, 'NetworkAttachmentConfig'));
}

export function writeNetworkAttachmentConfig(writer: Writer, value: NetworkAttachmentConfig): void {
  if (value.target !== '') writer.string(10, value.target);
  for (const item of value.aliases) writer.string(18, item);
  writer.stringMap(26, value.driverOptions);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const networkAttachmentConfigFields: readonly number[] = [1, 2, 3];

export function readNetworkAttachmentConfig(reader: Reader): NetworkAttachmentConfig {
  const value: Draft<NetworkAttachmentConfig> = {
    target: '',
    aliases: noItems,
    driverOptions: noEntries,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.target = reader.string('target');
        break;
      case 18:
        value.aliases = reader.added('aliases', value.aliases, reader.string('aliases'));
        break;
      case 26:
        value.driverOptions = reader.stringEntry('driverOptions', value.driverOptions);
        break;
      default:
        unknown = reader.skip(tag, networkAttachmentConfigFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface LogDriver {
  readonly name: string;
  readonly options: ReadonlyMap<string, string>;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogDriver of `fields`, with defaults for the rest. */
export function newLogDriver(fields: Partial<LogDriver> = {}): LogDriver {
  const value: LogDriver = {
    name: fields.name ?? '',
    options: fields.options ?? noEntries,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogDriver(value: LogDriver): Uint8Array {
  const writer = new Writer();
  writeLogDriver(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogDriver(bytes: Uint8Array): LogDriver {
  return readLogDriver(new Reader(bytes, 'LogDriver'));
}

export function writeLogDriver(writer: Writer, value: LogDriver): void {
  if (value.name !== '') writer.string(10, value.name);
  writer.stringMap(18, value.options);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logDriverFields: readonly number[] = [1, 2];

export function readLogDriver(reader: Reader): LogDriver {
  const value: Draft<LogDriver> = {
    name: '',
    options: noEntries,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.options = reader.stringEntry('options', value.options);
        break;
      default:
        unknown = reader.skip(tag, logDriverFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ContainerSpec {
  readonly image: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly hostname: string;
  readonly env: readonly string[];
  readonly dir: string;
  readonly user: string;
  readonly groups: readonly string[];
  readonly init: boolean | undefined;
  readonly stopSignal: string;
  readonly tty: boolean;
  readonly openStdin: boolean;
  readonly readOnly: boolean;
  readonly mounts: readonly Mount[];
  /** Time between the stop signal and SIGKILL, in nanoseconds; absent = 10 s. */
  readonly stopGracePeriodNs: number | undefined;
  readonly healthcheck: HealthConfig | undefined;
  /** Lines of /etc/hosts in the form "address name [name ...]". */
  readonly hosts: readonly string[];
  readonly dns: DnsConfig | undefined;
  readonly sysctls: ReadonlyMap<string, string>;
  readonly capabilityAdd: readonly string[];
  readonly capabilityDrop: readonly string[];
  readonly ulimits: readonly Ulimit[];
  readonly oomScoreAdj: number;
  /** `X-Registry-Auth` of the request, as it came. Never returned by the API. */
  readonly registryAuth: string;
  readonly isolation: string;
  readonly secrets: readonly FileReference[];
  readonly configs: readonly FileReference[];
  readonly privileges: Privileges | undefined;
  /** The `shoal.container.*` labels that are in effect. The manager derives them when it accepts the spec; workers never read the labels. */
  readonly hostOptions: ReadonlyMap<string, string>;
  /** The digest in `image` is the id of a pushed image, which nodes fetch from each other. Only the control API sets it. */
  readonly pushedImage: boolean;
  /** The entries of the label `shoal.files` that are in effect. Only the control API sets them. */
  readonly trees: readonly TreeMount[];
  /** The `shoal.share.*` labels that are in effect. Only the control API sets them. */
  readonly shares: readonly Share[];
  /** The `shoal.hooks.*` labels that are in effect, in the order in which they run. Only the control API sets them. */
  readonly hooks: readonly Hook[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ContainerSpec of `fields`, with defaults for the rest. */
export function newContainerSpec(fields: Partial<ContainerSpec> = {}): ContainerSpec {
  const value: ContainerSpec = {
    image: fields.image ?? '',
    labels: fields.labels ?? noEntries,
    command: fields.command ?? noItems,
    args: fields.args ?? noItems,
    hostname: fields.hostname ?? '',
    env: fields.env ?? noItems,
    dir: fields.dir ?? '',
    user: fields.user ?? '',
    groups: fields.groups ?? noItems,
    init: fields.init,
    stopSignal: fields.stopSignal ?? '',
    tty: fields.tty ?? false,
    openStdin: fields.openStdin ?? false,
    readOnly: fields.readOnly ?? false,
    mounts: fields.mounts ?? noItems,
    stopGracePeriodNs: fields.stopGracePeriodNs,
    healthcheck: fields.healthcheck,
    hosts: fields.hosts ?? noItems,
    dns: fields.dns,
    sysctls: fields.sysctls ?? noEntries,
    capabilityAdd: fields.capabilityAdd ?? noItems,
    capabilityDrop: fields.capabilityDrop ?? noItems,
    ulimits: fields.ulimits ?? noItems,
    oomScoreAdj: fields.oomScoreAdj ?? 0,
    registryAuth: fields.registryAuth ?? '',
    isolation: fields.isolation ?? '',
    secrets: fields.secrets ?? noItems,
    configs: fields.configs ?? noItems,
    privileges: fields.privileges,
    hostOptions: fields.hostOptions ?? noEntries,
    pushedImage: fields.pushedImage ?? false,
    trees: fields.trees ?? noItems,
    shares: fields.shares ?? noItems,
    hooks: fields.hooks ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeContainerSpec(value: ContainerSpec): Uint8Array {
  const writer = new Writer();
  writeContainerSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeContainerSpec(bytes: Uint8Array): ContainerSpec {
  return readContainerSpec(new Reader(bytes, 'ContainerSpec'));
}

export function writeContainerSpec(writer: Writer, value: ContainerSpec): void {
  if (value.image !== '') writer.string(10, value.image);
  writer.stringMap(18, value.labels);
  for (const item of value.command) writer.string(26, item);
  for (const item of value.args) writer.string(34, item);
  if (value.hostname !== '') writer.string(42, value.hostname);
  for (const item of value.env) writer.string(50, item);
  if (value.dir !== '') writer.string(58, value.dir);
  if (value.user !== '') writer.string(66, value.user);
  for (const item of value.groups) writer.string(74, item);
  if (value.init !== undefined) writer.bool(80, value.init);
  if (value.stopSignal !== '') writer.string(90, value.stopSignal);
  if (value.tty) writer.bool(96, value.tty);
  if (value.openStdin) writer.bool(104, value.openStdin);
  if (value.readOnly) writer.bool(112, value.readOnly);
  for (const item of value.mounts) {
    const mark = writer.begin(122);
    writeMount(writer, item);
    writer.finish(mark);
  }
  if (value.stopGracePeriodNs !== undefined) writer.int64(128, value.stopGracePeriodNs, 'ContainerSpec.stopGracePeriodNs');
  if (value.healthcheck !== undefined) {
    const mark = writer.begin(138);
    writeHealthConfig(writer, value.healthcheck);
    writer.finish(mark);
  }
  for (const item of value.hosts) writer.string(146, item);
  if (value.dns !== undefined) {
    const mark = writer.begin(154);
    writeDnsConfig(writer, value.dns);
    writer.finish(mark);
  }
  writer.stringMap(162, value.sysctls);
  for (const item of value.capabilityAdd) writer.string(170, item);
  for (const item of value.capabilityDrop) writer.string(178, item);
  for (const item of value.ulimits) {
    const mark = writer.begin(186);
    writeUlimit(writer, item);
    writer.finish(mark);
  }
  if (value.oomScoreAdj !== 0) writer.int64(192, value.oomScoreAdj, 'ContainerSpec.oomScoreAdj');
  if (value.registryAuth !== '') writer.string(202, value.registryAuth);
  if (value.isolation !== '') writer.string(210, value.isolation);
  for (const item of value.secrets) {
    const mark = writer.begin(218);
    writeFileReference(writer, item);
    writer.finish(mark);
  }
  for (const item of value.configs) {
    const mark = writer.begin(226);
    writeFileReference(writer, item);
    writer.finish(mark);
  }
  if (value.privileges !== undefined) {
    const mark = writer.begin(234);
    writePrivileges(writer, value.privileges);
    writer.finish(mark);
  }
  writer.stringMap(242, value.hostOptions);
  if (value.pushedImage) writer.bool(248, value.pushedImage);
  for (const item of value.trees) {
    const mark = writer.begin(290);
    writeTreeMount(writer, item);
    writer.finish(mark);
  }
  for (const item of value.shares) {
    const mark = writer.begin(402);
    writeShare(writer, item);
    writer.finish(mark);
  }
  for (const item of value.hooks) {
    const mark = writer.begin(410);
    writeHook(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const containerSpecFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 36, 50, 51];

export function readContainerSpec(reader: Reader): ContainerSpec {
  const value: Draft<ContainerSpec> = {
    image: '',
    labels: noEntries,
    command: noItems,
    args: noItems,
    hostname: '',
    env: noItems,
    dir: '',
    user: '',
    groups: noItems,
    init: undefined,
    stopSignal: '',
    tty: false,
    openStdin: false,
    readOnly: false,
    mounts: noItems,
    stopGracePeriodNs: undefined,
    healthcheck: undefined,
    hosts: noItems,
    dns: undefined,
    sysctls: noEntries,
    capabilityAdd: noItems,
    capabilityDrop: noItems,
    ulimits: noItems,
    oomScoreAdj: 0,
    registryAuth: '',
    isolation: '',
    secrets: noItems,
    configs: noItems,
    privileges: undefined,
    hostOptions: noEntries,
    pushedImage: false,
    trees: noItems,
    shares: noItems,
    hooks: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.image = reader.string('image');
        break;
      case 18:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 26:
        value.command = reader.added('command', value.command, reader.string('command'));
        break;
      case 34:
        value.args = reader.added('args', value.args, reader.string('args'));
        break;
      case 42:
        value.hostname = reader.string('hostname');
        break;
      case 50:
        value.env = reader.added('env', value.env, reader.string('env'));
        break;
      case 58:
        value.dir = reader.string('dir');
        break;
      case 66:
        value.user = reader.string('user');
        break;
      case 74:
        value.groups = reader.added('groups', value.groups, reader.string('groups'));
        break;
      case 80:
        value.init = reader.bool('init');
        break;
      case 90:
        value.stopSignal = reader.string('stopSignal');
        break;
      case 96:
        value.tty = reader.bool('tty');
        break;
      case 104:
        value.openStdin = reader.bool('openStdin');
        break;
      case 112:
        value.readOnly = reader.bool('readOnly');
        break;
      case 122: {
        const outerEnd = reader.enter('mounts');
        value.mounts = reader.added('mounts', value.mounts, readMount(reader));
        reader.leave(outerEnd);
        break;
      }
      case 128:
        value.stopGracePeriodNs = reader.int64('stopGracePeriodNs');
        break;
      case 138: {
        const outerEnd = reader.enter('healthcheck');
        value.healthcheck = readHealthConfig(reader);
        reader.leave(outerEnd);
        break;
      }
      case 146:
        value.hosts = reader.added('hosts', value.hosts, reader.string('hosts'));
        break;
      case 154: {
        const outerEnd = reader.enter('dns');
        value.dns = readDnsConfig(reader);
        reader.leave(outerEnd);
        break;
      }
      case 162:
        value.sysctls = reader.stringEntry('sysctls', value.sysctls);
        break;
      case 170:
        value.capabilityAdd = reader.added('capabilityAdd', value.capabilityAdd, reader.string('capabilityAdd'));
        break;
      case 178:
        value.capabilityDrop = reader.added('capabilityDrop', value.capabilityDrop, reader.string('capabilityDrop'));
        break;
      case 186: {
        const outerEnd = reader.enter('ulimits');
        value.ulimits = reader.added('ulimits', value.ulimits, readUlimit(reader));
        reader.leave(outerEnd);
        break;
      }
      case 192:
        value.oomScoreAdj = reader.int64('oomScoreAdj');
        break;
      case 202:
        value.registryAuth = reader.string('registryAuth');
        break;
      case 210:
        value.isolation = reader.string('isolation');
        break;
      case 218: {
        const outerEnd = reader.enter('secrets');
        value.secrets = reader.added('secrets', value.secrets, readFileReference(reader));
        reader.leave(outerEnd);
        break;
      }
      case 226: {
        const outerEnd = reader.enter('configs');
        value.configs = reader.added('configs', value.configs, readFileReference(reader));
        reader.leave(outerEnd);
        break;
      }
      case 234: {
        const outerEnd = reader.enter('privileges');
        value.privileges = readPrivileges(reader);
        reader.leave(outerEnd);
        break;
      }
      case 242:
        value.hostOptions = reader.stringEntry('hostOptions', value.hostOptions);
        break;
      case 248:
        value.pushedImage = reader.bool('pushedImage');
        break;
      case 290: {
        const outerEnd = reader.enter('trees');
        value.trees = reader.added('trees', value.trees, readTreeMount(reader));
        reader.leave(outerEnd);
        break;
      }
      case 402: {
        const outerEnd = reader.enter('shares');
        value.shares = reader.added('shares', value.shares, readShare(reader));
        reader.leave(outerEnd);
        break;
      }
      case 410: {
        const outerEnd = reader.enter('hooks');
        value.hooks = reader.added('hooks', value.hooks, readHook(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, containerSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Where a container gets a namespace or further volumes from. One of `service`, `container` and `mode` is set. */
export interface Share {
  /** `network`, `ipc`, `pid` or `volumes`. */
  readonly kind: string;
  /** The full name of a service. */
  readonly service: string;
  /** The container name of a service, or the name of a plain container on the task's node. */
  readonly container: string;
  /** `none`, `host` or `shareable`. */
  readonly mode: string;
  readonly readOnly: boolean;
  /** The container starts only while its target is healthy. */
  readonly awaitsHealth: boolean;
  /** Set only in an assignment: its mounts include all of the target's, so the target needs no container. */
  readonly isMounted: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Share of `fields`, with defaults for the rest. */
export function newShare(fields: Partial<Share> = {}): Share {
  const value: Share = {
    kind: fields.kind ?? '',
    service: fields.service ?? '',
    container: fields.container ?? '',
    mode: fields.mode ?? '',
    readOnly: fields.readOnly ?? false,
    awaitsHealth: fields.awaitsHealth ?? false,
    isMounted: fields.isMounted ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeShare(value: Share): Uint8Array {
  const writer = new Writer();
  writeShare(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeShare(bytes: Uint8Array): Share {
  return readShare(new Reader(bytes, 'Share'));
}

export function writeShare(writer: Writer, value: Share): void {
  if (value.kind !== '') writer.string(10, value.kind);
  if (value.service !== '') writer.string(18, value.service);
  if (value.container !== '') writer.string(26, value.container);
  if (value.mode !== '') writer.string(34, value.mode);
  if (value.readOnly) writer.bool(40, value.readOnly);
  if (value.awaitsHealth) writer.bool(48, value.awaitsHealth);
  if (value.isMounted) writer.bool(56, value.isMounted);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const shareFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readShare(reader: Reader): Share {
  const value: Draft<Share> = {
    kind: '',
    service: '',
    container: '',
    mode: '',
    readOnly: false,
    awaitsHealth: false,
    isMounted: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.kind = reader.string('kind');
        break;
      case 18:
        value.service = reader.string('service');
        break;
      case 26:
        value.container = reader.string('container');
        break;
      case 34:
        value.mode = reader.string('mode');
        break;
      case 40:
        value.readOnly = reader.bool('readOnly');
        break;
      case 48:
        value.awaitsHealth = reader.bool('awaitsHealth');
        break;
      case 56:
        value.isMounted = reader.bool('isMounted');
        break;
      default:
        unknown = reader.skip(tag, shareFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A command that runs in the container. Its variables are entries of `ContainerSpec.env`: see common/pure/docker/hook-env.ts. */
export interface Hook {
  /** `post_start` or `pre_stop`. */
  readonly event: string;
  readonly command: readonly string[];
  readonly user: string;
  readonly dir: string;
  readonly privileged: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Hook of `fields`, with defaults for the rest. */
export function newHook(fields: Partial<Hook> = {}): Hook {
  const value: Hook = {
    event: fields.event ?? '',
    command: fields.command ?? noItems,
    user: fields.user ?? '',
    dir: fields.dir ?? '',
    privileged: fields.privileged ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHook(value: Hook): Uint8Array {
  const writer = new Writer();
  writeHook(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHook(bytes: Uint8Array): Hook {
  return readHook(new Reader(bytes, 'Hook'));
}

export function writeHook(writer: Writer, value: Hook): void {
  if (value.event !== '') writer.string(10, value.event);
  for (const item of value.command) writer.string(18, item);
  if (value.user !== '') writer.string(26, value.user);
  if (value.dir !== '') writer.string(34, value.dir);
  if (value.privileged) writer.bool(40, value.privileged);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const hookFields: readonly number[] = [1, 2, 3, 4, 5];

export function readHook(reader: Reader): Hook {
  const value: Draft<Hook> = {
    event: '',
    command: noItems,
    user: '',
    dir: '',
    privileged: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.event = reader.string('event');
        break;
      case 18:
        value.command = reader.added('command', value.command, reader.string('command'));
        break;
      case 26:
        value.user = reader.string('user');
        break;
      case 34:
        value.dir = reader.string('dir');
        break;
      case 40:
        value.privileged = reader.bool('privileged');
        break;
      default:
        unknown = reader.skip(tag, hookFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TreeMount {
  readonly hash: string;
  readonly target: string;
  /** The volume at `target` holds a copy. Otherwise the tree is mounted read-only. */
  readonly writable: boolean;
  /** Otherwise the node clears the setuid and setgid bits. */
  readonly keepsSetId: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TreeMount of `fields`, with defaults for the rest. */
export function newTreeMount(fields: Partial<TreeMount> = {}): TreeMount {
  const value: TreeMount = {
    hash: fields.hash ?? '',
    target: fields.target ?? '',
    writable: fields.writable ?? false,
    keepsSetId: fields.keepsSetId ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTreeMount(value: TreeMount): Uint8Array {
  const writer = new Writer();
  writeTreeMount(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTreeMount(bytes: Uint8Array): TreeMount {
  return readTreeMount(new Reader(bytes, 'TreeMount'));
}

export function writeTreeMount(writer: Writer, value: TreeMount): void {
  if (value.hash !== '') writer.string(10, value.hash);
  if (value.target !== '') writer.string(18, value.target);
  if (value.writable) writer.bool(24, value.writable);
  if (value.keepsSetId) writer.bool(32, value.keepsSetId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const treeMountFields: readonly number[] = [1, 2, 3, 4];

export function readTreeMount(reader: Reader): TreeMount {
  const value: Draft<TreeMount> = {
    hash: '',
    target: '',
    writable: false,
    keepsSetId: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.hash = reader.string('hash');
        break;
      case 18:
        value.target = reader.string('target');
        break;
      case 24:
        value.writable = reader.bool('writable');
        break;
      case 32:
        value.keepsSetId = reader.bool('keepsSetId');
        break;
      default:
        unknown = reader.skip(tag, treeMountFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Privileges {
  readonly selinuxDisable: boolean;
  readonly selinuxUser: string;
  readonly selinuxRole: string;
  readonly selinuxType: string;
  readonly selinuxLevel: string;
  /** Empty, `default`, `unconfined` or `custom`. */
  readonly seccompMode: string;
  /** JSON, for the mode `custom`. */
  readonly seccompProfile: Uint8Array;
  /** Empty, `default` or `disabled`. */
  readonly apparmorMode: string;
  readonly noNewPrivileges: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Privileges of `fields`, with defaults for the rest. */
export function newPrivileges(fields: Partial<Privileges> = {}): Privileges {
  const value: Privileges = {
    selinuxDisable: fields.selinuxDisable ?? false,
    selinuxUser: fields.selinuxUser ?? '',
    selinuxRole: fields.selinuxRole ?? '',
    selinuxType: fields.selinuxType ?? '',
    selinuxLevel: fields.selinuxLevel ?? '',
    seccompMode: fields.seccompMode ?? '',
    seccompProfile: fields.seccompProfile ?? noBytes,
    apparmorMode: fields.apparmorMode ?? '',
    noNewPrivileges: fields.noNewPrivileges ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePrivileges(value: Privileges): Uint8Array {
  const writer = new Writer();
  writePrivileges(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePrivileges(bytes: Uint8Array): Privileges {
  return readPrivileges(new Reader(bytes, 'Privileges'));
}

export function writePrivileges(writer: Writer, value: Privileges): void {
  if (value.selinuxDisable) writer.bool(8, value.selinuxDisable);
  if (value.selinuxUser !== '') writer.string(18, value.selinuxUser);
  if (value.selinuxRole !== '') writer.string(26, value.selinuxRole);
  if (value.selinuxType !== '') writer.string(34, value.selinuxType);
  if (value.selinuxLevel !== '') writer.string(42, value.selinuxLevel);
  if (value.seccompMode !== '') writer.string(50, value.seccompMode);
  if (value.seccompProfile.length > 0) writer.bytes(58, value.seccompProfile);
  if (value.apparmorMode !== '') writer.string(66, value.apparmorMode);
  if (value.noNewPrivileges) writer.bool(72, value.noNewPrivileges);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const privilegesFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9];

export function readPrivileges(reader: Reader): Privileges {
  const value: Draft<Privileges> = {
    selinuxDisable: false,
    selinuxUser: '',
    selinuxRole: '',
    selinuxType: '',
    selinuxLevel: '',
    seccompMode: '',
    seccompProfile: noBytes,
    apparmorMode: '',
    noNewPrivileges: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.selinuxDisable = reader.bool('selinuxDisable');
        break;
      case 18:
        value.selinuxUser = reader.string('selinuxUser');
        break;
      case 26:
        value.selinuxRole = reader.string('selinuxRole');
        break;
      case 34:
        value.selinuxType = reader.string('selinuxType');
        break;
      case 42:
        value.selinuxLevel = reader.string('selinuxLevel');
        break;
      case 50:
        value.seccompMode = reader.string('seccompMode');
        break;
      case 58:
        value.seccompProfile = reader.bytes('seccompProfile');
        break;
      case 66:
        value.apparmorMode = reader.string('apparmorMode');
        break;
      case 72:
        value.noNewPrivileges = reader.bool('noNewPrivileges');
        break;
      default:
        unknown = reader.skip(tag, privilegesFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Mount {
  readonly type: MountType;
  readonly source: string;
  readonly target: string;
  readonly readOnly: boolean;
  readonly bindPropagation: string;
  readonly volumeNoCopy: boolean;
  readonly volumeLabels: ReadonlyMap<string, string>;
  readonly volumeDriver: string;
  readonly volumeDriverOptions: ReadonlyMap<string, string>;
  readonly tmpfsSizeBytes: number;
  readonly tmpfsMode: number;
  readonly bindNonRecursive: boolean;
  readonly bindCreateMountpoint: boolean;
  readonly volumeSubpath: string;
  readonly consistency: string;
  /** Further mount options of a tmpfs, such as `exec` or `uid=1000`. */
  readonly tmpfsOptions: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Mount of `fields`, with defaults for the rest. */
export function newMount(fields: Partial<Mount> = {}): Mount {
  const value: Mount = {
    type: fields.type ?? MountType.bind,
    source: fields.source ?? '',
    target: fields.target ?? '',
    readOnly: fields.readOnly ?? false,
    bindPropagation: fields.bindPropagation ?? '',
    volumeNoCopy: fields.volumeNoCopy ?? false,
    volumeLabels: fields.volumeLabels ?? noEntries,
    volumeDriver: fields.volumeDriver ?? '',
    volumeDriverOptions: fields.volumeDriverOptions ?? noEntries,
    tmpfsSizeBytes: fields.tmpfsSizeBytes ?? 0,
    tmpfsMode: fields.tmpfsMode ?? 0,
    bindNonRecursive: fields.bindNonRecursive ?? false,
    bindCreateMountpoint: fields.bindCreateMountpoint ?? false,
    volumeSubpath: fields.volumeSubpath ?? '',
    consistency: fields.consistency ?? '',
    tmpfsOptions: fields.tmpfsOptions ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMount(value: Mount): Uint8Array {
  const writer = new Writer();
  writeMount(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMount(bytes: Uint8Array): Mount {
  return readMount(new Reader(bytes, 'Mount'));
}

export function writeMount(writer: Writer, value: Mount): void {
  if (value.type !== MountType.bind) writer.int32(8, value.type, 'Mount.type');
  if (value.source !== '') writer.string(18, value.source);
  if (value.target !== '') writer.string(26, value.target);
  if (value.readOnly) writer.bool(32, value.readOnly);
  if (value.bindPropagation !== '') writer.string(42, value.bindPropagation);
  if (value.volumeNoCopy) writer.bool(48, value.volumeNoCopy);
  writer.stringMap(58, value.volumeLabels);
  if (value.volumeDriver !== '') writer.string(66, value.volumeDriver);
  writer.stringMap(74, value.volumeDriverOptions);
  if (value.tmpfsSizeBytes !== 0) writer.int64(80, value.tmpfsSizeBytes, 'Mount.tmpfsSizeBytes');
  if (value.tmpfsMode !== 0) writer.uint32(88, value.tmpfsMode, 'Mount.tmpfsMode');
  if (value.bindNonRecursive) writer.bool(96, value.bindNonRecursive);
  if (value.bindCreateMountpoint) writer.bool(104, value.bindCreateMountpoint);
  if (value.volumeSubpath !== '') writer.string(114, value.volumeSubpath);
  if (value.consistency !== '') writer.string(122, value.consistency);
  for (const item of value.tmpfsOptions) writer.string(162, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const mountFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 20];

export function readMount(reader: Reader): Mount {
  const value: Draft<Mount> = {
    type: MountType.bind,
    source: '',
    target: '',
    readOnly: false,
    bindPropagation: '',
    volumeNoCopy: false,
    volumeLabels: noEntries,
    volumeDriver: '',
    volumeDriverOptions: noEntries,
    tmpfsSizeBytes: 0,
    tmpfsMode: 0,
    bindNonRecursive: false,
    bindCreateMountpoint: false,
    volumeSubpath: '',
    consistency: '',
    tmpfsOptions: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.type = reader.int32('type') as MountType;
        break;
      case 18:
        value.source = reader.string('source');
        break;
      case 26:
        value.target = reader.string('target');
        break;
      case 32:
        value.readOnly = reader.bool('readOnly');
        break;
      case 42:
        value.bindPropagation = reader.string('bindPropagation');
        break;
      case 48:
        value.volumeNoCopy = reader.bool('volumeNoCopy');
        break;
      case 58:
        value.volumeLabels = reader.stringEntry('volumeLabels', value.volumeLabels);
        break;
      case 66:
        value.volumeDriver = reader.string('volumeDriver');
        break;
      case 74:
        value.volumeDriverOptions = reader.stringEntry('volumeDriverOptions', value.volumeDriverOptions);
        break;
      case 80:
        value.tmpfsSizeBytes = reader.int64('tmpfsSizeBytes');
        break;
      case 88:
        value.tmpfsMode = reader.uint32('tmpfsMode');
        break;
      case 96:
        value.bindNonRecursive = reader.bool('bindNonRecursive');
        break;
      case 104:
        value.bindCreateMountpoint = reader.bool('bindCreateMountpoint');
        break;
      case 114:
        value.volumeSubpath = reader.string('volumeSubpath');
        break;
      case 122:
        value.consistency = reader.string('consistency');
        break;
      case 162:
        value.tmpfsOptions = reader.added('tmpfsOptions', value.tmpfsOptions, reader.string('tmpfsOptions'));
        break;
      default:
        unknown = reader.skip(tag, mountFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface HealthConfig {
  /** Empty = the image's, ["NONE"] = none, ["CMD", ...] or ["CMD-SHELL", text]. */
  readonly test: readonly string[];
  readonly intervalNs: number;
  readonly timeoutNs: number;
  readonly startPeriodNs: number;
  readonly startIntervalNs: number;
  readonly retries: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HealthConfig of `fields`, with defaults for the rest. */
export function newHealthConfig(fields: Partial<HealthConfig> = {}): HealthConfig {
  const value: HealthConfig = {
    test: fields.test ?? noItems,
    intervalNs: fields.intervalNs ?? 0,
    timeoutNs: fields.timeoutNs ?? 0,
    startPeriodNs: fields.startPeriodNs ?? 0,
    startIntervalNs: fields.startIntervalNs ?? 0,
    retries: fields.retries ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHealthConfig(value: HealthConfig): Uint8Array {
  const writer = new Writer();
  writeHealthConfig(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHealthConfig(bytes: Uint8Array): HealthConfig {
  return readHealthConfig(new Reader(bytes, 'HealthConfig'));
}

export function writeHealthConfig(writer: Writer, value: HealthConfig): void {
  for (const item of value.test) writer.string(10, item);
  if (value.intervalNs !== 0) writer.int64(16, value.intervalNs, 'HealthConfig.intervalNs');
  if (value.timeoutNs !== 0) writer.int64(24, value.timeoutNs, 'HealthConfig.timeoutNs');
  if (value.startPeriodNs !== 0) writer.int64(32, value.startPeriodNs, 'HealthConfig.startPeriodNs');
  if (value.startIntervalNs !== 0) writer.int64(40, value.startIntervalNs, 'HealthConfig.startIntervalNs');
  if (value.retries !== 0) writer.uint64(48, value.retries, 'HealthConfig.retries');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const healthConfigFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readHealthConfig(reader: Reader): HealthConfig {
  const value: Draft<HealthConfig> = {
    test: noItems,
    intervalNs: 0,
    timeoutNs: 0,
    startPeriodNs: 0,
    startIntervalNs: 0,
    retries: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.test = reader.added('test', value.test, reader.string('test'));
        break;
      case 16:
        value.intervalNs = reader.int64('intervalNs');
        break;
      case 24:
        value.timeoutNs = reader.int64('timeoutNs');
        break;
      case 32:
        value.startPeriodNs = reader.int64('startPeriodNs');
        break;
      case 40:
        value.startIntervalNs = reader.int64('startIntervalNs');
        break;
      case 48:
        value.retries = reader.uint64('retries');
        break;
      default:
        unknown = reader.skip(tag, healthConfigFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DnsConfig {
  readonly nameservers: readonly string[];
  readonly search: readonly string[];
  readonly options: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DnsConfig of `fields`, with defaults for the rest. */
export function newDnsConfig(fields: Partial<DnsConfig> = {}): DnsConfig {
  const value: DnsConfig = {
    nameservers: fields.nameservers ?? noItems,
    search: fields.search ?? noItems,
    options: fields.options ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDnsConfig(value: DnsConfig): Uint8Array {
  const writer = new Writer();
  writeDnsConfig(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDnsConfig(bytes: Uint8Array): DnsConfig {
  return readDnsConfig(new Reader(bytes, 'DnsConfig'));
}

export function writeDnsConfig(writer: Writer, value: DnsConfig): void {
  for (const item of value.nameservers) writer.string(10, item);
  for (const item of value.search) writer.string(18, item);
  for (const item of value.options) writer.string(26, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dnsConfigFields: readonly number[] = [1, 2, 3];

export function readDnsConfig(reader: Reader): DnsConfig {
  const value: Draft<DnsConfig> = {
    nameservers: noItems,
    search: noItems,
    options: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nameservers = reader.added('nameservers', value.nameservers, reader.string('nameservers'));
        break;
      case 18:
        value.search = reader.added('search', value.search, reader.string('search'));
        break;
      case 26:
        value.options = reader.added('options', value.options, reader.string('options'));
        break;
      default:
        unknown = reader.skip(tag, dnsConfigFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Ulimit {
  readonly name: string;
  readonly soft: number;
  readonly hard: number;
  /** The exact `soft` in decimal, where it exceeds 2^53 - 1. That field then holds the bound. */
  readonly softDigits: string;
  /** The exact `hard` in decimal, where it exceeds 2^53 - 1. That field then holds the bound. */
  readonly hardDigits: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Ulimit of `fields`, with defaults for the rest. */
export function newUlimit(fields: Partial<Ulimit> = {}): Ulimit {
  const value: Ulimit = {
    name: fields.name ?? '',
    soft: fields.soft ?? 0,
    hard: fields.hard ?? 0,
    softDigits: fields.softDigits ?? '',
    hardDigits: fields.hardDigits ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeUlimit(value: Ulimit): Uint8Array {
  const writer = new Writer();
  writeUlimit(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeUlimit(bytes: Uint8Array): Ulimit {
  return readUlimit(new Reader(bytes, 'Ulimit'));
}

export function writeUlimit(writer: Writer, value: Ulimit): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.soft !== 0) writer.int64(16, value.soft, 'Ulimit.soft');
  if (value.hard !== 0) writer.int64(24, value.hard, 'Ulimit.hard');
  if (value.softDigits !== '') writer.string(34, value.softDigits);
  if (value.hardDigits !== '') writer.string(42, value.hardDigits);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const ulimitFields: readonly number[] = [1, 2, 3, 4, 5];

export function readUlimit(reader: Reader): Ulimit {
  const value: Draft<Ulimit> = {
    name: '',
    soft: 0,
    hard: 0,
    softDigits: '',
    hardDigits: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 16:
        value.soft = reader.int64('soft');
        break;
      case 24:
        value.hard = reader.int64('hard');
        break;
      case 34:
        value.softDigits = reader.string('softDigits');
        break;
      case 42:
        value.hardDigits = reader.string('hardDigits');
        break;
      default:
        unknown = reader.skip(tag, ulimitFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
