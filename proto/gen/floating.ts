// Generated from proto/floating.proto by `npm run generate`: change that, not this.
import { type Draft, noBytes, Reader, Writer } from './wire.ts';

export interface CheckAddressRequest {
  readonly address: string;
  readonly provider: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CheckAddressRequest of `fields`, with defaults for the rest. */
export function newCheckAddressRequest(fields: Partial<CheckAddressRequest> = {}): CheckAddressRequest {
  const value: CheckAddressRequest = {
    address: fields.address ?? '',
    provider: fields.provider ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCheckAddressRequest(value: CheckAddressRequest): Uint8Array {
  const writer = new Writer();
  writeCheckAddressRequest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCheckAddressRequest(bytes: Uint8Array): CheckAddressRequest {
  return readCheckAddressRequest(new Reader(bytes, 'CheckAddressRequest'));
}

export function writeCheckAddressRequest(writer: Writer, value: CheckAddressRequest): void {
  if (value.address !== '') writer.string(10, value.address);
  if (value.provider) writer.bool(16, value.provider);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const checkAddressRequestFields: readonly number[] = [1, 2];

export function readCheckAddressRequest(reader: Reader): CheckAddressRequest {
  const value: Draft<CheckAddressRequest> = {
    address: '',
    provider: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.address = reader.string('address');
        break;
      case 16:
        value.provider = reader.bool('provider');
        break;
      default:
        unknown = reader.skip(tag, checkAddressRequestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AddressCheck {
  /** Why no node may hold the address, or empty. */
  readonly refusal: string;
  /** Why this node cannot hold it, or empty. */
  readonly obstacle: string;
  /** The VRRP router ids of the host's own keepalived, one in each byte. */
  readonly routerIds: Uint8Array;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AddressCheck of `fields`, with defaults for the rest. */
export function newAddressCheck(fields: Partial<AddressCheck> = {}): AddressCheck {
  const value: AddressCheck = {
    refusal: fields.refusal ?? '',
    obstacle: fields.obstacle ?? '',
    routerIds: fields.routerIds ?? noBytes,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAddressCheck(value: AddressCheck): Uint8Array {
  const writer = new Writer();
  writeAddressCheck(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAddressCheck(bytes: Uint8Array): AddressCheck {
  return readAddressCheck(new Reader(bytes, 'AddressCheck'));
}

export function writeAddressCheck(writer: Writer, value: AddressCheck): void {
  if (value.refusal !== '') writer.string(10, value.refusal);
  if (value.obstacle !== '') writer.string(18, value.obstacle);
  if (value.routerIds.length > 0) writer.bytes(26, value.routerIds);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const addressCheckFields: readonly number[] = [1, 2, 3];

export function readAddressCheck(reader: Reader): AddressCheck {
  const value: Draft<AddressCheck> = {
    refusal: '',
    obstacle: '',
    routerIds: noBytes,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.refusal = reader.string('refusal');
        break;
      case 18:
        value.obstacle = reader.string('obstacle');
        break;
      case 26:
        value.routerIds = reader.bytes('routerIds');
        break;
      default:
        unknown = reader.skip(tag, addressCheckFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
