// Generated from proto/certificates.proto by `npm run generate`: change that, not this.
import {
  readRouteUser,
  type RouteUser,
  writeRouteUser,
} from './specs.ts';
import { type Draft, noItems, Reader, Writer } from './wire.ts';

export interface WatchCertificatesRequest {
  readonly sessionId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A WatchCertificatesRequest of `fields`, with defaults for the rest. */
export function newWatchCertificatesRequest(fields: Partial<WatchCertificatesRequest> = {}): WatchCertificatesRequest {
  const value: WatchCertificatesRequest = {
    sessionId: fields.sessionId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeWatchCertificatesRequest(value: WatchCertificatesRequest): Uint8Array {
  const writer = new Writer();
  writeWatchCertificatesRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeWatchCertificatesRequest(bytes: Uint8Array): WatchCertificatesRequest {
  return readWatchCertificatesRequest(new Reader(bytes, 'WatchCertificatesRequest'));
}

export function writeWatchCertificatesRequest(writer: Writer, value: WatchCertificatesRequest): void {
  if (value.sessionId !== '') writer.string(10, value.sessionId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const watchCertificatesRequestFields: readonly number[] = [1];

export function readWatchCertificatesRequest(reader: Reader): WatchCertificatesRequest {
  const value: Draft<WatchCertificatesRequest> = {
    sessionId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sessionId = reader.string('sessionId');
        break;
      default:
        unknown = reader.skip(tag, watchCertificatesRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** One part of an update. The first update of a stream replaces all that the node has. */
export interface CertificateUpdate {
  readonly put: readonly ServedCertificate[];
  readonly remove: readonly string[];
  /** The node applies all parts at once, when the last has arrived. */
  readonly last: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CertificateUpdate of `fields`, with defaults for the rest. */
export function newCertificateUpdate(fields: Partial<CertificateUpdate> = {}): CertificateUpdate {
  const value: CertificateUpdate = {
    put: fields.put ?? noItems,
    remove: fields.remove ?? noItems,
    last: fields.last ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCertificateUpdate(value: CertificateUpdate): Uint8Array {
  const writer = new Writer();
  writeCertificateUpdate(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCertificateUpdate(bytes: Uint8Array): CertificateUpdate {
  return readCertificateUpdate(new Reader(bytes, 'CertificateUpdate'));
}

export function writeCertificateUpdate(writer: Writer, value: CertificateUpdate): void {
  for (const item of value.put) {
    const mark = writer.begin(10);
    writeServedCertificate(writer, item);
    writer.finish(mark);
  }
  for (const item of value.remove) writer.string(18, item);
  if (value.last) writer.bool(24, value.last);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const certificateUpdateFields: readonly number[] = [1, 2, 3];

export function readCertificateUpdate(reader: Reader): CertificateUpdate {
  const value: Draft<CertificateUpdate> = {
    put: noItems,
    remove: noItems,
    last: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('put');
        value.put = reader.added('put', value.put, readServedCertificate(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.remove = reader.added('remove', value.remove, reader.string('remove'));
        break;
      case 24:
        value.last = reader.bool('last');
        break;
      default:
        unknown = reader.skip(tag, certificateUpdateFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A certificate, a pending challenge, or both. Nodes keep it in memory only. */
export interface ServedCertificate {
  readonly id: string;
  readonly hosts: readonly string[];
  /** Empty while the first certificate is being ordered. */
  readonly chainPem: string;
  readonly keyPem: string;
  /** Empty without a pending challenge. */
  readonly token: string;
  readonly keyAuthorization: string;
  /** Set instead of all of the above for the secret of a route's basic authentication. `id` is then the secret's id. */
  readonly users: readonly RouteUser[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ServedCertificate of `fields`, with defaults for the rest. */
export function newServedCertificate(fields: Partial<ServedCertificate> = {}): ServedCertificate {
  const value: ServedCertificate = {
    id: fields.id ?? '',
    hosts: fields.hosts ?? noItems,
    chainPem: fields.chainPem ?? '',
    keyPem: fields.keyPem ?? '',
    token: fields.token ?? '',
    keyAuthorization: fields.keyAuthorization ?? '',
    users: fields.users ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeServedCertificate(value: ServedCertificate): Uint8Array {
  const writer = new Writer();
  writeServedCertificate(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeServedCertificate(bytes: Uint8Array): ServedCertificate {
  return readServedCertificate(new Reader(bytes, 'ServedCertificate'));
}

export function writeServedCertificate(writer: Writer, value: ServedCertificate): void {
  if (value.id !== '') writer.string(10, value.id);
  for (const item of value.hosts) writer.string(18, item);
  if (value.chainPem !== '') writer.string(26, value.chainPem);
  if (value.keyPem !== '') writer.string(34, value.keyPem);
  if (value.token !== '') writer.string(42, value.token);
  if (value.keyAuthorization !== '') writer.string(50, value.keyAuthorization);
  for (const item of value.users) {
    const mark = writer.begin(682);
    writeRouteUser(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const servedCertificateFields: readonly number[] = [1, 2, 3, 4, 5, 6, 85];

export function readServedCertificate(reader: Reader): ServedCertificate {
  const value: Draft<ServedCertificate> = {
    id: '',
    hosts: noItems,
    chainPem: '',
    keyPem: '',
    token: '',
    keyAuthorization: '',
    users: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.hosts = reader.added('hosts', value.hosts, reader.string('hosts'));
        break;
      case 26:
        value.chainPem = reader.string('chainPem');
        break;
      case 34:
        value.keyPem = reader.string('keyPem');
        break;
      case 42:
        value.token = reader.string('token');
        break;
      case 50:
        value.keyAuthorization = reader.string('keyAuthorization');
        break;
      case 682: {
        const outerEnd = reader.enter('users');
        value.users = reader.added('users', value.users, readRouteUser(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, servedCertificateFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AwaitChallengeRequest {
  readonly host: string;
  readonly token: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AwaitChallengeRequest of `fields`, with defaults for the rest. */
export function newAwaitChallengeRequest(fields: Partial<AwaitChallengeRequest> = {}): AwaitChallengeRequest {
  const value: AwaitChallengeRequest = {
    host: fields.host ?? '',
    token: fields.token ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAwaitChallengeRequest(value: AwaitChallengeRequest): Uint8Array {
  const writer = new Writer();
  writeAwaitChallengeRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAwaitChallengeRequest(bytes: Uint8Array): AwaitChallengeRequest {
  return readAwaitChallengeRequest(new Reader(bytes, 'AwaitChallengeRequest'));
}

export function writeAwaitChallengeRequest(writer: Writer, value: AwaitChallengeRequest): void {
  if (value.host !== '') writer.string(10, value.host);
  if (value.token !== '') writer.string(18, value.token);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const awaitChallengeRequestFields: readonly number[] = [1, 2];

export function readAwaitChallengeRequest(reader: Reader): AwaitChallengeRequest {
  const value: Draft<AwaitChallengeRequest> = {
    host: '',
    token: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.host = reader.string('host');
        break;
      case 18:
        value.token = reader.string('token');
        break;
      default:
        unknown = reader.skip(tag, awaitChallengeRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AwaitChallengeResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AwaitChallengeResponse of `fields`, with defaults for the rest. */
export function newAwaitChallengeResponse(fields: Partial<AwaitChallengeResponse> = {}): AwaitChallengeResponse {
  const value: AwaitChallengeResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAwaitChallengeResponse(value: AwaitChallengeResponse): Uint8Array {
  const writer = new Writer();
  writeAwaitChallengeResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAwaitChallengeResponse(bytes: Uint8Array): AwaitChallengeResponse {
  return readAwaitChallengeResponse(new Reader(bytes, 'AwaitChallengeResponse'));
}

export function writeAwaitChallengeResponse(writer: Writer, value: AwaitChallengeResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const awaitChallengeResponseFields: readonly number[] = [];

export function readAwaitChallengeResponse(reader: Reader): AwaitChallengeResponse {
  const value: Draft<AwaitChallengeResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, awaitChallengeResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
