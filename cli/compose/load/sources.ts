import { isShoalError } from '../../../common/pure/errors.ts';
import { decodeText } from '../../../common/pure/text.ts';
import { readDotenv } from './dotenv.ts';
import type { Variables } from './interpolate.ts';
import { itemsOf, type Origin, Problems, refuse, type Tree } from './tree.ts';
import { parseYaml } from './yaml-tree.ts';

/** The user's machine, as the loader sees it. */
export interface ComposeHost {
  /** The working directory, as an absolute path. */
  readonly directory: string;
  readonly variable: Variables;
  /** True if there is something other than a directory at the absolute `path`. */
  isFile(path: string): boolean;
  /**
   * Reads the file at the absolute `path`, or standard input for `-`.
   * @returns at most `bytesMax` bytes
   * @throws ShoalError `invalidArgument` whose message is only the reason
   */
  read(path: string, bytesMax: number): Uint8Array;
}

const fileBytesMax = 1024 * 1024;

/** A file, and the place that names it. */
export interface FileReference {
  readonly path: string;
  readonly origin?: Origin;
}

/** The files that a path or a list of paths names. */
export function references(tree: Tree | undefined): FileReference[] {
  return [tree, ...itemsOf(tree)].flatMap((item) =>
    typeof item?.value === 'string' ? [{ path: item.value, origin: item.origin }] : [],
  );
}

/** Reads the files of one project, each at most once. */
export class Sources {
  readonly host: ComposeHost;
  readonly problems: Problems = new Problems();
  readonly #texts = new Map<string, string>();
  readonly #documents = new Map<string, readonly Tree[] | undefined>();

  constructor(host: ComposeHost) {
    this.host = host;
  }

  /** The documents of a YAML file. Undefined after an error. */
  documents(file: FileReference): readonly Tree[] | undefined {
    const text = this.#text(file);
    if (text !== undefined && !this.#documents.has(file.path))
      this.#documents.set(file.path, parseYaml(text, file.path, this.problems));
    return this.#documents.get(file.path);
  }

  /** False if the file cannot have the key `name`, not even with escapes. That is much faster than parsing it. */
  mayHaveName(file: FileReference): boolean {
    return /\bname\b|\\/.test(this.#text(file) ?? '');
  }

  /** The variables of several files, of which later ones win. See `readDotenv` for `outer`. */
  variables(
    files: readonly (FileReference & { readonly isRaw?: boolean })[],
    outer: Variables,
  ): Map<string, string> {
    const values = new Map<string, string>();
    for (const file of files) {
      const dotenv = { file: file.path, text: this.#text(file) ?? '', isRaw: file.isRaw === true };
      readDotenv(dotenv, values, { outer, problems: this.problems });
    }
    return values;
  }

  #text({ path, origin }: FileReference): string | undefined {
    try {
      const text = this.#texts.get(path) ?? this.#read(path);
      this.#texts.set(path, text);
      return text;
    } catch (error) {
      if (!isShoalError(error, 'invalidArgument')) throw error;
      const name = origin?.written ?? 'it';
      this.problems.error(origin ?? { file: path }, `cannot read ${name}: ${error.message}`);
      return undefined;
    }
  }

  #read(path: string): string {
    const bytes = this.host.read(path, fileBytesMax + 1);
    return bytes.length > fileBytesMax ? refuse('it is larger than 1 MiB') : decodeText(bytes);
  }
}
