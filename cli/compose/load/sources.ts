import { isShoalError } from '../../../common/pure/errors.ts';
import { decodeLossily, decodeText } from '../../../common/pure/text/text.ts';
import { readDotenv } from './dotenv.ts';
import type { Variables } from './interpolate.ts';
import {
  itemsOf,
  type Origin,
  Problems,
  refuse,
  textSize,
  type Tree,
  type VariableRead,
} from './tree.ts';
import { parseYaml } from './yaml-tree.ts';

/** The user's machine, as the loader sees it. */
export interface ComposeHost {
  /** The working directory, as an absolute path. */
  readonly directory: string;
  readonly variable: Variables;
  /** What `shoal env` has stored for the project's stack. */
  readonly stored?: { readonly stack: string; readonly values: ReadonlyMap<string, string> };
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
  /** The paths of the project's `.env`, for which the stored variables stand in, each with the side that wins a conflict. */
  readonly dotenvs: Map<string, 'file' | 'stored'> = new Map();
  /** For each `NAME=VALUE` of an env file: the variables that the value was made from. */
  readonly derived: Map<string, readonly VariableRead[]> = new Map();
  /** The stored variables that have another value in a `.env`. */
  readonly shadowed: Set<string> = new Set();
  /** The env files that name a variable. */
  readonly filled: Set<string> = new Set();
  readonly #contents = new Map<string, Uint8Array>();
  readonly #documents = new Map<string, readonly Tree[] | undefined>();

  constructor(host: ComposeHost) {
    this.host = host;
  }

  /** The documents of a YAML file. Undefined after an error. */
  documents(file: FileReference): readonly Tree[] | undefined {
    const { path } = file;
    const text = this.#documents.has(path) ? undefined : this.#text(file);
    if (text !== undefined)
      this.#documents.set(
        path,
        this.problems.bounded(() => parseYaml(text, path, this.problems)),
      );
    return this.#documents.get(path);
  }

  /** True if the file's text matches all patterns. That is much faster than parsing it. */
  matches(file: FileReference, ...patterns: readonly RegExp[]): boolean {
    const text = this.#text(file) ?? '';
    return patterns.every((pattern) => pattern.test(text));
  }

  /** True if the file exists, or stored variables stand in for it. */
  hasEnvFile(path: string): boolean {
    return this.#standIns(path).size > 0 || this.host.isFile(path);
  }

  /**
   * The variables of several files, of which later ones win. See `readDotenv` for `outer` and `values`.
   * @param origins receives what each variable was made from
   */
  variables(
    files: readonly (FileReference & { readonly isRaw?: boolean })[],
    outer: Variables,
    values: Map<string, string> = new Map(),
    origins?: Map<string, Pick<Origin, 'reads' | 'envFile'>>,
  ): Map<string, string> {
    const add = (file: (typeof files)[number]): void => {
      const { path } = file;
      const stored = this.#standIns(path);
      const isAbsent = stored.size > 0 && !this.host.isFile(path);
      const text = isAbsent ? '' : (this.#text(file, decodeLossily) ?? '');
      const size = stored.size + textSize(text) + text.split('\n').length / 10;
      this.problems.count('env', file.origin ?? { file: path }, size);
      const winners = this.dotenvs.get(path) === 'stored' ? stored : undefined;
      for (const [name, value] of stored) {
        values.set(name, value);
        origins?.set(name, { reads: [{ name, value }] });
      }
      const found = readDotenv({ file: path, text, isRaw: file.isRaw === true }, values, {
        outer: (name) => outer(name) ?? winners?.get(name),
        problems: this.problems,
      });
      if (found.size > 0) this.filled.add(path);
      for (const [name, reads] of found) {
        const value = values.get(name);
        const winner = winners?.get(name);
        if (winner === undefined) {
          if (value !== undefined) this.derived.set(`${name}=${value}`, reads);
          origins?.set(name, {
            reads: this.dotenvs.has(path) ? [{ name, value }] : reads,
            envFile: path,
          });
        } else if (winner !== value) {
          this.shadowed.add(name);
          values.set(name, winner);
        }
      }
    };
    this.problems.bounded(() => files.forEach(add));
    return values;
  }

  #standIns(path: string): ReadonlyMap<string, string> {
    return (this.dotenvs.has(path) ? this.host.stored?.values : undefined) ?? new Map();
  }

  #text({ path, origin }: FileReference, decode = decodeText): string | undefined {
    try {
      return decode(this.#contents.getOrInsertComputed(path, () => this.#read(path)));
    } catch (error) {
      if (!isShoalError(error, 'invalidArgument')) throw error;
      const name = origin?.written ?? 'it';
      this.problems.error(origin ?? { file: path }, `cannot read ${name}: ${error.message}`);
      return undefined;
    }
  }

  #read(path: string): Uint8Array {
    const bytes = this.host.read(path, fileBytesMax + 1);
    return bytes.length > fileBytesMax ? refuse('it is larger than 1 MiB') : bytes;
  }
}
