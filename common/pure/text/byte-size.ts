/** Reads an amount such as `64m`, `1.5g` or `1GiB`. Units are powers of 1024, as Docker reads them. Returns undefined for other text. */
export function parseByteSize(text: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?) ?(?:([kmgtp])?(?:i?b)?)$/i.exec(text);
  const power = ' kmgtp'.indexOf(match?.[2]?.toLowerCase() ?? ' ');
  const bytes = Math.floor(Number(match?.[1]) * 1024 ** power);
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

const byteUnits: readonly string[] = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

/** Bytes as Docker's client writes them (go-units `BytesSize`): four significant digits, such as `1.944GiB`. */
export function humanBytes(bytes: number): string {
  let size = bytes;
  let unit = 0;
  while (size >= 1024 && unit < byteUnits.length - 1) {
    size /= 1024;
    unit += 1;
  }
  return `${String(Number(size.toPrecision(4)))}${byteUnits[unit] ?? ''}`;
}
