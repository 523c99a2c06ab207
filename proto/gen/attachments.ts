// Generated from proto/attachments.proto by `npm run generate`: change that, not this.
import {
  type NodeNetwork,
  readNodeNetwork,
  writeNodeNetwork,
} from './dispatcher.ts';
import {
  type AttachmentSpec,
  readAttachmentSpec,
  writeAttachmentSpec,
} from './specs.ts';
import { type Draft, noItems, Reader, Writer } from './wire.ts';

export interface AttachedAddresses {
  readonly addresses: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AttachedAddresses of `fields`, with defaults for the rest. */
export function newAttachedAddresses(fields: Partial<AttachedAddresses> = {}): AttachedAddresses {
  const value: AttachedAddresses = {
    addresses: fields.addresses ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAttachedAddresses(value: AttachedAddresses): Uint8Array {
  const writer = new Writer();
  writeAttachedAddresses(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAttachedAddresses(bytes: Uint8Array): AttachedAddresses {
  return readAttachedAddresses(new Reader(bytes, 'AttachedAddresses'));
}

export function writeAttachedAddresses(writer: Writer, value: AttachedAddresses): void {
  for (const item of value.addresses) writer.string(10, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const attachedAddressesFields: readonly number[] = [1];

export function readAttachedAddresses(reader: Reader): AttachedAddresses {
  const value: Draft<AttachedAddresses> = {
    addresses: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.addresses = reader.added('addresses', value.addresses, reader.string('addresses'));
        break;
      default:
        unknown = reader.skip(tag, attachedAddressesFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NodeAttachment {
  readonly id: string;
  /** Version of the spec; 0 in the response to `Attach`. */
  readonly version: number;
  readonly spec: AttachmentSpec | undefined;
  /** The IP address, without prefix length. */
  readonly address: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeAttachment of `fields`, with defaults for the rest. */
export function newNodeAttachment(fields: Partial<NodeAttachment> = {}): NodeAttachment {
  const value: NodeAttachment = {
    id: fields.id ?? '',
    version: fields.version ?? 0,
    spec: fields.spec,
    address: fields.address ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeAttachment(value: NodeAttachment): Uint8Array {
  const writer = new Writer();
  writeNodeAttachment(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeAttachment(bytes: Uint8Array): NodeAttachment {
  return readNodeAttachment(new Reader(bytes, 'NodeAttachment'));
}

export function writeNodeAttachment(writer: Writer, value: NodeAttachment): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.version !== 0) writer.uint64(16, value.version, 'NodeAttachment.version');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeAttachmentSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.address !== '') writer.string(34, value.address);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeAttachmentFields: readonly number[] = [1, 2, 3, 4];

export function readNodeAttachment(reader: Reader): NodeAttachment {
  const value: Draft<NodeAttachment> = {
    id: '',
    version: 0,
    spec: undefined,
    address: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.version = reader.uint64('version');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readAttachmentSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34:
        value.address = reader.string('address');
        break;
      default:
        unknown = reader.skip(tag, nodeAttachmentFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FindNetworkRequest {
  readonly ref: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FindNetworkRequest of `fields`, with defaults for the rest. */
export function newFindNetworkRequest(fields: Partial<FindNetworkRequest> = {}): FindNetworkRequest {
  const value: FindNetworkRequest = {
    ref: fields.ref ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFindNetworkRequest(value: FindNetworkRequest): Uint8Array {
  const writer = new Writer();
  writeFindNetworkRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFindNetworkRequest(bytes: Uint8Array): FindNetworkRequest {
  return readFindNetworkRequest(new Reader(bytes, 'FindNetworkRequest'));
}

export function writeFindNetworkRequest(writer: Writer, value: FindNetworkRequest): void {
  if (value.ref !== '') writer.string(10, value.ref);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const findNetworkRequestFields: readonly number[] = [1];

export function readFindNetworkRequest(reader: Reader): FindNetworkRequest {
  const value: Draft<FindNetworkRequest> = {
    ref: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.ref = reader.string('ref');
        break;
      default:
        unknown = reader.skip(tag, findNetworkRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FindNetworkResponse {
  readonly network: NodeNetwork | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FindNetworkResponse of `fields`, with defaults for the rest. */
export function newFindNetworkResponse(fields: Partial<FindNetworkResponse> = {}): FindNetworkResponse {
  const value: FindNetworkResponse = {
    network: fields.network,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFindNetworkResponse(value: FindNetworkResponse): Uint8Array {
  const writer = new Writer();
  writeFindNetworkResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFindNetworkResponse(bytes: Uint8Array): FindNetworkResponse {
  return readFindNetworkResponse(new Reader(bytes, 'FindNetworkResponse'));
}

export function writeFindNetworkResponse(writer: Writer, value: FindNetworkResponse): void {
  if (value.network !== undefined) {
    const mark = writer.begin(10);
    writeNodeNetwork(writer, value.network);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const findNetworkResponseFields: readonly number[] = [1];

export function readFindNetworkResponse(reader: Reader): FindNetworkResponse {
  const value: Draft<FindNetworkResponse> = {
    network: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('network');
        value.network = readNodeNetwork(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, findNetworkResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FindStackRequest {
  readonly name: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FindStackRequest of `fields`, with defaults for the rest. */
export function newFindStackRequest(fields: Partial<FindStackRequest> = {}): FindStackRequest {
  const value: FindStackRequest = {
    name: fields.name ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFindStackRequest(value: FindStackRequest): Uint8Array {
  const writer = new Writer();
  writeFindStackRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFindStackRequest(bytes: Uint8Array): FindStackRequest {
  return readFindStackRequest(new Reader(bytes, 'FindStackRequest'));
}

export function writeFindStackRequest(writer: Writer, value: FindStackRequest): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const findStackRequestFields: readonly number[] = [1];

export function readFindStackRequest(reader: Reader): FindStackRequest {
  const value: Draft<FindStackRequest> = {
    name: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      default:
        unknown = reader.skip(tag, findStackRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FindStackResponse {
  /** The stack has a service, or a release in progress. */
  readonly deployed: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FindStackResponse of `fields`, with defaults for the rest. */
export function newFindStackResponse(fields: Partial<FindStackResponse> = {}): FindStackResponse {
  const value: FindStackResponse = {
    deployed: fields.deployed ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFindStackResponse(value: FindStackResponse): Uint8Array {
  const writer = new Writer();
  writeFindStackResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFindStackResponse(bytes: Uint8Array): FindStackResponse {
  return readFindStackResponse(new Reader(bytes, 'FindStackResponse'));
}

export function writeFindStackResponse(writer: Writer, value: FindStackResponse): void {
  if (value.deployed) writer.bool(8, value.deployed);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const findStackResponseFields: readonly number[] = [1];

export function readFindStackResponse(reader: Reader): FindStackResponse {
  const value: Draft<FindStackResponse> = {
    deployed: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.deployed = reader.bool('deployed');
        break;
      default:
        unknown = reader.skip(tag, findStackResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AttachRequest {
  /** `node_id` and `container_id` are ignored: the container may not exist yet. */
  readonly spec: AttachmentSpec | undefined;
  /** The value of `--ip`; empty = any free address. */
  readonly address: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AttachRequest of `fields`, with defaults for the rest. */
export function newAttachRequest(fields: Partial<AttachRequest> = {}): AttachRequest {
  const value: AttachRequest = {
    spec: fields.spec,
    address: fields.address ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAttachRequest(value: AttachRequest): Uint8Array {
  const writer = new Writer();
  writeAttachRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAttachRequest(bytes: Uint8Array): AttachRequest {
  return readAttachRequest(new Reader(bytes, 'AttachRequest'));
}

export function writeAttachRequest(writer: Writer, value: AttachRequest): void {
  if (value.spec !== undefined) {
    const mark = writer.begin(10);
    writeAttachmentSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.address !== '') writer.string(18, value.address);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const attachRequestFields: readonly number[] = [1, 2];

export function readAttachRequest(reader: Reader): AttachRequest {
  const value: Draft<AttachRequest> = {
    spec: undefined,
    address: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('spec');
        value.spec = readAttachmentSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.address = reader.string('address');
        break;
      default:
        unknown = reader.skip(tag, attachRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ListAttachmentsRequest {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ListAttachmentsRequest of `fields`, with defaults for the rest. */
export function newListAttachmentsRequest(fields: Partial<ListAttachmentsRequest> = {}): ListAttachmentsRequest {
  const value: ListAttachmentsRequest = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeListAttachmentsRequest(value: ListAttachmentsRequest): Uint8Array {
  const writer = new Writer();
  writeListAttachmentsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeListAttachmentsRequest(bytes: Uint8Array): ListAttachmentsRequest {
  return readListAttachmentsRequest(new Reader(bytes, 'ListAttachmentsRequest'));
}

export function writeListAttachmentsRequest(writer: Writer, value: ListAttachmentsRequest): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const listAttachmentsRequestFields: readonly number[] = [];

export function readListAttachmentsRequest(reader: Reader): ListAttachmentsRequest {
  const value: Draft<ListAttachmentsRequest> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, listAttachmentsRequestFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ListAttachmentsResponse {
  readonly attachments: readonly NodeAttachment[];
  /** The networks of the attachments. */
  readonly networks: readonly NodeNetwork[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ListAttachmentsResponse of `fields`, with defaults for the rest. */
export function newListAttachmentsResponse(fields: Partial<ListAttachmentsResponse> = {}): ListAttachmentsResponse {
  const value: ListAttachmentsResponse = {
    attachments: fields.attachments ?? noItems,
    networks: fields.networks ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeListAttachmentsResponse(value: ListAttachmentsResponse): Uint8Array {
  const writer = new Writer();
  writeListAttachmentsResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeListAttachmentsResponse(bytes: Uint8Array): ListAttachmentsResponse {
  return readListAttachmentsResponse(new Reader(bytes, 'ListAttachmentsResponse'));
}

export function writeListAttachmentsResponse(writer: Writer, value: ListAttachmentsResponse): void {
  for (const item of value.attachments) {
    const mark = writer.begin(10);
    writeNodeAttachment(writer, item);
    writer.finish(mark);
  }
  for (const item of value.networks) {
    const mark = writer.begin(18);
    writeNodeNetwork(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const listAttachmentsResponseFields: readonly number[] = [1, 2];

export function readListAttachmentsResponse(reader: Reader): ListAttachmentsResponse {
  const value: Draft<ListAttachmentsResponse> = {
    attachments: noItems,
    networks: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('attachments');
        value.attachments = reader.added('attachments', value.attachments, readNodeAttachment(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('networks');
        value.networks = reader.added('networks', value.networks, readNodeNetwork(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, listAttachmentsResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface UpdateAttachmentRequest {
  readonly id: string;
  readonly version: number;
  /** `node_id` and `network_id` are ignored. */
  readonly spec: AttachmentSpec | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A UpdateAttachmentRequest of `fields`, with defaults for the rest. */
export function newUpdateAttachmentRequest(fields: Partial<UpdateAttachmentRequest> = {}): UpdateAttachmentRequest {
  const value: UpdateAttachmentRequest = {
    id: fields.id ?? '',
    version: fields.version ?? 0,
    spec: fields.spec,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeUpdateAttachmentRequest(value: UpdateAttachmentRequest): Uint8Array {
  const writer = new Writer();
  writeUpdateAttachmentRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeUpdateAttachmentRequest(bytes: Uint8Array): UpdateAttachmentRequest {
  return readUpdateAttachmentRequest(new Reader(bytes, 'UpdateAttachmentRequest'));
}

export function writeUpdateAttachmentRequest(writer: Writer, value: UpdateAttachmentRequest): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.version !== 0) writer.uint64(16, value.version, 'UpdateAttachmentRequest.version');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeAttachmentSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const updateAttachmentRequestFields: readonly number[] = [1, 2, 3];

export function readUpdateAttachmentRequest(reader: Reader): UpdateAttachmentRequest {
  const value: Draft<UpdateAttachmentRequest> = {
    id: '',
    version: 0,
    spec: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.version = reader.uint64('version');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readAttachmentSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, updateAttachmentRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface UpdateAttachmentResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A UpdateAttachmentResponse of `fields`, with defaults for the rest. */
export function newUpdateAttachmentResponse(fields: Partial<UpdateAttachmentResponse> = {}): UpdateAttachmentResponse {
  const value: UpdateAttachmentResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeUpdateAttachmentResponse(value: UpdateAttachmentResponse): Uint8Array {
  const writer = new Writer();
  writeUpdateAttachmentResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeUpdateAttachmentResponse(bytes: Uint8Array): UpdateAttachmentResponse {
  return readUpdateAttachmentResponse(new Reader(bytes, 'UpdateAttachmentResponse'));
}

export function writeUpdateAttachmentResponse(writer: Writer, value: UpdateAttachmentResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const updateAttachmentResponseFields: readonly number[] = [];

export function readUpdateAttachmentResponse(reader: Reader): UpdateAttachmentResponse {
  const value: Draft<UpdateAttachmentResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, updateAttachmentResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DetachRequest {
  readonly id: string;
  readonly version: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DetachRequest of `fields`, with defaults for the rest. */
export function newDetachRequest(fields: Partial<DetachRequest> = {}): DetachRequest {
  const value: DetachRequest = {
    id: fields.id ?? '',
    version: fields.version ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDetachRequest(value: DetachRequest): Uint8Array {
  const writer = new Writer();
  writeDetachRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDetachRequest(bytes: Uint8Array): DetachRequest {
  return readDetachRequest(new Reader(bytes, 'DetachRequest'));
}

export function writeDetachRequest(writer: Writer, value: DetachRequest): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.version !== 0) writer.uint64(16, value.version, 'DetachRequest.version');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const detachRequestFields: readonly number[] = [1, 2];

export function readDetachRequest(reader: Reader): DetachRequest {
  const value: Draft<DetachRequest> = {
    id: '',
    version: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.version = reader.uint64('version');
        break;
      default:
        unknown = reader.skip(tag, detachRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DetachResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DetachResponse of `fields`, with defaults for the rest. */
export function newDetachResponse(fields: Partial<DetachResponse> = {}): DetachResponse {
  const value: DetachResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDetachResponse(value: DetachResponse): Uint8Array {
  const writer = new Writer();
  writeDetachResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDetachResponse(bytes: Uint8Array): DetachResponse {
  return readDetachResponse(new Reader(bytes, 'DetachResponse'));
}

export function writeDetachResponse(writer: Writer, value: DetachResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const detachResponseFields: readonly number[] = [];

export function readDetachResponse(reader: Reader): DetachResponse {
  const value: Draft<DetachResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, detachResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
