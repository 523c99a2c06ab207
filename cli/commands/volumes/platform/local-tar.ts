import type { Readable, Writable } from 'node:stream';
import { outputOrNothing, startProgram } from '../../../../common/platform/programs.ts';
import { tarAttributes, tarPipe } from '../../../../common/pure/volumes/tar-options.ts';
import { CliError } from '../../context.ts';
import { printable } from '../../../render/text.ts';

/** A run of the client's tar. Disposing it kills the process and waits for its end. */
export interface LocalTar extends AsyncDisposable {
  readonly input: Writable;
  readonly output: Readable;
  /** @throws CliError with tar's first message unless it exits with 0 */
  succeeded(): Promise<void>;
}

/** Packs the paths that the input lists, or unpacks the input. */
export function startTar(
  action: 'pack' | 'unpack',
  directory: string,
  signal?: AbortSignal,
): LocalTar {
  // The user's TAR_OPTIONS could leave files out, or allow paths outside the directory.
  const env = { ...process.env, TAR_OPTIONS: '', COPYFILE_DISABLE: '1' };
  const version = outputOrNothing('tar', ['--version'], { env }) ?? '';
  if (!/GNU tar|bsdtar/.test(version))
    throw new CliError('a directory needs GNU tar or BSD tar: install the package tar');
  const gnu = [...tarAttributes, action === 'pack' ? '--sparse' : '--warning=no-timestamp'];
  // Linux refuses the attributes of macOS, such as com.apple.provenance, and the two have different ACLs.
  const mac = ['--no-xattrs', '--no-acls'];
  const args = [
    ...tarPipe,
    ...(version.includes('GNU tar') ? gnu : ['--no-fflags']),
    ...(process.platform === 'darwin' ? mac : []),
    ...(action === 'pack'
      ? ['-c', '--format=posix', '--no-recursion', '--null', '-T', '-']
      : ['-xpB']),
  ];
  const child = startProgram('tar', args, { cwd: directory, env, signal });
  let errors = '';
  child.stderr
    .setEncoding('utf8')
    .on('data', (text: string) => (errors = (errors + text).slice(0, 2000)));
  child.on('error', ({ message }) => (errors += message));
  return {
    input: child.stdin,
    output: child.stdout,
    succeeded: async () => {
      if ((await child.closed) !== 0)
        throw new CliError(
          printable(`cannot ${action} the files: ${errors.split('\n')[0] || 'tar was killed'}`),
        );
    },
    [Symbol.asyncDispose]: async () => {
      child.kill('SIGKILL');
      child.stdout.destroy();
      await child.closed;
    },
  };
}
