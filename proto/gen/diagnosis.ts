// Generated from proto/diagnosis.proto by `npm run generate`: change that, not this.
import { type Draft, noEntries, noItems, Reader, Writer } from './wire.ts';

/** In the order in which a packet passes them. */
export const TraceStage = {
  traceUnseen: 0,
  /** It came from a bridge or the tunnel. */
  traceEntered: 1,
  tracePastRaw: 2,
  /** It is about to enter FORWARD, or INPUT on its way to the DNS port. */
  traceRouted: 3,
  /** It passed the firewall, towards a bridge or the DNS server. */
  traceDelivered: 4,
  /** It passed the firewall, towards the tunnel. */
  traceTunnelled: 5,
} as const;
export type TraceStage = (typeof TraceStage)[keyof typeof TraceStage];

/** Key of `traceStage` in `TraceStage`; the number itself when this version does not know it. */
export function traceStageName(traceStage: number): string {
  switch (traceStage) {
    case 0:
      return 'traceUnseen';
    case 1:
      return 'traceEntered';
    case 2:
      return 'tracePastRaw';
    case 3:
      return 'traceRouted';
    case 4:
      return 'traceDelivered';
    case 5:
      return 'traceTunnelled';
    default:
      return String(traceStage);
  }
}

export interface InspectRequest {
  /** host:port of each TCP port of a manager that the node must reach. */
  readonly dial: readonly string[];
  /** The cluster's VXLAN port; 0 when it is not known. */
  readonly vxlanPort: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A InspectRequest of `fields`, with defaults for the rest. */
export function newInspectRequest(fields: Partial<InspectRequest> = {}): InspectRequest {
  const value: InspectRequest = {
    dial: fields.dial ?? noItems,
    vxlanPort: fields.vxlanPort ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeInspectRequest(value: InspectRequest): Uint8Array {
  const writer = new Writer();
  writeInspectRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeInspectRequest(bytes: Uint8Array): InspectRequest {
  return readInspectRequest(new Reader(bytes, 'InspectRequest'));
}

export function writeInspectRequest(writer: Writer, value: InspectRequest): void {
  for (const item of value.dial) writer.string(10, item);
  if (value.vxlanPort !== 0) writer.uint32(16, value.vxlanPort, 'InspectRequest.vxlanPort');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const inspectRequestFields: readonly number[] = [1, 2];

export function readInspectRequest(reader: Reader): InspectRequest {
  const value: Draft<InspectRequest> = {
    dial: noItems,
    vxlanPort: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.dial = reader.added('dial', value.dial, reader.string('dial'));
        break;
      case 16:
        value.vxlanPort = reader.uint32('vxlanPort');
        break;
      default:
        unknown = reader.skip(tag, inspectRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface HostFacts {
  /** The node's wall clock when the request arrived and when the response left. */
  readonly receivedAtMs: number;
  readonly answeredAtMs: number;
  readonly dials: readonly DialResult[];
  /** Why the host cannot run overlay networks, or empty. */
  readonly overlayError: string;
  /** Optional programs that are not installed. */
  readonly missingPrograms: readonly string[];
  /** Empty when the engine does not answer; `engine_error` then says why. */
  readonly engineVersion: string;
  readonly engineError: string;
  readonly disks: readonly DiskFacts[];
  readonly firewall: FirewallFacts | undefined;
  /** The remaining fields are absent while the node is in no swarm or its worker does not run. */
  readonly dataPlane: DataPlaneFacts | undefined;
  readonly certificate: CertificateFacts | undefined;
  readonly proxy: ProxyFacts | undefined;
  /** The error that keeps the node's manager or worker role from running, or empty. */
  readonly roleError: string;
  /** Why the kernel parts could not be probed, or empty. */
  readonly kernelError: string;
  /** A program other than a VXLAN device has bound the VXLAN port. */
  readonly vxlanPortHeld: boolean;
  /** Why `data_plane` is absent although the worker runs, or empty. */
  readonly dataPlaneError: string;
  /** Ids of the nodes that have stopped answering this node's probes through the tunnel. */
  readonly silentPeers: readonly string[];
  readonly locked: boolean;
  /** Only 0.7.0 reads it: see common/pure/cluster/last-release.ts. */
  readonly tracesTraffic: boolean;
  /** Absent when it cannot be read. */
  readonly conntrack: ConntrackFacts | undefined;
  /** `classic` or `containerd`; empty when it is not known. */
  readonly imageStore: string;
  /** Empty where memory cannot be protected: without systemd, or without the memory controller of cgroup v2. */
  readonly unitMemory: readonly UnitMemory[];
  readonly engineFromSnap: boolean;
  /** The installed versions of the host's programs, by Debian package. Empty when they were not read in time. */
  readonly versions: ReadonlyMap<string, string>;
  /** The program or the kernel module whose absence `overlay_error` reports. */
  readonly overlayProgram: string;
  readonly overlayModule: string;
  /** The newest installed kernel, if it lacks the drbd module. */
  readonly kernelWithoutDrbd: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HostFacts of `fields`, with defaults for the rest. */
export function newHostFacts(fields: Partial<HostFacts> = {}): HostFacts {
  const value: HostFacts = {
    receivedAtMs: fields.receivedAtMs ?? 0,
    answeredAtMs: fields.answeredAtMs ?? 0,
    dials: fields.dials ?? noItems,
    overlayError: fields.overlayError ?? '',
    missingPrograms: fields.missingPrograms ?? noItems,
    engineVersion: fields.engineVersion ?? '',
    engineError: fields.engineError ?? '',
    disks: fields.disks ?? noItems,
    firewall: fields.firewall,
    dataPlane: fields.dataPlane,
    certificate: fields.certificate,
    proxy: fields.proxy,
    roleError: fields.roleError ?? '',
    kernelError: fields.kernelError ?? '',
    vxlanPortHeld: fields.vxlanPortHeld ?? false,
    dataPlaneError: fields.dataPlaneError ?? '',
    silentPeers: fields.silentPeers ?? noItems,
    locked: fields.locked ?? false,
    tracesTraffic: fields.tracesTraffic ?? false,
    conntrack: fields.conntrack,
    imageStore: fields.imageStore ?? '',
    unitMemory: fields.unitMemory ?? noItems,
    engineFromSnap: fields.engineFromSnap ?? false,
    versions: fields.versions ?? noEntries,
    overlayProgram: fields.overlayProgram ?? '',
    overlayModule: fields.overlayModule ?? '',
    kernelWithoutDrbd: fields.kernelWithoutDrbd ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHostFacts(value: HostFacts): Uint8Array {
  const writer = new Writer();
  writeHostFacts(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHostFacts(bytes: Uint8Array): HostFacts {
  return readHostFacts(new Reader(bytes, 'HostFacts'));
}

export function writeHostFacts(writer: Writer, value: HostFacts): void {
  if (value.receivedAtMs !== 0) writer.uint64(8, value.receivedAtMs, 'HostFacts.receivedAtMs');
  if (value.answeredAtMs !== 0) writer.uint64(16, value.answeredAtMs, 'HostFacts.answeredAtMs');
  for (const item of value.dials) {
    const mark = writer.begin(26);
    writeDialResult(writer, item);
    writer.finish(mark);
  }
  if (value.overlayError !== '') writer.string(34, value.overlayError);
  for (const item of value.missingPrograms) writer.string(42, item);
  if (value.engineVersion !== '') writer.string(50, value.engineVersion);
  if (value.engineError !== '') writer.string(58, value.engineError);
  for (const item of value.disks) {
    const mark = writer.begin(66);
    writeDiskFacts(writer, item);
    writer.finish(mark);
  }
  if (value.firewall !== undefined) {
    const mark = writer.begin(74);
    writeFirewallFacts(writer, value.firewall);
    writer.finish(mark);
  }
  if (value.dataPlane !== undefined) {
    const mark = writer.begin(82);
    writeDataPlaneFacts(writer, value.dataPlane);
    writer.finish(mark);
  }
  if (value.certificate !== undefined) {
    const mark = writer.begin(90);
    writeCertificateFacts(writer, value.certificate);
    writer.finish(mark);
  }
  if (value.proxy !== undefined) {
    const mark = writer.begin(98);
    writeProxyFacts(writer, value.proxy);
    writer.finish(mark);
  }
  if (value.roleError !== '') writer.string(106, value.roleError);
  if (value.kernelError !== '') writer.string(114, value.kernelError);
  if (value.vxlanPortHeld) writer.bool(120, value.vxlanPortHeld);
  if (value.dataPlaneError !== '') writer.string(130, value.dataPlaneError);
  for (const item of value.silentPeers) writer.string(138, item);
  if (value.locked) writer.bool(144, value.locked);
  if (value.tracesTraffic) writer.bool(352, value.tracesTraffic);
  if (value.conntrack !== undefined) {
    const mark = writer.begin(362);
    writeConntrackFacts(writer, value.conntrack);
    writer.finish(mark);
  }
  if (value.imageStore !== '') writer.string(370, value.imageStore);
  for (const item of value.unitMemory) {
    const mark = writer.begin(1122);
    writeUnitMemory(writer, item);
    writer.finish(mark);
  }
  if (value.engineFromSnap) writer.bool(1200, value.engineFromSnap);
  writer.stringMap(1210, value.versions);
  if (value.overlayProgram !== '') writer.string(2242, value.overlayProgram);
  if (value.overlayModule !== '') writer.string(2250, value.overlayModule);
  if (value.kernelWithoutDrbd !== '') writer.string(2682, value.kernelWithoutDrbd);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const hostFactsFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 44, 45, 46, 140, 150, 151, 280, 281, 335];

export function readHostFacts(reader: Reader): HostFacts {
  const value: Draft<HostFacts> = {
    receivedAtMs: 0,
    answeredAtMs: 0,
    dials: noItems,
    overlayError: '',
    missingPrograms: noItems,
    engineVersion: '',
    engineError: '',
    disks: noItems,
    firewall: undefined,
    dataPlane: undefined,
    certificate: undefined,
    proxy: undefined,
    roleError: '',
    kernelError: '',
    vxlanPortHeld: false,
    dataPlaneError: '',
    silentPeers: noItems,
    locked: false,
    tracesTraffic: false,
    conntrack: undefined,
    imageStore: '',
    unitMemory: noItems,
    engineFromSnap: false,
    versions: noEntries,
    overlayProgram: '',
    overlayModule: '',
    kernelWithoutDrbd: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.receivedAtMs = reader.uint64('receivedAtMs');
        break;
      case 16:
        value.answeredAtMs = reader.uint64('answeredAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('dials');
        value.dials = reader.added('dials', value.dials, readDialResult(reader));
        reader.leave(outerEnd);
        break;
      }
      case 34:
        value.overlayError = reader.string('overlayError');
        break;
      case 42:
        value.missingPrograms = reader.added('missingPrograms', value.missingPrograms, reader.string('missingPrograms'));
        break;
      case 50:
        value.engineVersion = reader.string('engineVersion');
        break;
      case 58:
        value.engineError = reader.string('engineError');
        break;
      case 66: {
        const outerEnd = reader.enter('disks');
        value.disks = reader.added('disks', value.disks, readDiskFacts(reader));
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('firewall');
        value.firewall = readFirewallFacts(reader);
        reader.leave(outerEnd);
        break;
      }
      case 82: {
        const outerEnd = reader.enter('dataPlane');
        value.dataPlane = readDataPlaneFacts(reader);
        reader.leave(outerEnd);
        break;
      }
      case 90: {
        const outerEnd = reader.enter('certificate');
        value.certificate = readCertificateFacts(reader);
        reader.leave(outerEnd);
        break;
      }
      case 98: {
        const outerEnd = reader.enter('proxy');
        value.proxy = readProxyFacts(reader);
        reader.leave(outerEnd);
        break;
      }
      case 106:
        value.roleError = reader.string('roleError');
        break;
      case 114:
        value.kernelError = reader.string('kernelError');
        break;
      case 120:
        value.vxlanPortHeld = reader.bool('vxlanPortHeld');
        break;
      case 130:
        value.dataPlaneError = reader.string('dataPlaneError');
        break;
      case 138:
        value.silentPeers = reader.added('silentPeers', value.silentPeers, reader.string('silentPeers'));
        break;
      case 144:
        value.locked = reader.bool('locked');
        break;
      case 352:
        value.tracesTraffic = reader.bool('tracesTraffic');
        break;
      case 362: {
        const outerEnd = reader.enter('conntrack');
        value.conntrack = readConntrackFacts(reader);
        reader.leave(outerEnd);
        break;
      }
      case 370:
        value.imageStore = reader.string('imageStore');
        break;
      case 1122: {
        const outerEnd = reader.enter('unitMemory');
        value.unitMemory = reader.added('unitMemory', value.unitMemory, readUnitMemory(reader));
        reader.leave(outerEnd);
        break;
      }
      case 1200:
        value.engineFromSnap = reader.bool('engineFromSnap');
        break;
      case 1210:
        value.versions = reader.stringEntry('versions', value.versions);
        break;
      case 2242:
        value.overlayProgram = reader.string('overlayProgram');
        break;
      case 2250:
        value.overlayModule = reader.string('overlayModule');
        break;
      case 2682:
        value.kernelWithoutDrbd = reader.string('kernelWithoutDrbd');
        break;
      default:
        unknown = reader.skip(tag, hostFactsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The memory of a systemd unit that runs the daemon or the engine. */
export interface UnitMemory {
  readonly unit: string;
  readonly minBytes: number;
  /** What the kernel cannot evict. Only the rest of `min_bytes` protects code. */
  readonly fixedBytes: number;
  readonly cacheBytes: number;
  /** The `memory.min` of system.slice. */
  readonly sliceMinBytes: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A UnitMemory of `fields`, with defaults for the rest. */
export function newUnitMemory(fields: Partial<UnitMemory> = {}): UnitMemory {
  const value: UnitMemory = {
    unit: fields.unit ?? '',
    minBytes: fields.minBytes ?? 0,
    fixedBytes: fields.fixedBytes ?? 0,
    cacheBytes: fields.cacheBytes ?? 0,
    sliceMinBytes: fields.sliceMinBytes ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeUnitMemory(value: UnitMemory): Uint8Array {
  const writer = new Writer();
  writeUnitMemory(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeUnitMemory(bytes: Uint8Array): UnitMemory {
  return readUnitMemory(new Reader(bytes, 'UnitMemory'));
}

export function writeUnitMemory(writer: Writer, value: UnitMemory): void {
  if (value.unit !== '') writer.string(10, value.unit);
  if (value.minBytes !== 0) writer.uint64(16, value.minBytes, 'UnitMemory.minBytes');
  if (value.fixedBytes !== 0) writer.uint64(24, value.fixedBytes, 'UnitMemory.fixedBytes');
  if (value.cacheBytes !== 0) writer.uint64(32, value.cacheBytes, 'UnitMemory.cacheBytes');
  if (value.sliceMinBytes !== 0) writer.uint64(40, value.sliceMinBytes, 'UnitMemory.sliceMinBytes');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const unitMemoryFields: readonly number[] = [1, 2, 3, 4, 5];

export function readUnitMemory(reader: Reader): UnitMemory {
  const value: Draft<UnitMemory> = {
    unit: '',
    minBytes: 0,
    fixedBytes: 0,
    cacheBytes: 0,
    sliceMinBytes: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.unit = reader.string('unit');
        break;
      case 16:
        value.minBytes = reader.uint64('minBytes');
        break;
      case 24:
        value.fixedBytes = reader.uint64('fixedBytes');
        break;
      case 32:
        value.cacheBytes = reader.uint64('cacheBytes');
        break;
      case 40:
        value.sliceMinBytes = reader.uint64('sliceMinBytes');
        break;
      default:
        unknown = reader.skip(tag, unitMemoryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ConntrackFacts {
  readonly entries: number;
  readonly entriesMax: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ConntrackFacts of `fields`, with defaults for the rest. */
export function newConntrackFacts(fields: Partial<ConntrackFacts> = {}): ConntrackFacts {
  const value: ConntrackFacts = {
    entries: fields.entries ?? 0,
    entriesMax: fields.entriesMax ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeConntrackFacts(value: ConntrackFacts): Uint8Array {
  const writer = new Writer();
  writeConntrackFacts(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeConntrackFacts(bytes: Uint8Array): ConntrackFacts {
  return readConntrackFacts(new Reader(bytes, 'ConntrackFacts'));
}

export function writeConntrackFacts(writer: Writer, value: ConntrackFacts): void {
  if (value.entries !== 0) writer.uint32(8, value.entries, 'ConntrackFacts.entries');
  if (value.entriesMax !== 0) writer.uint32(16, value.entriesMax, 'ConntrackFacts.entriesMax');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const conntrackFactsFields: readonly number[] = [1, 2];

export function readConntrackFacts(reader: Reader): ConntrackFacts {
  const value: Draft<ConntrackFacts> = {
    entries: 0,
    entriesMax: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.entries = reader.uint32('entries');
        break;
      case 16:
        value.entriesMax = reader.uint32('entriesMax');
        break;
      default:
        unknown = reader.skip(tag, conntrackFactsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DialResult {
  readonly address: string;
  /** Empty when the connection was accepted. */
  readonly error: string;
  readonly refused: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DialResult of `fields`, with defaults for the rest. */
export function newDialResult(fields: Partial<DialResult> = {}): DialResult {
  const value: DialResult = {
    address: fields.address ?? '',
    error: fields.error ?? '',
    refused: fields.refused ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDialResult(value: DialResult): Uint8Array {
  const writer = new Writer();
  writeDialResult(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDialResult(bytes: Uint8Array): DialResult {
  return readDialResult(new Reader(bytes, 'DialResult'));
}

export function writeDialResult(writer: Writer, value: DialResult): void {
  if (value.address !== '') writer.string(10, value.address);
  if (value.error !== '') writer.string(18, value.error);
  if (value.refused) writer.bool(24, value.refused);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dialResultFields: readonly number[] = [1, 2, 3];

export function readDialResult(reader: Reader): DialResult {
  const value: Draft<DialResult> = {
    address: '',
    error: '',
    refused: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.address = reader.string('address');
        break;
      case 18:
        value.error = reader.string('error');
        break;
      case 24:
        value.refused = reader.bool('refused');
        break;
      default:
        unknown = reader.skip(tag, dialResultFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DiskFacts {
  readonly path: string;
  readonly freeBytes: number;
  readonly error: string;
  /** False for the engine's directories. */
  readonly dataRoot: boolean;
  /** Less than 5 % of the inodes are free. */
  readonly lacksInodes: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DiskFacts of `fields`, with defaults for the rest. */
export function newDiskFacts(fields: Partial<DiskFacts> = {}): DiskFacts {
  const value: DiskFacts = {
    path: fields.path ?? '',
    freeBytes: fields.freeBytes ?? 0,
    error: fields.error ?? '',
    dataRoot: fields.dataRoot ?? false,
    lacksInodes: fields.lacksInodes ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDiskFacts(value: DiskFacts): Uint8Array {
  const writer = new Writer();
  writeDiskFacts(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDiskFacts(bytes: Uint8Array): DiskFacts {
  return readDiskFacts(new Reader(bytes, 'DiskFacts'));
}

export function writeDiskFacts(writer: Writer, value: DiskFacts): void {
  if (value.path !== '') writer.string(10, value.path);
  if (value.freeBytes !== 0) writer.uint64(16, value.freeBytes, 'DiskFacts.freeBytes');
  if (value.error !== '') writer.string(26, value.error);
  if (value.dataRoot) writer.bool(32, value.dataRoot);
  if (value.lacksInodes) writer.bool(7760, value.lacksInodes);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const diskFactsFields: readonly number[] = [1, 2, 3, 4, 970];

export function readDiskFacts(reader: Reader): DiskFacts {
  const value: Draft<DiskFacts> = {
    path: '',
    freeBytes: 0,
    error: '',
    dataRoot: false,
    lacksInodes: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.path = reader.string('path');
        break;
      case 16:
        value.freeBytes = reader.uint64('freeBytes');
        break;
      case 26:
        value.error = reader.string('error');
        break;
      case 32:
        value.dataRoot = reader.bool('dataRoot');
        break;
      case 7760:
        value.lacksInodes = reader.bool('lacksInodes');
        break;
      default:
        unknown = reader.skip(tag, diskFactsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FirewallFacts {
  /** Why the firewall rules could not be read. If set, the other fields are meaningless. */
  readonly error: string;
  /** The engine's chain DOCKER-USER exists. */
  readonly hasUserChain: boolean;
  readonly jumpsToUserChain: boolean;
  /** FORWARD jumps to another chain of the engine. */
  readonly jumpsToEngine: boolean;
  /** The engine uses its nftables backend. */
  readonly hasEngineTable: boolean;
  readonly ipForward: boolean;
  /** Shoal's devices and nftables tables that exist, such as `device shvx`. */
  readonly objects: readonly string[];
  /** `ufw` or `firewalld` if its rules are loaded; otherwise empty. */
  readonly frontend: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FirewallFacts of `fields`, with defaults for the rest. */
export function newFirewallFacts(fields: Partial<FirewallFacts> = {}): FirewallFacts {
  const value: FirewallFacts = {
    error: fields.error ?? '',
    hasUserChain: fields.hasUserChain ?? false,
    jumpsToUserChain: fields.jumpsToUserChain ?? false,
    jumpsToEngine: fields.jumpsToEngine ?? false,
    hasEngineTable: fields.hasEngineTable ?? false,
    ipForward: fields.ipForward ?? false,
    objects: fields.objects ?? noItems,
    frontend: fields.frontend ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFirewallFacts(value: FirewallFacts): Uint8Array {
  const writer = new Writer();
  writeFirewallFacts(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFirewallFacts(bytes: Uint8Array): FirewallFacts {
  return readFirewallFacts(new Reader(bytes, 'FirewallFacts'));
}

export function writeFirewallFacts(writer: Writer, value: FirewallFacts): void {
  if (value.error !== '') writer.string(10, value.error);
  if (value.hasUserChain) writer.bool(16, value.hasUserChain);
  if (value.jumpsToUserChain) writer.bool(24, value.jumpsToUserChain);
  if (value.jumpsToEngine) writer.bool(32, value.jumpsToEngine);
  if (value.hasEngineTable) writer.bool(40, value.hasEngineTable);
  if (value.ipForward) writer.bool(48, value.ipForward);
  for (const item of value.objects) writer.string(58, item);
  if (value.frontend !== '') writer.string(354, value.frontend);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const firewallFactsFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 44];

export function readFirewallFacts(reader: Reader): FirewallFacts {
  const value: Draft<FirewallFacts> = {
    error: '',
    hasUserChain: false,
    jumpsToUserChain: false,
    jumpsToEngine: false,
    hasEngineTable: false,
    ipForward: false,
    objects: noItems,
    frontend: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.error = reader.string('error');
        break;
      case 16:
        value.hasUserChain = reader.bool('hasUserChain');
        break;
      case 24:
        value.jumpsToUserChain = reader.bool('jumpsToUserChain');
        break;
      case 32:
        value.jumpsToEngine = reader.bool('jumpsToEngine');
        break;
      case 40:
        value.hasEngineTable = reader.bool('hasEngineTable');
        break;
      case 48:
        value.ipForward = reader.bool('ipForward');
        break;
      case 58:
        value.objects = reader.added('objects', value.objects, reader.string('objects'));
        break;
      case 354:
        value.frontend = reader.string('frontend');
        break;
      default:
        unknown = reader.skip(tag, firewallFactsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DataPlaneFacts {
  /** Why the kernel could not be compared with the desired state, or empty. */
  readonly compareError: string;
  /** The first few commands that would bring the kernel to the desired state, and the number of all of them. */
  readonly repairs: readonly string[];
  readonly repairCount: number;
  /** Why the node's last reconcile pass failed, or empty. */
  readonly reconcileError: string;
  readonly collisions: readonly SubnetCollision[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DataPlaneFacts of `fields`, with defaults for the rest. */
export function newDataPlaneFacts(fields: Partial<DataPlaneFacts> = {}): DataPlaneFacts {
  const value: DataPlaneFacts = {
    compareError: fields.compareError ?? '',
    repairs: fields.repairs ?? noItems,
    repairCount: fields.repairCount ?? 0,
    reconcileError: fields.reconcileError ?? '',
    collisions: fields.collisions ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDataPlaneFacts(value: DataPlaneFacts): Uint8Array {
  const writer = new Writer();
  writeDataPlaneFacts(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDataPlaneFacts(bytes: Uint8Array): DataPlaneFacts {
  return readDataPlaneFacts(new Reader(bytes, 'DataPlaneFacts'));
}

export function writeDataPlaneFacts(writer: Writer, value: DataPlaneFacts): void {
  if (value.compareError !== '') writer.string(10, value.compareError);
  for (const item of value.repairs) writer.string(18, item);
  if (value.repairCount !== 0) writer.uint32(24, value.repairCount, 'DataPlaneFacts.repairCount');
  if (value.reconcileError !== '') writer.string(34, value.reconcileError);
  for (const item of value.collisions) {
    const mark = writer.begin(42);
    writeSubnetCollision(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dataPlaneFactsFields: readonly number[] = [1, 2, 3, 4, 5];

export function readDataPlaneFacts(reader: Reader): DataPlaneFacts {
  const value: Draft<DataPlaneFacts> = {
    compareError: '',
    repairs: noItems,
    repairCount: 0,
    reconcileError: '',
    collisions: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.compareError = reader.string('compareError');
        break;
      case 18:
        value.repairs = reader.added('repairs', value.repairs, reader.string('repairs'));
        break;
      case 24:
        value.repairCount = reader.uint32('repairCount');
        break;
      case 34:
        value.reconcileError = reader.string('reconcileError');
        break;
      case 42: {
        const outerEnd = reader.enter('collisions');
        value.collisions = reader.added('collisions', value.collisions, readSubnetCollision(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, dataPlaneFactsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SubnetCollision {
  /** Empty for the subnet of the tunnel addresses. */
  readonly network: string;
  readonly subnet: string;
  /** Such as `route 10.0.0.0/24 dev eth0`. */
  readonly overlaps: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SubnetCollision of `fields`, with defaults for the rest. */
export function newSubnetCollision(fields: Partial<SubnetCollision> = {}): SubnetCollision {
  const value: SubnetCollision = {
    network: fields.network ?? '',
    subnet: fields.subnet ?? '',
    overlaps: fields.overlaps ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSubnetCollision(value: SubnetCollision): Uint8Array {
  const writer = new Writer();
  writeSubnetCollision(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSubnetCollision(bytes: Uint8Array): SubnetCollision {
  return readSubnetCollision(new Reader(bytes, 'SubnetCollision'));
}

export function writeSubnetCollision(writer: Writer, value: SubnetCollision): void {
  if (value.network !== '') writer.string(10, value.network);
  if (value.subnet !== '') writer.string(18, value.subnet);
  if (value.overlaps !== '') writer.string(26, value.overlaps);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const subnetCollisionFields: readonly number[] = [1, 2, 3];

export function readSubnetCollision(reader: Reader): SubnetCollision {
  const value: Draft<SubnetCollision> = {
    network: '',
    subnet: '',
    overlaps: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.network = reader.string('network');
        break;
      case 18:
        value.subnet = reader.string('subnet');
        break;
      case 26:
        value.overlaps = reader.string('overlaps');
        break;
      default:
        unknown = reader.skip(tag, subnetCollisionFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CertificateFacts {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CertificateFacts of `fields`, with defaults for the rest. */
export function newCertificateFacts(fields: Partial<CertificateFacts> = {}): CertificateFacts {
  const value: CertificateFacts = {
    notBeforeMs: fields.notBeforeMs ?? 0,
    notAfterMs: fields.notAfterMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCertificateFacts(value: CertificateFacts): Uint8Array {
  const writer = new Writer();
  writeCertificateFacts(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCertificateFacts(bytes: Uint8Array): CertificateFacts {
  return readCertificateFacts(new Reader(bytes, 'CertificateFacts'));
}

export function writeCertificateFacts(writer: Writer, value: CertificateFacts): void {
  if (value.notBeforeMs !== 0) writer.uint64(8, value.notBeforeMs, 'CertificateFacts.notBeforeMs');
  if (value.notAfterMs !== 0) writer.uint64(16, value.notAfterMs, 'CertificateFacts.notAfterMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const certificateFactsFields: readonly number[] = [1, 2];

export function readCertificateFacts(reader: Reader): CertificateFacts {
  const value: Draft<CertificateFacts> = {
    notBeforeMs: 0,
    notAfterMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.notBeforeMs = reader.uint64('notBeforeMs');
        break;
      case 16:
        value.notAfterMs = reader.uint64('notAfterMs');
        break;
      default:
        unknown = reader.skip(tag, certificateFactsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ProxyFacts {
  /** Why no proxy runs although one is needed, or empty. */
  readonly error: string;
  readonly ports: readonly UnservedPort[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProxyFacts of `fields`, with defaults for the rest. */
export function newProxyFacts(fields: Partial<ProxyFacts> = {}): ProxyFacts {
  const value: ProxyFacts = {
    error: fields.error ?? '',
    ports: fields.ports ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProxyFacts(value: ProxyFacts): Uint8Array {
  const writer = new Writer();
  writeProxyFacts(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProxyFacts(bytes: Uint8Array): ProxyFacts {
  return readProxyFacts(new Reader(bytes, 'ProxyFacts'));
}

export function writeProxyFacts(writer: Writer, value: ProxyFacts): void {
  if (value.error !== '') writer.string(10, value.error);
  for (const item of value.ports) {
    const mark = writer.begin(18);
    writeUnservedPort(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const proxyFactsFields: readonly number[] = [1, 2];

export function readProxyFacts(reader: Reader): ProxyFacts {
  const value: Draft<ProxyFacts> = {
    error: '',
    ports: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.error = reader.string('error');
        break;
      case 18: {
        const outerEnd = reader.enter('ports');
        value.ports = reader.added('ports', value.ports, readUnservedPort(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, proxyFactsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface UnservedPort {
  readonly port: number;
  readonly protocol: string;
  readonly error: string;
  /** See `PortFailure`. */
  readonly errno: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A UnservedPort of `fields`, with defaults for the rest. */
export function newUnservedPort(fields: Partial<UnservedPort> = {}): UnservedPort {
  const value: UnservedPort = {
    port: fields.port ?? 0,
    protocol: fields.protocol ?? '',
    error: fields.error ?? '',
    errno: fields.errno ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeUnservedPort(value: UnservedPort): Uint8Array {
  const writer = new Writer();
  writeUnservedPort(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeUnservedPort(bytes: Uint8Array): UnservedPort {
  return readUnservedPort(new Reader(bytes, 'UnservedPort'));
}

export function writeUnservedPort(writer: Writer, value: UnservedPort): void {
  if (value.port !== 0) writer.uint32(8, value.port, 'UnservedPort.port');
  if (value.protocol !== '') writer.string(18, value.protocol);
  if (value.error !== '') writer.string(26, value.error);
  if (value.errno !== '') writer.string(2242, value.errno);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const unservedPortFields: readonly number[] = [1, 2, 3, 280];

export function readUnservedPort(reader: Reader): UnservedPort {
  const value: Draft<UnservedPort> = {
    port: 0,
    protocol: '',
    error: '',
    errno: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.port = reader.uint32('port');
        break;
      case 18:
        value.protocol = reader.string('protocol');
        break;
      case 26:
        value.error = reader.string('error');
        break;
      case 2242:
        value.errno = reader.string('errno');
        break;
      default:
        unknown = reader.skip(tag, unservedPortFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ProbeRun {
  /** Distinguishes the probes of this run from all other packets. */
  readonly token: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProbeRun of `fields`, with defaults for the rest. */
export function newProbeRun(fields: Partial<ProbeRun> = {}): ProbeRun {
  const value: ProbeRun = {
    token: fields.token ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProbeRun(value: ProbeRun): Uint8Array {
  const writer = new Writer();
  writeProbeRun(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProbeRun(bytes: Uint8Array): ProbeRun {
  return readProbeRun(new Reader(bytes, 'ProbeRun'));
}

export function writeProbeRun(writer: Writer, value: ProbeRun): void {
  if (value.token !== 0) writer.uint32(8, value.token, 'ProbeRun.token');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const probeRunFields: readonly number[] = [1];

export function readProbeRun(reader: Reader): ProbeRun {
  const value: Draft<ProbeRun> = {
    token: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.token = reader.uint32('token');
        break;
      default:
        unknown = reader.skip(tag, probeRunFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RecordProbesResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RecordProbesResponse of `fields`, with defaults for the rest. */
export function newRecordProbesResponse(fields: Partial<RecordProbesResponse> = {}): RecordProbesResponse {
  const value: RecordProbesResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRecordProbesResponse(value: RecordProbesResponse): Uint8Array {
  const writer = new Writer();
  writeRecordProbesResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRecordProbesResponse(bytes: Uint8Array): RecordProbesResponse {
  return readRecordProbesResponse(new Reader(bytes, 'RecordProbesResponse'));
}

export function writeRecordProbesResponse(writer: Writer, value: RecordProbesResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const recordProbesResponseFields: readonly number[] = [];

export function readRecordProbesResponse(reader: Reader): RecordProbesResponse {
  const value: Draft<RecordProbesResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, recordProbesResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SendProbesRequest {
  readonly token: number;
  /** The sender's own data path address. */
  readonly source: string;
  readonly targets: readonly ProbeTarget[];
  /** The largest path MTU that any network needs; 0 = that of the sender's interface. */
  readonly mtuBytesMax: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SendProbesRequest of `fields`, with defaults for the rest. */
export function newSendProbesRequest(fields: Partial<SendProbesRequest> = {}): SendProbesRequest {
  const value: SendProbesRequest = {
    token: fields.token ?? 0,
    source: fields.source ?? '',
    targets: fields.targets ?? noItems,
    mtuBytesMax: fields.mtuBytesMax ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSendProbesRequest(value: SendProbesRequest): Uint8Array {
  const writer = new Writer();
  writeSendProbesRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSendProbesRequest(bytes: Uint8Array): SendProbesRequest {
  return readSendProbesRequest(new Reader(bytes, 'SendProbesRequest'));
}

export function writeSendProbesRequest(writer: Writer, value: SendProbesRequest): void {
  if (value.token !== 0) writer.uint32(8, value.token, 'SendProbesRequest.token');
  if (value.source !== '') writer.string(18, value.source);
  for (const item of value.targets) {
    const mark = writer.begin(26);
    writeProbeTarget(writer, item);
    writer.finish(mark);
  }
  if (value.mtuBytesMax !== 0) writer.uint32(32, value.mtuBytesMax, 'SendProbesRequest.mtuBytesMax');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const sendProbesRequestFields: readonly number[] = [1, 2, 3, 4];

export function readSendProbesRequest(reader: Reader): SendProbesRequest {
  const value: Draft<SendProbesRequest> = {
    token: 0,
    source: '',
    targets: noItems,
    mtuBytesMax: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.token = reader.uint32('token');
        break;
      case 18:
        value.source = reader.string('source');
        break;
      case 26: {
        const outerEnd = reader.enter('targets');
        value.targets = reader.added('targets', value.targets, readProbeTarget(reader));
        reader.leave(outerEnd);
        break;
      }
      case 32:
        value.mtuBytesMax = reader.uint32('mtuBytesMax');
        break;
      default:
        unknown = reader.skip(tag, sendProbesRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ProbeTarget {
  /** A node's data path address. */
  readonly address: string;
  readonly port: number;
  /** Also send probes up to the MTU. */
  readonly measureMtu: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProbeTarget of `fields`, with defaults for the rest. */
export function newProbeTarget(fields: Partial<ProbeTarget> = {}): ProbeTarget {
  const value: ProbeTarget = {
    address: fields.address ?? '',
    port: fields.port ?? 0,
    measureMtu: fields.measureMtu ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProbeTarget(value: ProbeTarget): Uint8Array {
  const writer = new Writer();
  writeProbeTarget(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProbeTarget(bytes: Uint8Array): ProbeTarget {
  return readProbeTarget(new Reader(bytes, 'ProbeTarget'));
}

export function writeProbeTarget(writer: Writer, value: ProbeTarget): void {
  if (value.address !== '') writer.string(10, value.address);
  if (value.port !== 0) writer.uint32(16, value.port, 'ProbeTarget.port');
  if (value.measureMtu) writer.bool(24, value.measureMtu);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const probeTargetFields: readonly number[] = [1, 2, 3];

export function readProbeTarget(reader: Reader): ProbeTarget {
  const value: Draft<ProbeTarget> = {
    address: '',
    port: 0,
    measureMtu: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.address = reader.string('address');
        break;
      case 16:
        value.port = reader.uint32('port');
        break;
      case 24:
        value.measureMtu = reader.bool('measureMtu');
        break;
      default:
        unknown = reader.skip(tag, probeTargetFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SendProbesResponse {
  /** Size of the largest probe, as an IP packet. */
  readonly mtuBytes: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SendProbesResponse of `fields`, with defaults for the rest. */
export function newSendProbesResponse(fields: Partial<SendProbesResponse> = {}): SendProbesResponse {
  const value: SendProbesResponse = {
    mtuBytes: fields.mtuBytes ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSendProbesResponse(value: SendProbesResponse): Uint8Array {
  const writer = new Writer();
  writeSendProbesResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSendProbesResponse(bytes: Uint8Array): SendProbesResponse {
  return readSendProbesResponse(new Reader(bytes, 'SendProbesResponse'));
}

export function writeSendProbesResponse(writer: Writer, value: SendProbesResponse): void {
  if (value.mtuBytes !== 0) writer.uint32(8, value.mtuBytes, 'SendProbesResponse.mtuBytes');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const sendProbesResponseFields: readonly number[] = [1];

export function readSendProbesResponse(reader: Reader): SendProbesResponse {
  const value: Draft<SendProbesResponse> = {
    mtuBytes: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.mtuBytes = reader.uint32('mtuBytes');
        break;
      default:
        unknown = reader.skip(tag, sendProbesResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CollectProbesResponse {
  readonly arrivals: readonly ProbeArrival[];
  /** The source addresses of all probes that reached the host, before its firewall. */
  readonly sources: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CollectProbesResponse of `fields`, with defaults for the rest. */
export function newCollectProbesResponse(fields: Partial<CollectProbesResponse> = {}): CollectProbesResponse {
  const value: CollectProbesResponse = {
    arrivals: fields.arrivals ?? noItems,
    sources: fields.sources ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCollectProbesResponse(value: CollectProbesResponse): Uint8Array {
  const writer = new Writer();
  writeCollectProbesResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCollectProbesResponse(bytes: Uint8Array): CollectProbesResponse {
  return readCollectProbesResponse(new Reader(bytes, 'CollectProbesResponse'));
}

export function writeCollectProbesResponse(writer: Writer, value: CollectProbesResponse): void {
  for (const item of value.arrivals) {
    const mark = writer.begin(10);
    writeProbeArrival(writer, item);
    writer.finish(mark);
  }
  for (const item of value.sources) writer.string(18, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const collectProbesResponseFields: readonly number[] = [1, 2];

export function readCollectProbesResponse(reader: Reader): CollectProbesResponse {
  const value: Draft<CollectProbesResponse> = {
    arrivals: noItems,
    sources: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('arrivals');
        value.arrivals = reader.added('arrivals', value.arrivals, readProbeArrival(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.sources = reader.added('sources', value.sources, reader.string('sources'));
        break;
      default:
        unknown = reader.skip(tag, collectProbesResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * The probes from one address to one port that have passed the receiver's firewall. Sizes are those of IP packets;
 * 65535 stands for the sender's largest probe.
 */
export interface ProbeArrival {
  readonly source: string;
  readonly port: number;
  readonly largestBytes: number;
  readonly largestUnfragmentedBytes: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProbeArrival of `fields`, with defaults for the rest. */
export function newProbeArrival(fields: Partial<ProbeArrival> = {}): ProbeArrival {
  const value: ProbeArrival = {
    source: fields.source ?? '',
    port: fields.port ?? 0,
    largestBytes: fields.largestBytes ?? 0,
    largestUnfragmentedBytes: fields.largestUnfragmentedBytes ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProbeArrival(value: ProbeArrival): Uint8Array {
  const writer = new Writer();
  writeProbeArrival(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProbeArrival(bytes: Uint8Array): ProbeArrival {
  return readProbeArrival(new Reader(bytes, 'ProbeArrival'));
}

export function writeProbeArrival(writer: Writer, value: ProbeArrival): void {
  if (value.source !== '') writer.string(10, value.source);
  if (value.port !== 0) writer.uint32(16, value.port, 'ProbeArrival.port');
  if (value.largestBytes !== 0) writer.uint32(24, value.largestBytes, 'ProbeArrival.largestBytes');
  if (value.largestUnfragmentedBytes !== 0) writer.uint32(32, value.largestUnfragmentedBytes, 'ProbeArrival.largestUnfragmentedBytes');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const probeArrivalFields: readonly number[] = [1, 2, 3, 4];

export function readProbeArrival(reader: Reader): ProbeArrival {
  const value: Draft<ProbeArrival> = {
    source: '',
    port: 0,
    largestBytes: 0,
    largestUnfragmentedBytes: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.source = reader.string('source');
        break;
      case 16:
        value.port = reader.uint32('port');
        break;
      case 24:
        value.largestBytes = reader.uint32('largestBytes');
        break;
      case 32:
        value.largestUnfragmentedBytes = reader.uint32('largestUnfragmentedBytes');
        break;
      default:
        unknown = reader.skip(tag, probeArrivalFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TraceTrafficRequest {
  readonly token: number;
  /** The nodes that take part. Each probes its successors, and its position gives its address on the trial network. */
  readonly nodeIds: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TraceTrafficRequest of `fields`, with defaults for the rest. */
export function newTraceTrafficRequest(fields: Partial<TraceTrafficRequest> = {}): TraceTrafficRequest {
  const value: TraceTrafficRequest = {
    token: fields.token ?? 0,
    nodeIds: fields.nodeIds ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTraceTrafficRequest(value: TraceTrafficRequest): Uint8Array {
  const writer = new Writer();
  writeTraceTrafficRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTraceTrafficRequest(bytes: Uint8Array): TraceTrafficRequest {
  return readTraceTrafficRequest(new Reader(bytes, 'TraceTrafficRequest'));
}

export function writeTraceTrafficRequest(writer: Writer, value: TraceTrafficRequest): void {
  if (value.token !== 0) writer.uint32(8, value.token, 'TraceTrafficRequest.token');
  for (const item of value.nodeIds) writer.string(18, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const traceTrafficRequestFields: readonly number[] = [1, 2];

export function readTraceTrafficRequest(reader: Reader): TraceTrafficRequest {
  const value: Draft<TraceTrafficRequest> = {
    token: 0,
    nodeIds: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.token = reader.uint32('token');
        break;
      case 18:
        value.nodeIds = reader.added('nodeIds', value.nodeIds, reader.string('nodeIds'));
        break;
      default:
        unknown = reader.skip(tag, traceTrafficRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TraceTrafficResponse {
  /** Why the node has no trial network, or empty. */
  readonly trialError: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TraceTrafficResponse of `fields`, with defaults for the rest. */
export function newTraceTrafficResponse(fields: Partial<TraceTrafficResponse> = {}): TraceTrafficResponse {
  const value: TraceTrafficResponse = {
    trialError: fields.trialError ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTraceTrafficResponse(value: TraceTrafficResponse): Uint8Array {
  const writer = new Writer();
  writeTraceTrafficResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTraceTrafficResponse(bytes: Uint8Array): TraceTrafficResponse {
  return readTraceTrafficResponse(new Reader(bytes, 'TraceTrafficResponse'));
}

export function writeTraceTrafficResponse(writer: Writer, value: TraceTrafficResponse): void {
  if (value.trialError !== '') writer.string(10, value.trialError);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const traceTrafficResponseFields: readonly number[] = [1];

export function readTraceTrafficResponse(reader: Reader): TraceTrafficResponse {
  const value: Draft<TraceTrafficResponse> = {
    trialError: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.trialError = reader.string('trialError');
        break;
      default:
        unknown = reader.skip(tag, traceTrafficResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SendTrafficResponse {
  readonly probes: readonly TrafficProbe[];
  /** Why some probes were not sent. */
  readonly omissions: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SendTrafficResponse of `fields`, with defaults for the rest. */
export function newSendTrafficResponse(fields: Partial<SendTrafficResponse> = {}): SendTrafficResponse {
  const value: SendTrafficResponse = {
    probes: fields.probes ?? noItems,
    omissions: fields.omissions ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSendTrafficResponse(value: SendTrafficResponse): Uint8Array {
  const writer = new Writer();
  writeSendTrafficResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSendTrafficResponse(bytes: Uint8Array): SendTrafficResponse {
  return readSendTrafficResponse(new Reader(bytes, 'SendTrafficResponse'));
}

export function writeSendTrafficResponse(writer: Writer, value: SendTrafficResponse): void {
  for (const item of value.probes) {
    const mark = writer.begin(10);
    writeTrafficProbe(writer, item);
    writer.finish(mark);
  }
  for (const item of value.omissions) writer.string(18, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const sendTrafficResponseFields: readonly number[] = [1, 2];

export function readSendTrafficResponse(reader: Reader): SendTrafficResponse {
  const value: Draft<SendTrafficResponse> = {
    probes: noItems,
    omissions: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('probes');
        value.probes = reader.added('probes', value.probes, readTrafficProbe(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.omissions = reader.added('omissions', value.omissions, reader.string('omissions'));
        break;
      default:
        unknown = reader.skip(tag, sendTrafficResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A probe that a node has sent to a container's address on a peer, or to its own DNS server. */
export interface TrafficProbe {
  /** The network's name; empty for the trial network. */
  readonly network: string;
  readonly source: string;
  readonly destination: string;
  /** The id of the receiving node; empty for a probe of DNS. */
  readonly nodeId: string;
  /** The host itself sent the probe, as its proxy does. */
  readonly fromHost: boolean;
  /** For DNS: why the container could not resolve its own name, or empty. */
  readonly lookupError: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TrafficProbe of `fields`, with defaults for the rest. */
export function newTrafficProbe(fields: Partial<TrafficProbe> = {}): TrafficProbe {
  const value: TrafficProbe = {
    network: fields.network ?? '',
    source: fields.source ?? '',
    destination: fields.destination ?? '',
    nodeId: fields.nodeId ?? '',
    fromHost: fields.fromHost ?? false,
    lookupError: fields.lookupError ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTrafficProbe(value: TrafficProbe): Uint8Array {
  const writer = new Writer();
  writeTrafficProbe(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTrafficProbe(bytes: Uint8Array): TrafficProbe {
  return readTrafficProbe(new Reader(bytes, 'TrafficProbe'));
}

export function writeTrafficProbe(writer: Writer, value: TrafficProbe): void {
  if (value.network !== '') writer.string(10, value.network);
  if (value.source !== '') writer.string(18, value.source);
  if (value.destination !== '') writer.string(26, value.destination);
  if (value.nodeId !== '') writer.string(34, value.nodeId);
  if (value.fromHost) writer.bool(40, value.fromHost);
  if (value.lookupError !== '') writer.string(50, value.lookupError);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const trafficProbeFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readTrafficProbe(reader: Reader): TrafficProbe {
  const value: Draft<TrafficProbe> = {
    network: '',
    source: '',
    destination: '',
    nodeId: '',
    fromHost: false,
    lookupError: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.network = reader.string('network');
        break;
      case 18:
        value.source = reader.string('source');
        break;
      case 26:
        value.destination = reader.string('destination');
        break;
      case 34:
        value.nodeId = reader.string('nodeId');
        break;
      case 40:
        value.fromHost = reader.bool('fromHost');
        break;
      case 50:
        value.lookupError = reader.string('lookupError');
        break;
      default:
        unknown = reader.skip(tag, trafficProbeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CollectTrafficResponse {
  readonly traces: readonly ProbeTrace[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CollectTrafficResponse of `fields`, with defaults for the rest. */
export function newCollectTrafficResponse(fields: Partial<CollectTrafficResponse> = {}): CollectTrafficResponse {
  const value: CollectTrafficResponse = {
    traces: fields.traces ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCollectTrafficResponse(value: CollectTrafficResponse): Uint8Array {
  const writer = new Writer();
  writeCollectTrafficResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCollectTrafficResponse(bytes: Uint8Array): CollectTrafficResponse {
  return readCollectTrafficResponse(new Reader(bytes, 'CollectTrafficResponse'));
}

export function writeCollectTrafficResponse(writer: Writer, value: CollectTrafficResponse): void {
  for (const item of value.traces) {
    const mark = writer.begin(10);
    writeProbeTrace(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const collectTrafficResponseFields: readonly number[] = [1];

export function readCollectTrafficResponse(reader: Reader): CollectTrafficResponse {
  const value: Draft<CollectTrafficResponse> = {
    traces: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('traces');
        value.traces = reader.added('traces', value.traces, readProbeTrace(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, collectTrafficResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** How far a `TrafficProbe` got on one node. */
export interface ProbeTrace {
  readonly source: string;
  readonly destination: string;
  readonly stage: TraceStage;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProbeTrace of `fields`, with defaults for the rest. */
export function newProbeTrace(fields: Partial<ProbeTrace> = {}): ProbeTrace {
  const value: ProbeTrace = {
    source: fields.source ?? '',
    destination: fields.destination ?? '',
    stage: fields.stage ?? TraceStage.traceUnseen,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProbeTrace(value: ProbeTrace): Uint8Array {
  const writer = new Writer();
  writeProbeTrace(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProbeTrace(bytes: Uint8Array): ProbeTrace {
  return readProbeTrace(new Reader(bytes, 'ProbeTrace'));
}

export function writeProbeTrace(writer: Writer, value: ProbeTrace): void {
  if (value.source !== '') writer.string(10, value.source);
  if (value.destination !== '') writer.string(18, value.destination);
  if (value.stage !== TraceStage.traceUnseen) writer.int32(24, value.stage, 'ProbeTrace.stage');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const probeTraceFields: readonly number[] = [1, 2, 3];

export function readProbeTrace(reader: Reader): ProbeTrace {
  const value: Draft<ProbeTrace> = {
    source: '',
    destination: '',
    stage: TraceStage.traceUnseen,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.source = reader.string('source');
        break;
      case 18:
        value.destination = reader.string('destination');
        break;
      case 24:
        value.stage = reader.int32('stage') as TraceStage;
        break;
      default:
        unknown = reader.skip(tag, probeTraceFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
