import { Metadata, status, type StatusObject } from '@grpc/grpc-js';
import { isErrorCode, isShoalError, ShoalError } from '../../pure/errors.ts';
import type { ErrorCodeName, ErrorFields } from '../../pure/errors.ts';
import { tryParseJson } from '../../pure/text/json.ts';

/** Encoded size of an RPC error. A larger error is sent without its fields. */
const maxRpcErrorBytes = 4096;

/** The gRPC metadata key that carries an error's code, message and fields. */
const key = 'shoal-error-bin';

/** Converts an error into a gRPC status. Its cause and stack trace are never sent. */
export function toStatus(error: unknown): Partial<StatusObject> {
  if (!isShoalError(error)) return { code: status.INTERNAL, details: 'the server failed' };
  const { code, message, fields, facts } = error;
  const metadata = new Metadata();
  const whole = Buffer.from(JSON.stringify({ code, message, fields }));
  const bare = Buffer.from(JSON.stringify({ code, message: message.slice(0, 1000), fields: {} }));
  metadata.set(key, whole.length <= maxRpcErrorBytes ? whole : bare);
  return { code: facts.grpc, details: message.slice(0, 1000), metadata };
}

/** Converts a failed call's gRPC status into a ShoalError. */
export function fromStatus(error: StatusObject): ShoalError {
  const [carried] = error.metadata.get(key);
  const known = carried instanceof Buffer ? parse(carried) : undefined;
  if (known !== undefined) return known;
  const { code, details } = error;
  if (code === status.UNAVAILABLE || code === status.CANCELLED)
    return new ShoalError(
      'unavailable',
      details.includes('The operation was aborted')
        ? 'no connection in time'
        : `connection is gone: ${details}`,
      {
        cause: error,
        fields: {
          ...(details.includes('ECONNREFUSED') ? { refused: true } : {}),
          ...(details.includes('Connection dropped') ? { dropped: true } : {}),
          // A paused host answers no ARP request.
          ...(/EHOSTUNREACH|ETIMEDOUT|The operation was aborted/.test(details)
            ? { late: true }
            : {}),
        },
      },
    );
  const [name, text] = plainFailures.get(code) ?? ['internal', 'the server failed'];
  return new ShoalError(name, text, { cause: error });
}

/** Error codes and messages for failures of gRPC itself. */
const plainFailures: ReadonlyMap<status, readonly [ErrorCodeName, string]> = new Map([
  [status.DEADLINE_EXCEEDED, ['timeout', 'call took too long']],
  [status.UNIMPLEMENTED, ['notImplemented', 'server has no such method']],
  [status.RESOURCE_EXHAUSTED, ['limitExceeded', 'message is too large']],
]);

function parse(bytes: Buffer): ShoalError | undefined {
  const value = tryParseJson(bytes.toString('utf8'));
  if (typeof value !== 'object' || value === null) return undefined;
  const { code, message, fields } = value as Readonly<Record<string, unknown>>;
  if (!isErrorCode(code) || typeof message !== 'string') return undefined;
  return new ShoalError(code, message, { fields: plainFields(fields) });
}

function plainFields(value: unknown): ErrorFields {
  if (typeof value !== 'object' || value === null) return {};
  const plain = Object.entries(value).filter(
    (entry): entry is [string, string | number | boolean] =>
      ['string', 'number', 'boolean'].includes(typeof entry[1]),
  );
  return Object.fromEntries(plain);
}
