// Compose reads unquoted scalars by rules that are neither YAML 1.1 nor 1.2: `0440` is octal, but
// `22:22` and `no` are text.
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { Scalar } from './tree.ts';

const timestampPattern =
  /^(\d{4})-(\d\d?)-(\d\d?)(?:[Tt](\d\d?:\d\d?:\d\d?)(\.\d+)?(Z|[+-]\d\d:\d\d)| (\d\d?:\d\d?:\d\d?)(\.\d+)?)?$/;

/** The value of an unquoted scalar. */
export function plainValue(text: string): Scalar | null {
  if (/^(?:|~|null|Null|NULL)$/.test(text)) return null;
  if (/^(?:true|True|TRUE)$/.test(text)) return true;
  if (/^(?:false|False|FALSE)$/.test(text)) return false;
  if (!/^[-+.\d]/.test(text)) return text;
  const digits = text.replaceAll('_', '');
  const integer = integerValue(digits);
  if (integer !== undefined && integer >= -(2n ** 63n) && integer < 2n ** 64n) return integer;
  const isFloat = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?$/i.test(digits);
  if (isFloat && Number.isFinite(Number(digits))) return Number(digits);
  return timestampText(text) ?? text;
}

/** Reads a decimal, hexadecimal, binary or octal integer. A leading zero means octal. */
export function integerValue(text: string): bigint | undefined {
  const match = /^([-+]?)(0x[\da-f]+|0b[01]+|0o[0-7]+|0[0-7]*|[1-9]\d*)$/i.exec(text);
  if (match?.[2] === undefined) return undefined;
  const size = BigInt(match[2].replace(/^0(?=\d)/, '0o'));
  return match[1] === '-' ? -size : size;
}

/** The text that a container gets for a scalar. Floats have Go's format. */
export function scalarText(value: Scalar): string {
  if (typeof value !== 'number') return String(value);
  const [digits = '', exponent = ''] = value.toExponential().split('e');
  if (Number(exponent) >= -4 && Number(exponent) < 6) return String(value);
  return `${digits}e${exponent.slice(0, 1)}${exponent.slice(1).padStart(2, '0')}`;
}

/** Compose passes an unquoted date on in Go's format for times. */
function timestampText(text: string): string | undefined {
  const match = timestampPattern.exec(text);
  if (match === null) return undefined;
  const [, year = '', month = '', day = ''] = match;
  const pad = (part: string): string => part.padStart(2, '0');
  const date = `${year}-${pad(month)}-${pad(day)}`;
  const time = (match[4] ?? match[7] ?? '0:0:0').split(':').map(pad).join(':');
  if (parseRfc3339(`${date}T00:00:00Z`) === undefined) return undefined;
  if (!/^(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d$/.test(time)) return undefined;
  const fraction = (match[5] ?? match[8] ?? '').slice(0, 10).replace(/\.?0*$/, '');
  const offset = (match[6] ?? 'Z').replace(':', '').replace(/^(?:Z|.0000)$/, '+0000');
  const zone = offset === '+0000' ? 'UTC' : offset;
  return `${date} ${time}${fraction} ${offset} ${zone}`;
}
