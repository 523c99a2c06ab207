import { ShoalError, type ErrorCodeName } from '../../../../common/pure/errors.ts';

const codes: ReadonlyMap<number, ErrorCodeName> = new Map([
  [404, 'notFound'],
  [409, 'conflict'],
]);

/**
 * Builds the error that `EngineApi` throws for a refused request, with the engine's HTTP status and
 * message.
 */
export function engineFailure(statusCode: number, message: string): ShoalError {
  const code = codes.get(statusCode) ?? 'engineRefused';
  return new ShoalError(code, message, { fields: { statusCode } });
}

/** Builds the error for an engine that is unreachable or does not respond. */
export function unreachable(message: string): ShoalError {
  return new ShoalError('engineUnavailable', message);
}
