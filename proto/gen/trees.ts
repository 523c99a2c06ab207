// Generated from proto/trees.proto by `npm run generate`: change that, not this.
import {
  readSeed,
  type Seed,
  writeSeed,
} from './objects.ts';
import { type Draft, Reader, Writer } from './wire.ts';

export interface FindSeedRequest {
  readonly volume: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FindSeedRequest of `fields`, with defaults for the rest. */
export function newFindSeedRequest(fields: Partial<FindSeedRequest> = {}): FindSeedRequest {
  const value: FindSeedRequest = {
    volume: fields.volume ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFindSeedRequest(value: FindSeedRequest): Uint8Array {
  const writer = new Writer();
  writeFindSeedRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFindSeedRequest(bytes: Uint8Array): FindSeedRequest {
  return readFindSeedRequest(new Reader(bytes, 'FindSeedRequest'));
}

export function writeFindSeedRequest(writer: Writer, value: FindSeedRequest): void {
  if (value.volume !== '') writer.string(10, value.volume);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const findSeedRequestFields: readonly number[] = [1];

export function readFindSeedRequest(reader: Reader): FindSeedRequest {
  const value: Draft<FindSeedRequest> = {
    volume: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.volume = reader.string('volume');
        break;
      default:
        unknown = reader.skip(tag, findSeedRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FindSeedResponse {
  /** Empty if the volume has no pending seed. */
  readonly hash: string;
  readonly seed: Seed | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FindSeedResponse of `fields`, with defaults for the rest. */
export function newFindSeedResponse(fields: Partial<FindSeedResponse> = {}): FindSeedResponse {
  const value: FindSeedResponse = {
    hash: fields.hash ?? '',
    seed: fields.seed,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFindSeedResponse(value: FindSeedResponse): Uint8Array {
  const writer = new Writer();
  writeFindSeedResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFindSeedResponse(bytes: Uint8Array): FindSeedResponse {
  return readFindSeedResponse(new Reader(bytes, 'FindSeedResponse'));
}

export function writeFindSeedResponse(writer: Writer, value: FindSeedResponse): void {
  if (value.hash !== '') writer.string(10, value.hash);
  if (value.seed !== undefined) {
    const mark = writer.begin(18);
    writeSeed(writer, value.seed);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const findSeedResponseFields: readonly number[] = [1, 2];

export function readFindSeedResponse(reader: Reader): FindSeedResponse {
  const value: Draft<FindSeedResponse> = {
    hash: '',
    seed: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.hash = reader.string('hash');
        break;
      case 18: {
        const outerEnd = reader.enter('seed');
        value.seed = readSeed(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, findSeedResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface EndSeedRequest {
  readonly volume: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A EndSeedRequest of `fields`, with defaults for the rest. */
export function newEndSeedRequest(fields: Partial<EndSeedRequest> = {}): EndSeedRequest {
  const value: EndSeedRequest = {
    volume: fields.volume ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeEndSeedRequest(value: EndSeedRequest): Uint8Array {
  const writer = new Writer();
  writeEndSeedRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeEndSeedRequest(bytes: Uint8Array): EndSeedRequest {
  return readEndSeedRequest(new Reader(bytes, 'EndSeedRequest'));
}

export function writeEndSeedRequest(writer: Writer, value: EndSeedRequest): void {
  if (value.volume !== '') writer.string(10, value.volume);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const endSeedRequestFields: readonly number[] = [1];

export function readEndSeedRequest(reader: Reader): EndSeedRequest {
  const value: Draft<EndSeedRequest> = {
    volume: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.volume = reader.string('volume');
        break;
      default:
        unknown = reader.skip(tag, endSeedRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface EndSeedResponse {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A EndSeedResponse of `fields`, with defaults for the rest. */
export function newEndSeedResponse(fields: Partial<EndSeedResponse> = {}): EndSeedResponse {
  const value: EndSeedResponse = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeEndSeedResponse(value: EndSeedResponse): Uint8Array {
  const writer = new Writer();
  writeEndSeedResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeEndSeedResponse(bytes: Uint8Array): EndSeedResponse {
  return readEndSeedResponse(new Reader(bytes, 'EndSeedResponse'));
}

export function writeEndSeedResponse(writer: Writer, value: EndSeedResponse): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const endSeedResponseFields: readonly number[] = [];

export function readEndSeedResponse(reader: Reader): EndSeedResponse {
  const value: Draft<EndSeedResponse> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, endSeedResponseFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
