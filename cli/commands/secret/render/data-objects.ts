/** Tables and texts for data objects, which are secrets and configs. */
import { decodeBase64 } from '../../../../common/pure/text/base64.ts';
import { formatRfc3339, parseRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import { readUtf8 } from '../../../../common/pure/text/utf8.ts';
import type { DataObject } from '../../../../proto/http/docker-objects.ts';
import type { Sparse } from '../../../../proto/http/sparse.ts';
import { humanDuration } from '../../../render/age.ts';
import type { DataKind } from './data-kinds.ts';
import { formatListing, isPlainTable, listingOf } from '../../../render/format.ts';
import { renderTable } from '../../../render/table.ts';
import { compareNatural, printable, printableLog, sortedPairs } from '../../../render/text.ts';

/** Sorts secrets or configs by name. */
export function sortDataObjects(
  objects: readonly Sparse<DataObject>[],
): readonly Sparse<DataObject>[] {
  return objects.toSorted((left, right) =>
    compareNatural(left?.Spec?.Name ?? '', right?.Spec?.Name ?? ''),
  );
}

/** The table of `secret ls` or `config ls`. Only secrets have the column DRIVER. */
export function renderDataList(
  kind: DataKind,
  objects: readonly Sparse<DataObject>[],
  nowMs: number,
  format?: string,
): string {
  const ifSecret = (cell: string): readonly string[] => (kind.noun === 'secret' ? [cell] : []);
  const age = (time: string): string =>
    `${humanDuration(nowMs - (parseRfc3339(time) ?? nowMs))} ago`;
  const sorted = sortDataObjects(objects);
  const rows = sorted.map((object) => [
    object?.ID ?? '',
    object?.Spec?.Name ?? '',
    ...ifSecret(object?.Spec?.Driver?.Name ?? ''),
    age(object?.CreatedAt ?? ''),
    age(object?.UpdatedAt ?? ''),
  ]);
  const header = ['ID', 'NAME', ...ifSecret('DRIVER'), 'CREATED', 'UPDATED'];
  if (isPlainTable(format)) return renderTable(header, rows);
  const fields = ['ID', 'Name', ...ifSecret('Driver'), 'CreatedAt', 'UpdatedAt'];
  const listing = listingOf(fields, header, rows);
  const labelled = listing.rows.map((row, index) => ({
    ...row,
    labels: sortedPairs(sorted[index]?.Spec?.Labels),
  }));
  return formatListing({ ...listing, rows: labelled }, format);
}

/** The text of `secret inspect --pretty` or `config inspect --pretty`. Only a config shows its data. */
export function renderDataObject(kind: DataKind, object: Sparse<DataObject>): string {
  const labels = sortedPairs(object?.Spec?.Labels).map(([key, value]) =>
    printable(` - ${key}${value === '' ? '' : `=${value}`}`),
  );
  const time = (text: Sparse<string>): string => {
    const atMs = parseRfc3339(text ?? '');
    return atMs === undefined ? '' : formatRfc3339(atMs);
  };
  const lines = [
    `ID:\t\t${printable(object?.ID ?? '')}`,
    `Name:\t\t${printable(object?.Spec?.Name ?? '')}`,
    ...(labels.length === 0 ? [] : ['Labels:', ...labels]),
    `Created at:\t${time(object?.CreatedAt)}`,
    `Updated at:\t${time(object?.UpdatedAt)}`,
    ...(kind.noun === 'config' ? ['Data:', dataText(object?.Spec?.Data ?? '')] : []),
  ];
  return lines.map((line) => `${line}\n`).join('');
}

function dataText(base64: string): string {
  const bytes = decodeBase64(base64);
  const text = bytes === undefined ? undefined : readUtf8(bytes);
  if (text === undefined) return '(not UTF-8 text; without --pretty the data is printed as base64)';
  return printableLog(text).replace(/\n$/, '');
}
