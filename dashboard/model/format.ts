const collator = new Intl.Collator('en', { numeric: true });

/** Orders `web2` before `web10`. */
export function compareNames(left: string, right: string): number {
  return collator.compare(left, right);
}

/** Rounds to at most two decimals, but never a rare event to zero. */
export function number(value: number): string {
  if (value > 0 && value < 0.01) return value.toLocaleString('en', { maximumSignificantDigits: 1 });
  return value.toLocaleString('en', { maximumFractionDigits: value < 10 ? 2 : 1 });
}

export function count(value: number, noun: string): string {
  return `${number(value)} ${noun}${value === 1 ? '' : 's'}`;
}

export function cpus(nanoCpus: number): string {
  return count(nanoCpus / 1e9, 'CPU');
}

export function bytes(value: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${Math.round((value / 1024 ** power) * 10) / 10} ${units[power]}`;
}

export function ago(elapsedMs: number): string {
  const minutes = Math.floor(elapsedMs / 60_000);
  if (minutes < 1) return 'just now';
  if (minutes < 60) return `${minutes} min ago`;
  return minutes < 48 * 60
    ? `${Math.floor(minutes / 60)} h ago`
    : `${Math.floor(minutes / 1440)} days ago`;
}

export function until(remainingMs: number): string {
  if (remainingMs <= 0) return 'now';
  return remainingMs < 60_000 ? 'within a minute' : `in ${ago(remainingMs).replace(' ago', '')}`;
}

/** Drops the digest that follows a tag. */
export function shortImage(image = ''): string {
  return image.replace(/(:[\w.-]+)@sha256:\w+$/, '$1');
}

export function sum<Item>(items: readonly Item[], valueOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + valueOf(item), 0);
}

const clock = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });

/** The date and the time in the browser's zone, such as `10 Jan 2027, 02:14:15`. */
export function clockTime(time: string): string {
  return clock.format(Date.parse(time) || 0);
}
