/** True when `labels` match a `label` filter of Docker's API: `key` or `key=value`. */
export function hasLabel(labels: ReadonlyMap<string, string>, wanted: string): boolean {
  const mark = wanted.indexOf('=');
  if (mark < 0) return labels.has(wanted);
  return labels.get(wanted.slice(0, mark)) === wanted.slice(mark + 1);
}
