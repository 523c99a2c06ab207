// A delta describes a layer by the parts of other layers, its bases. Each record has a head, and then the new bytes that precede a copy.
import type { PlainLayer, Chunks } from '../../ports/layer-files.ts';
import { concatBytes } from '../../pure/text/bytes.ts';
import type { Part, PartIndex } from './layer-parts.ts';
import { damaged, readerOf } from './tar.ts';

/** The numbers of new and of copied bytes, and the distance of the copy from the end of the last one. A head of zeros ends the delta. */
const headBytes = 16;
const maxNewBytes = 2 ** 16;
const maxCopyBytes = 2 ** 30;
/** The bases are read in such windows, of which the last few are kept. */
const windowBytes = 2 ** 17;
const keptWindows = 32;
/** A delta may read and copy this many times the size of its bases, plus `spareBytes`. A short delta could otherwise occupy a node for hours. */
const maxPasses = 8;
const spareBytes = 2 ** 28;

export async function* writeDelta(layer: AsyncIterable<readonly Part[]>, index: PartIndex): Chunks {
  let done = new Array<Uint8Array>();
  let added = new Array<Uint8Array>();
  let addedBytes = 0;
  let copyAt = 0;
  let copyBytes = 0;
  let lastEnd = 0;
  const endRecord = (): void => {
    const head = new DataView(new ArrayBuffer(headBytes));
    head.setUint32(0, addedBytes);
    head.setUint32(4, copyBytes);
    head.setFloat64(8, copyAt - lastEnd);
    done.push(new Uint8Array(head.buffer), ...added);
    lastEnd = copyAt += copyBytes;
    [added, addedBytes, copyBytes] = [[], 0, 0];
  };
  for await (const parts of layer) {
    for (const part of parts) {
      const at = index.find(part);
      const isJoined = at === copyAt + copyBytes && copyBytes < maxCopyBytes;
      if (copyBytes > 0 ? !isJoined : addedBytes >= maxNewBytes) endRecord();
      if (at === undefined) {
        added.push(part.bytes);
        addedBytes += part.bytes.length;
      } else [copyAt, copyBytes] = [at - copyBytes, copyBytes + part.bytes.length];
    }
    // The reader can end a long copy early.
    yield concatBytes(done);
    done = [];
  }
  if (addedBytes + copyBytes > 0) endRecord();
  yield concatBytes([...done, new Uint8Array(headBytes)]);
}

/** Yields the layer that a delta describes. @throws ShoalError `corrupt` */
export async function* applyDelta(delta: Chunks, bases: readonly PlainLayer[]): Chunks {
  await using source = readerOf(delta);
  let leftBytes = bases.reduce((sum, { size }) => sum + maxPasses * size, spareBytes);
  const spend = (bytes: number): void => {
    if ((leftBytes -= bytes) < 0) throw damaged('reads its bases too often');
  };
  const read = windowReader(bases, spend);
  for (let at = 0; ;) {
    const head = new DataView((await source.reader.whole(headBytes)).buffer);
    const addedBytes = head.getUint32(0);
    const copyBytes = head.getUint32(4);
    if (addedBytes + copyBytes === 0) return;
    yield* source.reader.chunks(addedBytes);
    at += head.getFloat64(8);
    for (const end = at + copyBytes; at !== end;) {
      const bytes =
        Number.isSafeInteger(at) && at >= 0 ? (await read(at)).subarray(0, end - at) : [];
      if (bytes.length === 0) throw damaged('copies bytes that its bases lack');
      at += bytes.length;
      spend(bytes.length);
      // A view would keep its whole window in memory.
      yield bytes.length < windowBytes / 2 ? new Uint8Array(bytes) : (bytes as Uint8Array);
    }
  }
}

/** The result returns the bytes from an offset to the end of their window, and none beyond the last base. */
function windowReader(
  bases: readonly PlainLayer[],
  spend: (bytes: number) => void,
): (offset: number) => Promise<Uint8Array> {
  const windows = new Map<number, Uint8Array>();
  return async (offset) => {
    let within = offset;
    const base = bases.find(({ size }) => within < size || ((within -= size), false));
    const skipped = within % windowBytes;
    if (!windows.has(offset - skipped)) spend(windowBytes);
    const bytes =
      windows.get(offset - skipped) ??
      (await base?.read(within - skipped, windowBytes)) ??
      new Uint8Array(0);
    windows.delete(offset - skipped);
    const [oldest = 0] = windows.set(offset - skipped, bytes).keys();
    if (windows.size > keptWindows) windows.delete(oldest);
    return bytes.subarray(skipped);
  };
}
