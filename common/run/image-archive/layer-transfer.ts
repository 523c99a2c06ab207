// The messages by which an image moves as layers, between a client and a node or between nodes. Each is an entry of a tar archive.
import type { LayerBlob, LayerFiles, SentBlob } from '../../ports/layer-files.ts';
import { ShoalError } from '../../pure/errors.ts';
import { JsonFields } from '../../pure/text/json-fields.ts';
import { parseUntrustedJson } from '../../pure/text/json.ts';
import { decodeUtf8 } from '../../pure/text/utf8.ts';
import { isDigest, maxDocumentBytes } from './image-identity.ts';
import { damaged, jsonFile, padded, streamedFile, tarFile, type TarReader } from './tar.ts';

/** An engine runs no image with more. */
const maxLayers = 512;

/** What the receiver of an image lacks. */
export interface LayerNeed {
  readonly Missing: readonly string[];
  /** The bytes that it has of broken transfers, by the digest of their blob. */
  readonly Received: Readonly<Record<string, number>>;
}

/** Counts the bytes of the missing layers, including those of earlier attempts. */
export type TransferProgress = (bytes: number, total: number) => void;

export function message(value: object): Uint8Array {
  return jsonFile('message', value);
}

export async function readMessage(reader: TarReader): Promise<JsonFields> {
  return fieldsOf(await readEntry(reader, 'message'));
}

export function fieldsOf(json: Uint8Array): JsonFields {
  return new JsonFields(parseUntrustedJson(decodeUtf8(json)));
}

export function needOf(fields: JsonFields): LayerNeed {
  const counts = fields.child('Received') ?? new JsonFields({});
  const entries = Object.keys(counts.object).map((key) => [key, counts.count(key)] as const);
  return { Missing: digestsOf(fields.texts('Missing')), Received: Object.fromEntries(entries) };
}

export function digestsOf(texts: readonly string[]): readonly string[] {
  if (texts.length <= maxLayers && texts.every(isDigest)) return texts;
  throw new ShoalError('invalidArgument', `name at most ${maxLayers} layers, each as sha256:HEX`);
}

/** What stands in for some layers of a transfer. */
export interface Deltas {
  /** The layers whose parts they copy, in the order of their index. */
  readonly bases: readonly string[];
  /** By the layer that each describes. */
  readonly blobs: ReadonlyMap<string, LayerBlob>;
}

/** The config, the list of the blobs, and their bytes. `files` must have the missing layers. */
export async function* writeLayers(
  {
    files,
    config,
    deltas,
  }: {
    readonly files: LayerFiles;
    readonly config: Uint8Array;
    readonly deltas?: Deltas | undefined;
  },
  { Missing, Received }: LayerNeed,
  progress: TransferProgress = () => {},
): AsyncGenerator<Uint8Array> {
  const stored = await files.list();
  const blobs = Missing.flatMap((layer): readonly SentBlob[] => {
    const delta = deltas?.blobs.get(layer);
    const blob = delta ?? stored.get(layer);
    return blob
      ? [
          {
            ...blob,
            offset: Math.min(blob.size, Received[blob.digest] ?? 0),
            makes: delta && layer,
          },
        ]
      : [];
  });
  const counted = counter(blobs, progress);
  yield tarFile('config', config);
  yield message({ blobs, bases: deltas?.bases });
  for (const blob of blobs)
    yield* streamedFile('blob', blob.size - blob.offset, counted(files.read(blob, blob.offset)));
}

/** Reads the start of what `writeLayers` wrote. `each` reads the rest. */
export async function readLayers(
  reader: TarReader,
  progress: TransferProgress = () => {},
): Promise<{
  readonly config: Uint8Array;
  readonly blobs: readonly SentBlob[];
  readonly bases: readonly string[];
  readonly each: (
    take: (blob: SentBlob, rest: AsyncIterable<Uint8Array>) => Promise<void>,
  ) => Promise<void>;
}> {
  const config = await readEntry(reader, 'config');
  const listing = await readMessage(reader);
  const blobs = listing.children('blobs').map((one) => {
    const [layer = '', digest = ''] = digestsOf([one.text('layer'), one.text('digest')]);
    return {
      layer,
      digest,
      size: one.count('size'),
      offset: one.count('offset'),
      makes: one.text('makes') || undefined,
    };
  });
  const counted = counter(blobs, progress);
  return {
    config,
    blobs,
    bases: digestsOf(listing.texts('bases')),
    each: async (take) => {
      for (const blob of blobs) {
        const size = blob.size - blob.offset;
        if ((await reader.header())?.size !== size) throw damaged('lacks a blob that it lists');
        await take(blob, counted(reader.chunks(size)));
        await reader.skip(padded(size) - size);
      }
    },
  };
}

function counter(
  blobs: readonly SentBlob[],
  progress: TransferProgress,
): (chunks: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array> {
  const total = blobs.reduce((sum, { size }) => sum + size, 0);
  let bytes = blobs.reduce((sum, { offset }) => sum + offset, 0);
  return (chunks) => watched(chunks, (count) => progress((bytes += count), total));
}

/** Passes on each chunk once `see` has had its length. */
export async function* watched(
  chunks: AsyncIterable<Uint8Array>,
  see: (bytes: number) => unknown,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    await see(chunk.length);
    yield chunk;
  }
}

async function readEntry(reader: TarReader, expected: string): Promise<Uint8Array> {
  const { name, size = 0 } = (await reader.header()) ?? {};
  if (name !== expected || size > maxDocumentBytes) throw damaged(`lacks the entry "${expected}"`);
  return (await reader.whole(padded(size))).subarray(0, size);
}
