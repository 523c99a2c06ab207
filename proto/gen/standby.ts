// Generated from proto/standby.proto by `npm run generate`: change that, not this.
import {
  type PairReport,
  readPairReport,
  readVolumeHome,
  type VolumeHome,
  writePairReport,
  writeVolumeHome,
} from './objects.ts';
import { type Draft, noItems, Reader, Writer } from './wire.ts';

export const PairChange = {
  /** The home is to write alone. */
  pairBehind: 0,
  /** The home has seen both copies connected and current, after it read the epoch. */
  pairInSync: 1,
  /** The standby has cut the link and is current. The roles swap, and the new standby is behind. */
  pairPromote: 2,
  /** The home has stepped down while it was connected to a current standby. The roles swap. */
  pairHandedOver: 3,
  /** The standby is about to connect, or is not current. It counts as behind, and its late promotions fail. */
  pairRejoin: 4,
  /** The standby asks whether it could be promoted, before it cuts the link. Only the epoch changes. */
  pairPrepare: 5,
  /** The home has compared the copies of a doubted pair, or has started a forced one. Both flags end, and the standby is behind. */
  pairSettled: 6,
} as const;
export type PairChange = (typeof PairChange)[keyof typeof PairChange];

/** Key of `pairChange` in `PairChange`; the number itself when this version does not know it. */
export function pairChangeName(pairChange: number): string {
  switch (pairChange) {
    case 0:
      return 'pairBehind';
    case 1:
      return 'pairInSync';
    case 2:
      return 'pairPromote';
    case 3:
      return 'pairHandedOver';
    case 4:
      return 'pairRejoin';
    case 5:
      return 'pairPrepare';
    case 6:
      return 'pairSettled';
    default:
      return String(pairChange);
  }
}

export interface WatchPairsRequest {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A WatchPairsRequest of `fields`, with defaults for the rest. */
export function newWatchPairsRequest(fields: Partial<WatchPairsRequest> = {}): WatchPairsRequest {
  const value: WatchPairsRequest = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeWatchPairsRequest(value: WatchPairsRequest): Uint8Array {
  const writer = new Writer();
  writeWatchPairsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeWatchPairsRequest(bytes: Uint8Array): WatchPairsRequest {
  return readWatchPairsRequest(new Reader(bytes, 'WatchPairsRequest'));
}

export function writeWatchPairsRequest(writer: Writer, value: WatchPairsRequest): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const watchPairsRequestFields: readonly number[] = [];

export function readWatchPairsRequest(reader: Reader): WatchPairsRequest {
  const value: Draft<WatchPairsRequest> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, watchPairsRequestFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PairList {
  readonly pairs: readonly Pair[];
  /** The store's index. A node ignores a list that is older than one that it got during the same watch. */
  readonly index: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PairList of `fields`, with defaults for the rest. */
export function newPairList(fields: Partial<PairList> = {}): PairList {
  const value: PairList = {
    pairs: fields.pairs ?? noItems,
    index: fields.index ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePairList(value: PairList): Uint8Array {
  const writer = new Writer();
  writePairList(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePairList(bytes: Uint8Array): PairList {
  return readPairList(new Reader(bytes, 'PairList'));
}

export function writePairList(writer: Writer, value: PairList): void {
  for (const item of value.pairs) {
    const mark = writer.begin(10);
    writePair(writer, item);
    writer.finish(mark);
  }
  if (value.index !== 0) writer.uint64(16, value.index, 'PairList.index');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pairListFields: readonly number[] = [1, 2];

export function readPairList(reader: Reader): PairList {
  const value: Draft<PairList> = {
    pairs: noItems,
    index: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('pairs');
        value.pairs = reader.added('pairs', value.pairs, readPair(reader));
        reader.leave(outerEnd);
        break;
      }
      case 16:
        value.index = reader.uint64('index');
        break;
      default:
        unknown = reader.skip(tag, pairListFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Pair {
  /** The volume's name. */
  readonly name: string;
  /** It has a standby. */
  readonly home: VolumeHome | undefined;
  /** The volumes that are promoted together, this one included. */
  readonly group: readonly string[];
  /** The managers have not heard from the home for so long that the standby is to cut a link that still stands. */
  readonly isHomeAbandoned: boolean;
  /** The other node's latest report. */
  readonly peer: PairReport | undefined;
  /** The managers would refuse `PAIR_PREPARE`, as when the services could not run on the standby's node. */
  readonly isTakeoverBarred: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Pair of `fields`, with defaults for the rest. */
export function newPair(fields: Partial<Pair> = {}): Pair {
  const value: Pair = {
    name: fields.name ?? '',
    home: fields.home,
    group: fields.group ?? noItems,
    isHomeAbandoned: fields.isHomeAbandoned ?? false,
    peer: fields.peer,
    isTakeoverBarred: fields.isTakeoverBarred ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePair(value: Pair): Uint8Array {
  const writer = new Writer();
  writePair(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePair(bytes: Uint8Array): Pair {
  return readPair(new Reader(bytes, 'Pair'));
}

export function writePair(writer: Writer, value: Pair): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.home !== undefined) {
    const mark = writer.begin(18);
    writeVolumeHome(writer, value.home);
    writer.finish(mark);
  }
  for (const item of value.group) writer.string(26, item);
  if (value.isHomeAbandoned) writer.bool(32, value.isHomeAbandoned);
  if (value.peer !== undefined) {
    const mark = writer.begin(42);
    writePairReport(writer, value.peer);
    writer.finish(mark);
  }
  if (value.isTakeoverBarred) writer.bool(48, value.isTakeoverBarred);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pairFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readPair(reader: Reader): Pair {
  const value: Draft<Pair> = {
    name: '',
    home: undefined,
    group: noItems,
    isHomeAbandoned: false,
    peer: undefined,
    isTakeoverBarred: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18: {
        const outerEnd = reader.enter('home');
        value.home = readVolumeHome(reader);
        reader.leave(outerEnd);
        break;
      }
      case 26:
        value.group = reader.added('group', value.group, reader.string('group'));
        break;
      case 32:
        value.isHomeAbandoned = reader.bool('isHomeAbandoned');
        break;
      case 42: {
        const outerEnd = reader.enter('peer');
        value.peer = readPairReport(reader);
        reader.leave(outerEnd);
        break;
      }
      case 48:
        value.isTakeoverBarred = reader.bool('isTakeoverBarred');
        break;
      default:
        unknown = reader.skip(tag, pairFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ChangePairsRequest {
  readonly change: PairChange;
  readonly pairs: readonly PairEpoch[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ChangePairsRequest of `fields`, with defaults for the rest. */
export function newChangePairsRequest(fields: Partial<ChangePairsRequest> = {}): ChangePairsRequest {
  const value: ChangePairsRequest = {
    change: fields.change ?? PairChange.pairBehind,
    pairs: fields.pairs ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeChangePairsRequest(value: ChangePairsRequest): Uint8Array {
  const writer = new Writer();
  writeChangePairsRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeChangePairsRequest(bytes: Uint8Array): ChangePairsRequest {
  return readChangePairsRequest(new Reader(bytes, 'ChangePairsRequest'));
}

export function writeChangePairsRequest(writer: Writer, value: ChangePairsRequest): void {
  if (value.change !== PairChange.pairBehind) writer.int32(8, value.change, 'ChangePairsRequest.change');
  for (const item of value.pairs) {
    const mark = writer.begin(18);
    writePairEpoch(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const changePairsRequestFields: readonly number[] = [1, 2];

export function readChangePairsRequest(reader: Reader): ChangePairsRequest {
  const value: Draft<ChangePairsRequest> = {
    change: PairChange.pairBehind,
    pairs: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.change = reader.int32('change') as PairChange;
        break;
      case 18: {
        const outerEnd = reader.enter('pairs');
        value.pairs = reader.added('pairs', value.pairs, readPairEpoch(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, changePairsRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PairEpoch {
  readonly name: string;
  /** The caller's own copy. */
  readonly copyId: string;
  readonly epoch: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PairEpoch of `fields`, with defaults for the rest. */
export function newPairEpoch(fields: Partial<PairEpoch> = {}): PairEpoch {
  const value: PairEpoch = {
    name: fields.name ?? '',
    copyId: fields.copyId ?? '',
    epoch: fields.epoch ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePairEpoch(value: PairEpoch): Uint8Array {
  const writer = new Writer();
  writePairEpoch(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePairEpoch(bytes: Uint8Array): PairEpoch {
  return readPairEpoch(new Reader(bytes, 'PairEpoch'));
}

export function writePairEpoch(writer: Writer, value: PairEpoch): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.copyId !== '') writer.string(18, value.copyId);
  if (value.epoch !== 0) writer.uint64(24, value.epoch, 'PairEpoch.epoch');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pairEpochFields: readonly number[] = [1, 2, 3];

export function readPairEpoch(reader: Reader): PairEpoch {
  const value: Draft<PairEpoch> = {
    name: '',
    copyId: '',
    epoch: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.copyId = reader.string('copyId');
        break;
      case 24:
        value.epoch = reader.uint64('epoch');
        break;
      default:
        unknown = reader.skip(tag, pairEpochFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ChangePairsResponse {
  /** Why nothing was committed, or empty. */
  readonly refusal: string;
  /** After the commit or the refusal. */
  readonly list: PairList | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ChangePairsResponse of `fields`, with defaults for the rest. */
export function newChangePairsResponse(fields: Partial<ChangePairsResponse> = {}): ChangePairsResponse {
  const value: ChangePairsResponse = {
    refusal: fields.refusal ?? '',
    list: fields.list,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeChangePairsResponse(value: ChangePairsResponse): Uint8Array {
  const writer = new Writer();
  writeChangePairsResponse(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeChangePairsResponse(bytes: Uint8Array): ChangePairsResponse {
  return readChangePairsResponse(new Reader(bytes, 'ChangePairsResponse'));
}

export function writeChangePairsResponse(writer: Writer, value: ChangePairsResponse): void {
  if (value.refusal !== '') writer.string(10, value.refusal);
  if (value.list !== undefined) {
    const mark = writer.begin(18);
    writePairList(writer, value.list);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const changePairsResponseFields: readonly number[] = [1, 2];

export function readChangePairsResponse(reader: Reader): ChangePairsResponse {
  const value: Draft<ChangePairsResponse> = {
    refusal: '',
    list: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.refusal = reader.string('refusal');
        break;
      case 18: {
        const outerEnd = reader.enter('list');
        value.list = readPairList(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, changePairsResponseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
