/**
 * A whole number of up to 64 bits. Beyond 2^53 - 1, `value` stops at that bound and `digits` holds the exact number. So code that computes
 * still sees a very large number.
 */
export interface WideInteger {
  readonly value: number;
  /** The exact number in decimal; empty while `value` is exact. */
  readonly digits: string;
}

export function wideInteger(exact: bigint): WideInteger {
  const value = Number(exact);
  if (Number.isSafeInteger(value)) return { value, digits: '' };
  return { value: Math.sign(value) * Number.MAX_SAFE_INTEGER, digits: String(exact) };
}

/** A value that `JSON.stringify` writes as the exact number. It is of no use for arithmetic. */
export function jsonInteger(value: number, digits: string): number {
  return /^-?[1-9]\d*$/.test(digits) ? (JSON.rawJSON(digits) as unknown as number) : value;
}

/** The digits of a number that `jsonInteger` kept exact; undefined for any other value. */
export function exactDigits(value: unknown): string | undefined {
  return JSON.isRawJSON(value) ? value.rawJSON : undefined;
}

/** The JSON value that follows an unsigned 64-bit counter. It skips 0, which means "not set". */
export function nextCount(count: unknown): number {
  const current = BigInt(exactDigits(count) ?? (Number.isInteger(count) ? Number(count) : 0));
  const { value, digits } = wideInteger(BigInt.asUintN(64, current + 1n) || 1n);
  return jsonInteger(value, digits);
}
