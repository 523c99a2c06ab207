import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** Texts by absolute path. A text that begins with `#!` becomes executable. */
export type ImageFiles = Readonly<Record<string, string>>;

/** What an image takes from this machine. Paths stay the same in the image, and may be shell patterns. */
export interface DebianImage {
  /** Programs and plug-ins. The shared libraries that they load are copied too. */
  readonly programs: readonly string[];
  /** Files and directories, copied as they are. */
  readonly trees?: readonly string[];
  readonly files?: ImageFiles;
  /** A shell script that runs last, on this machine, in the image's root directory. */
  readonly setup?: string;
  /** Dockerfile instructions, such as `CMD` and `ENV`. */
  readonly changes: readonly string[];
}

const accounts: ImageFiles = {
  '/etc/passwd': 'root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n',
  '/etc/group': 'root:x:0:\nnogroup:x:65534:\n',
};

/** Fills the current directory. `$1` lists the programs and `$2` the trees. */
const copyScript = `
  cp -L --parents $1 $(ldd $1 | grep '^\\s' | grep -o '/[^ ]*' | sort -u) .
  [ -z "$2" ] || cp -a --parents $2 .
  mkdir -p bin run tmp
  cp /bin/busybox bin/busybox
  for applet in $(/bin/busybox --list); do [ -e "bin/$applet" ] || ln -s busybox "bin/$applet"; done
  chmod -R a+rX .
  chmod 1777 tmp`;

/**
 * Builds an image from programs that are installed on this machine, and loads it into the engine as `reference`, without a registry. Every image
 * also has busybox's commands in `/bin`, and the users `root` and `nobody`.
 */
export async function loadDebianImage(
  socketPath: string,
  reference: string,
  { programs, trees = [], files, setup = '', changes }: DebianImage,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-image-'));
  try {
    const root = join(directory, 'root');
    await mkdir(root);
    await run('sh', ['-ec', copyScript, 'copy', programs.join(' '), trees.join(' ')], {
      cwd: root,
    });
    for (const [path, text] of Object.entries({ ...accounts, ...files })) {
      await mkdir(dirname(join(root, path)), { recursive: true });
      // A copied link could point at a file of this machine.
      await rm(join(root, path), { force: true });
      await writeFile(join(root, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
    }
    await run('sh', ['-ec', `${setup}\ntar -cf ../image.tar .`], { cwd: root });
    const flags = changes.flatMap((change) => ['--change', change]);
    const tar = join(directory, 'image.tar');
    await run('docker', ['-H', `unix://${socketPath}`, 'import', ...flags, tar, reference]);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
