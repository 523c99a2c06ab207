import { concatBytes } from '../../../../common/pure/text/bytes.ts';
import { isShoalError } from '../../../../common/pure/errors.ts';
import { decodeText } from '../../../../common/pure/text/text.ts';
import { decodeUtf8 } from '../../../../common/pure/text/utf8.ts';
import {
  blockBytes,
  padded,
  tarFile,
  tarHeader,
  type TarEntry,
} from '../../../../common/run/image-archive/tar.ts';
import { IgnoreRules } from '../../../compose/build/dockerignore.ts';
import type { Recipe } from '../../../compose/build/recipes.ts';
import { resolvePath } from '../../../compose/load/posix-path.ts';
import type { ProjectDisk } from '../../../compose/paths/disk.ts';
import { printable } from '../../../render/text.ts';
import { CliError } from '../../context.ts';
import type { DockerHost } from './host.ts';

/** The name under which a Dockerfile is added that is not a file of the context. */
const addedName = '.shoal.Dockerfile';
const types = { file: '0', link: '2', directory: '5' } as const;

/** The build context as a tar archive, and the Dockerfile's name in it. Its files belong to root, as with `docker build`. */
export function contextArchive(
  { build: { context }, dockerfile }: Recipe,
  disk: ProjectDisk,
  host: Pick<DockerHost, 'readChunks'>,
): { readonly name: string; readonly chunks: AsyncIterable<Uint8Array> } {
  const entries = contextEntries(disk, context, { dockerfile: dockerfile?.path });
  const inside = entries.find(
    ({ name, type }) => type === '0' && resolvePath(context, name) === dockerfile?.path,
  );
  const added = inside === undefined ? dockerfile?.bytes : undefined;
  return {
    name: inside?.name ?? addedName,
    chunks: pack({ disk, context, ...host }, entries, added),
  };
}

/** The files that `.dockerignore` leaves in a context. A Dockerfile may have such a file of its own. */
export function contextEntries(
  disk: ProjectDisk,
  context: string,
  {
    dockerfile,
    ...options
  }: Pick<Walk, 'isLeftOut' | 'isThorough'> & { readonly dockerfile?: string | undefined },
): readonly TarEntry[] {
  const own = dockerfile === undefined ? [] : [`${dockerfile}.dockerignore`];
  const ignoreFile = [...own, `${context}/.dockerignore`].find((path) => disk.realPath(path));
  return [...walk({ disk, context, rules: readRules(disk, ignoreFile), ...options }, '')];
}

async function* pack(
  { disk, context, readChunks }: Pick<Walk, 'disk' | 'context'> & Pick<DockerHost, 'readChunks'>,
  entries: readonly TarEntry[],
  added: Uint8Array | undefined,
): AsyncGenerator<Uint8Array> {
  let ignoreText = '.dockerignore';
  for (const entry of entries) {
    const path = `${context}/${entry.name}`;
    if (added !== undefined && entry.name === '.dockerignore') {
      ignoreText = decodeText(disk.read(path));
      continue;
    }
    yield* longHeader(entry);
    if (entry.size === 0) continue;
    let left = entry.size;
    for await (const chunk of readChunks(path)) {
      left -= chunk.length;
      if (left >= 0) yield chunk;
    }
    if (left !== 0) throw new CliError(`${printable(path)} changed while it was read`);
    yield new Uint8Array(padded(entry.size) - entry.size);
  }
  if (added !== undefined) {
    // The classic builder hides these two files from `COPY` if the second names them.
    yield tarFile(addedName, added);
    yield tarFile('.dockerignore', new TextEncoder().encode(`${ignoreText}\n${addedName}\n`));
  }
  yield new Uint8Array(2 * blockBytes);
}

function readRules(disk: ProjectDisk, path: string | undefined): IgnoreRules {
  try {
    return new IgnoreRules(path === undefined ? '' : decodeText(disk.read(path)));
  } catch (error) {
    throw isShoalError(error) ? new CliError(printable(`${path}: ${error.message}`)) : error;
  }
}

interface Walk {
  readonly disk: ProjectDisk;
  readonly context: string;
  readonly rules: IgnoreRules;
  /** Also lists what only BuildKit would send. */
  readonly isThorough?: boolean;
  readonly isLeftOut?: ((name: string) => boolean) | undefined;
}

function* walk(parts: Walk, prefix: string): Generator<TarEntry> {
  const { disk, context, rules } = parts;
  for (const name of disk
    .list(`${context}/${prefix}`)
    .map((one) => prefix + one)
    .toSorted()) {
    if (parts.isLeftOut?.(name) === true) continue;
    const isIgnored = rules.ignores(name);
    if (isIgnored && !rules.hasExceptionIn(name) && !(parts.isThorough && rules.hasPatternIn(name)))
      continue;
    const { kind = 'special', mode = 0, size = 0 } = disk.status(`${context}/${name}`) ?? {};
    if (kind === 'special') continue;
    const link = kind === 'link' ? decodeUtf8(disk.readLink(`${context}/${name}`)) : '';
    if (!isIgnored) yield { name, type: types[kind], size: kind === 'file' ? size : 0, link, mode };
    if (kind === 'directory') yield* walk(parts, `${name}/`);
  }
}

/** A name or link that does not fit into the header goes into a GNU entry before it. */
function* longHeader(entry: TarEntry): Generator<Uint8Array> {
  const short = { ...entry };
  for (const [field, type] of [
    ['name', 'L'],
    ['link', 'K'],
  ] as const) {
    const bytes = new TextEncoder().encode(`${entry[field]}\0`);
    if (bytes.length <= 100) continue;
    const size = bytes.length;
    const header = tarHeader({ name: '././@LongLink', type, size, link: '' });
    yield concatBytes([header, bytes, new Uint8Array(padded(size) - size)]);
    short[field] = 'long';
  }
  yield tarHeader(short);
}
