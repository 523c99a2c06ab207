/** The digits of a float64 as Go's `%e`, `%f` and `%g` write them. */

/** The number 0.`digits` × 10^`point`. Zero has no digits. */
interface Decimal {
  readonly digits: string;
  readonly point: number;
}

/** The most that `toExponential` gives. Go would print further digits where this module prints zeros. */
const placesMax = 100;

/**
 * Formats a float for a `printf` verb.
 * @param size the absolute value
 * @param precision undefined for the verb's default
 */
export function formatFloat(size: number, verb: string, precision: number | undefined): string {
  if (verb === 'v' || verb === 'g') return general(size, precision);
  const exact = decimalOf(size.toExponential(placesMax));
  const places = precision ?? 6;
  return verb === 'e'
    ? scientific(round(exact, places + 1), places)
    : fixed(round(exact, exact.point + places), places);
}

function general(size: number, precision: number | undefined): string {
  const significant = precision === undefined ? undefined : Math.max(precision, 1);
  const decimal =
    significant === undefined
      ? decimalOf(size.toExponential())
      : round(decimalOf(size.toExponential(placesMax)), significant);
  const { digits, point } = decimal;
  if (digits !== '' && (point < -3 || point > (significant ?? 6)))
    return scientific(decimal, digits.length - 1);
  return fixed(decimal, Math.max(digits.length - point, 0));
}

function decimalOf(exponential: string): Decimal {
  const [mantissa = '', exponent = ''] = exponential.split('e');
  return { digits: mantissa.replace('.', '').replace(/0+$/, ''), point: Number(exponent) + 1 };
}

/** Keeps `count` digits. A tie goes to the even digit, unlike in `toFixed`. */
function round({ digits, point }: Decimal, count: number): Decimal {
  if (count >= digits.length) return { digits, point };
  if (count < 0) return { digits: '', point: 1 };
  const kept = BigInt(digits.slice(0, count));
  const rest = digits.slice(count);
  const rounded = kept + (rest > '5' || (rest === '5' && kept % 2n === 1n) ? 1n : 0n);
  if (rounded === 0n) return { digits: '', point: 1 };
  const text = String(rounded);
  return { digits: text.replace(/0+$/, ''), point: point + text.length - count };
}

function scientific({ digits, point }: Decimal, places: number): string {
  const exponent = String(Math.abs(point - 1)).padStart(2, '0');
  return `${fixed({ digits, point: 1 }, places)}e${point < 1 ? '-' : '+'}${exponent}`;
}

function fixed({ digits, point }: Decimal, places: number): string {
  const whole = point > 0 ? digits.slice(0, point).padEnd(point, '0') : '0';
  const fraction = point > 0 ? digits.slice(point) : '0'.repeat(-point) + digits;
  return places === 0 ? whole : `${whole}.${fraction.padEnd(places, '0')}`;
}
