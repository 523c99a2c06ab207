/** Writes and reads Shoal's Debian package. `cluster up` runs this on machines without dpkg or GNU tar, so it starts no program. */
import { decodeUtf8 } from '../../../../common/pure/text/utf8.ts';
import { completionScript } from '../../completion/render/completion-scripts.ts';
import { DebArchive } from './deb-archive.ts';
import type { NodeRuntime } from './node-runtime.ts';

const fs = process.getBuiltinModule('node:fs/promises');
const { existsSync } = process.getBuiltinModule('node:fs');
const paths = process.getBuiltinModule('node:path');
const zlib = process.getBuiltinModule('node:zlib');

const home = 'usr/lib/shoal';
const docs = 'usr/share/doc/shoal';
const monitoring = 'usr/share/shoal/monitoring';
const arSignature = '!<arch>\n';
const arHeaderBytes = 60;

/** Where each part of the npm package goes. What stays in `home` suffices to build the Debian package again. */
const places: Readonly<Record<string, string>> = {
  build: `${home}/build`,
  'cli/shoal': `${home}/cli/shoal`,
  'package.json': `${home}/package.json`,
  LICENSE: `${home}/LICENSE`,
  'deploy/systemd': `${home}/deploy/systemd`,
  'deploy/package/debian': `${home}/deploy/package/debian`,
  'deploy/monitoring': monitoring,
  'deploy/examples': `${docs}/deploy/examples`,
  docs: `${docs}/docs`,
  'README.md': `${docs}/README.md`,
  'CHANGELOG.md': `${docs}/CHANGELOG.md`,
};

export interface DebSource {
  /** The directory of an unpacked npm package, or the `/usr/lib/shoal` of an installed Debian package. */
  readonly root: string;
  /** Debian's name of the architecture of `runtime`. */
  readonly architecture: string;
  readonly runtime: NodeRuntime;
  readonly version: string;
  /** The level of gzip, which every dpkg reads. */
  readonly compression: number;
}

/** Debian's name of this machine's architecture. */
export function debianArchitecture(): string {
  return process.arch === 'x64' ? 'amd64' : process.arch;
}

/** Debian sorts `~` before the release, as Semantic Versioning does with `-`. */
export function debianVersion(version: string): string {
  return version.replace('-', '~');
}

export async function buildDeb(source: DebSource): Promise<Uint8Array> {
  const tree = new DebArchive();
  const control = new DebArchive();
  await addProgram(tree, source);
  await addHostFiles(tree, source.root);
  const data = await tree.gzip(source.compression);
  const templates = paths.join(source.root, 'deploy/package/debian');
  await control.copy(templates, '');
  const fields = [
    `Version: ${debianVersion(source.version)}`,
    `Architecture: ${source.architecture}`,
    // A gzip stream ends with the size of its content.
    `Installed-Size: ${String(Math.ceil(data.readUInt32LE(data.length - 4) / 1024))}`,
  ];
  const fixed = await fs.readFile(paths.join(templates, 'control'), 'utf8');
  control.addFile('control', `${fixed}${fields.join('\n')}\n`);
  return Buffer.concat([
    Buffer.from(arSignature),
    ...arMember('debian-binary', Buffer.from('2.0\n')),
    ...arMember('control.tar.gz', await control.gzip(source.compression)),
    ...arMember('data.tar.gz', data),
  ]);
}

/** The control fields of a package that `buildDeb` wrote. Undefined for any other file, and for a truncated one. */
export function readDebFields(bytes: Uint8Array): ReadonlyMap<string, string> | undefined {
  const text = (start: number, length: number): string =>
    decodeUtf8(bytes.subarray(start, start + length));
  try {
    if (text(0, arSignature.length) !== arSignature) return undefined;
    const members: Uint8Array[] = [];
    for (let at = arSignature.length; members.length < 3;) {
      const start = at + arHeaderBytes;
      const size = Number.parseInt(text(at + 48, 10), 10);
      if (!(start + size <= bytes.length)) return undefined;
      members.push(bytes.subarray(start, start + size));
      at = start + size + (size % 2);
    }
    const files = zlib.gunzipSync(members[1] ?? '', { maxOutputLength: 1 << 20 });
    const control = /\0(Package: [^\0]*)/.exec(files.toString())?.[1] ?? '';
    return new Map([...control.matchAll(/^([\w-]+): (.*)$/gm)].map(([, k = '', v = '']) => [k, v]));
  } catch {
    return undefined;
  }
}

async function addProgram(tree: DebArchive, { root, runtime }: DebSource): Promise<void> {
  const installedRoot = root.endsWith(`/${home}`) ? root.slice(0, -home.length) : root;
  for (const [part, place] of Object.entries(places)) {
    const from = [paths.join(root, part), paths.join(installedRoot, place)].find((path) =>
      existsSync(path),
    );
    // Minimal systems do not install /usr/share/doc.
    if (from === undefined && !place.startsWith(home)) continue;
    await tree.copy(from ?? paths.join(root, part), place);
  }
  tree.addFile(`${home}/runtime/node`, runtime.program, true);
  tree.addFile(`${home}/runtime/LICENSE`, runtime.license);
  tree.addLink('usr/bin/shoal', '../lib/shoal/cli/shoal');
}

async function addHostFiles(tree: DebArchive, root: string): Promise<void> {
  const read = (path: string): Promise<Uint8Array> => fs.readFile(paths.join(root, path));
  const files = {
    'lib/systemd/system/shoal.service': await read('deploy/systemd/shoal.service'),
    'usr/lib/sysctl.d/99-zz-shoal.conf': await read('deploy/systemd/shoal.sysctl'),
    'etc/default/shoal': await read('deploy/systemd/shoal.default'),
    'lib/systemd/system/docker.service.d/10-shoal-stop.conf': await read(
      'deploy/systemd/docker-stop.conf',
    ),
    // It is no conffile, so that a removal deletes it, and dpkg asks nothing about a copy made by hand.
    'etc/needrestart/conf.d/shoal.conf': await read('deploy/systemd/shoal.needrestart'),
    [`${docs}/copyright`]: await read('LICENSE'),
    'usr/share/bash-completion/completions/shoal': completionScript('bash'),
    'usr/share/zsh/vendor-completions/_shoal': completionScript('zsh'),
    'usr/share/fish/vendor_completions.d/shoal.fish': completionScript('fish'),
    'usr/share/man/man1/shoal.1.gz': zlib.gzipSync(await read('build/shoal.1')),
  };
  for (const [path, content] of Object.entries(files)) tree.addFile(path, content);
  for (const unit of ['system.slice', 'docker.service', 'containerd.service']) {
    const dropIn = await read(`deploy/systemd/memory/${unit}.conf`);
    tree.addFile(`lib/systemd/system/${unit}.d/10-shoal-memory.conf`, dropIn);
  }
}

/** A file of an `ar` archive: name, time, owner, group, mode and size, then the content at an even length. */
function arMember(name: string, content: Uint8Array): readonly Uint8Array[] {
  const size = String(content.length).padEnd(10);
  const header = `${name.padEnd(16)}${'0'.padEnd(12)}0     0     100644  ${size}\`\n`;
  return [Buffer.from(header), content, Buffer.from('\n'.repeat(content.length % 2))];
}
