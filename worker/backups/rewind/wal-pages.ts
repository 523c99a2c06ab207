// The format of PostgreSQL's write-ahead log, as in versions 13 to 18 on little-endian machines. A position is an LSN as a number.

export const pageBytes = 8192;
export const controlBytes = 40;

const page = { info: 2, address: 8, remaining: 16, shortHeader: 24, longHeader: 40 };
const pageFlags = { continuesRecord: 1, hasLongHeader: 2 };
const record = { info: 16, manager: 17, header: 24, alignment: 8 };
const transactionManager = 1;
const operationMask = 0x70;
/** `COMMIT` and `COMMIT PREPARED`. */
const commitOperations: ReadonlySet<number> = new Set([0x00, 0x30]);
/** The lengths of the headers that may come before a commit's data, by their first byte. The last two end the headers. */
const headerBytes: Readonly<Record<number, number>> = { 252: 5, 253: 3, 254: 5, 255: 2 };
/** Enough of a commit record for those headers and its time. */
const headBytes = 48;
/** 2000-01-01, from which PostgreSQL counts microseconds. */
const epochMs = 946_684_800_000;

export function startOf(position: number, unitBytes: number): number {
  return position - (position % unitBytes);
}

export function hex(value: number, digits: number): string {
  return value.toString(16).toUpperCase().padStart(digits, '0');
}

/** Such as `0/15167D0`. */
export function lsnText(position: number): string {
  return `${hex(Math.floor(position / 2 ** 32), 1)}/${hex(position % 2 ** 32, 1)}`;
}

/** What identifies a server's log, and names its files. */
export interface WalSource {
  readonly systemId: string;
  readonly timeline: number;
  readonly segmentBytes: number;
}

export function segmentName({ timeline, segmentBytes }: WalSource, position: number): string {
  const low = Math.floor((position % 2 ** 32) / segmentBytes);
  return hex(timeline, 8) + hex(Math.floor(position / 2 ** 32), 8) + hex(low, 8);
}

interface Control {
  readonly systemId: string;
  readonly isShutDown: boolean;
  readonly checkpoint: number;
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Reads the start of `pg_control`. After a clean shutdown, the checkpoint is the log's last record. */
export function parseControl(bytes: Uint8Array): Control | undefined {
  if (bytes.length < controlBytes) return undefined;
  const view = viewOf(bytes);
  return {
    systemId: `${view.getBigInt64(0, true)}`,
    isShutDown: view.getUint32(16, true) === 1,
    checkpoint: Number(view.getBigUint64(32, true)),
  };
}

/** The pages after a switch to the next segment are all zeros. */
function isBlank(view: DataView, at: number): boolean {
  return view.getUint16(at, true) === 0;
}

/** The offset of the last page that is not blank, or -1. Undefined if a page belongs elsewhere, as in a recycled segment. */
export function lastPageIn(bytes: Uint8Array, position: number): number | undefined {
  const view = viewOf(bytes);
  let last = -1;
  for (let at = 0; at + page.shortHeader <= bytes.length; at += pageBytes) {
    if (isBlank(view, at)) continue;
    if (Number(view.getBigUint64(at + page.address, true)) !== position + at) return undefined;
    last = at;
  }
  return last;
}

/** True if `later` repeats what a server had written of this page. Zeros and a recycled page were not written yet. */
export function isStartOfPage(earlier: Uint8Array, later: Uint8Array, position: number): boolean {
  if (lastPageIn(earlier, position) !== 0) return true;
  return earlier.every((byte, at) => byte === 0 || byte === later[at]);
}

export interface Commit {
  /** The position of its record, and the one after it. */
  readonly from: number;
  readonly to: number;
  readonly timeMs: number;
}

/** Finds the commits in consecutive pages. It skips a record whose start it has not seen. */
export class CommitScanner {
  readonly #head = new Uint8Array(headBytes);
  /** The record that is being read. `from` is negative if it is skipped. */
  #from = -1;
  #readBytes = 0;
  #leftBytes = 0;

  /** True if the pages so far end within a record that may be a commit. */
  get isWithinRecord(): boolean {
    return this.#from >= 0 && this.#leftBytes > 0;
  }

  /** @param position that of a page. Only the last call may end within a page */
  *scan(bytes: Uint8Array, position: number): Generator<Commit> {
    const view = viewOf(bytes);
    for (let start = 0; start + page.shortHeader <= bytes.length; start += pageBytes) {
      const end = Math.min(start + pageBytes, bytes.length);
      for (let at = this.#openPage(view, start); at < end;) {
        if (this.#leftBytes === 0 && !this.#openRecord(view, at, end, position)) break;
        const count = Math.min(this.#leftBytes, end - at);
        if (this.#from >= 0 && this.#readBytes < headBytes) {
          const wanted = Math.min(count, headBytes - this.#readBytes);
          this.#head.set(bytes.subarray(at, at + wanted), this.#readBytes);
        }
        this.#readBytes += count;
        this.#leftBytes -= count;
        at += count;
        const timeMs = this.#leftBytes === 0 && this.#from >= 0 && commitTime(this.#head);
        if (timeMs) yield { from: this.#from, to: position + at, timeMs };
        at = Math.ceil(at / record.alignment) * record.alignment;
      }
    }
  }

  /** Returns the offset of the page's first data. After a crash, a page may abandon the record before it. */
  #openPage(view: DataView, start: number): number {
    const flags = view.getUint16(start + page.info, true);
    const continues = (flags & pageFlags.continuesRecord) !== 0;
    if (this.#leftBytes === 0) this.#from = -1;
    this.#leftBytes = continues ? view.getUint32(start + page.remaining, true) : 0;
    return start + (flags & pageFlags.hasLongHeader ? page.longHeader : page.shortHeader);
  }

  /** Returns false if no record begins here. */
  #openRecord(view: DataView, at: number, end: number, position: number): boolean {
    this.#leftBytes = at + 4 <= end ? view.getUint32(at, true) : 0;
    this.#readBytes = 0;
    const isOther =
      at + record.header <= end && view.getUint8(at + record.manager) !== transactionManager;
    this.#from = isOther ? -1 : position + at;
    return this.#leftBytes > 0;
  }
}

function commitTime(head: Uint8Array): number | undefined {
  const view = viewOf(head);
  if (view.getUint8(record.manager) !== transactionManager) return undefined;
  if (!commitOperations.has(view.getUint8(record.info) & operationMask)) return undefined;
  for (let at = record.header; at + 8 < headBytes - 5;) {
    const id = view.getUint8(at);
    at += headerBytes[id] ?? headBytes;
    if (id >= 254) return epochMs + Number(view.getBigInt64(at, true) / 1000n);
  }
  return undefined;
}
