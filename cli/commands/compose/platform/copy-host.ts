import { printable } from '../../../render/text.ts';
import { CliError } from '../../context.ts';
import { startTar } from '../../volumes/platform/local-tar.ts';
import type { CopyHost } from '../containers.ts';

const fs = process.getBuiltinModule('node:fs');
const paths = process.getBuiltinModule('node:path');
const { tmpdir } = process.getBuiltinModule('node:os');

const asItIs = { recursive: true, verbatimSymlinks: true, preserveTimestamps: true };

/** Copies through a temporary directory, in which tar sees the name that the other side wants. */
export const copyHost: CopyHost = {
  async *pack(path, name) {
    using staging = temporary(tmpdir());
    const isContent = name === '.' || name === '..';
    const entry = isContent ? '.' : name;
    attempt(path, () => fs.cpSync(path, paths.join(staging.path, entry), asItIs));
    // The temporary directory's own mode must not reach the container.
    const names = listed(staging.path, '');
    await using tar = startTar('pack', staging.path);
    tar.input.end(names.map((one) => `./${one}\0`).join(''));
    yield* tar.output as AsyncIterable<Uint8Array>;
    await tar.succeeded();
  },

  async unpack(archive, path, isContent) {
    const isInto = fs.existsSync(path) && fs.statSync(path).isDirectory();
    using staging = temporary(isInto ? path : paths.dirname(path));
    {
      await using tar = startTar('unpack', staging.path);
      // tar may exit at the end marker, before `archive` has ended.
      for await (const bytes of archive)
        if (await new Promise((done) => tar.input.write(bytes, done))) await tar.succeeded();
      tar.input.end();
      await tar.succeeded();
    }
    const [name, ...more] = fs.readdirSync(staging.path);
    if (name === undefined || more.length > 0)
      throw new CliError('the container has not sent one file or directory');
    const entry = paths.join(staging.path, name);
    if (!isInto && path.endsWith('/') && !fs.lstatSync(entry).isDirectory())
      throw new CliError(printable(`there is no directory ${path}`));
    attempt(path, () =>
      merge(entry, isInto && !isContent ? paths.join(path, name) : paths.resolve(path)),
    );
  },
};

function listed(root: string, directory: string): string[] {
  return fs.readdirSync(paths.join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = paths.join(directory, entry.name);
    return entry.isDirectory() ? [path, ...listed(root, path)] : path;
  });
}

/** Moves by renames, so that it writes through no link that an earlier copy has left. */
function merge(from: string, to: string): void {
  const isDirectory = (path: string): boolean =>
    fs.lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  if (!isDirectory(from) || !isDirectory(to)) fs.renameSync(from, to);
  else for (const name of fs.readdirSync(from)) merge(paths.join(from, name), paths.join(to, name));
}

function temporary(parent: string): Disposable & { readonly path: string } {
  const path = attempt(parent, () => fs.mkdtempSync(paths.join(parent, '.shoal-cp-')));
  return { path, [Symbol.dispose]: () => fs.rmSync(path, { recursive: true, force: true }) };
}

function attempt<Result>(path: string, work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new CliError(printable(`cannot copy ${path}: ${error.message}`));
  }
}
