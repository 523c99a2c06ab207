import { isFinderFile } from '../../../../common/pure/stacks/finder-files.ts';
import { blockBytes, padded, tarHeader } from '../../../../common/run/image-archive/tar.ts';

const fs = process.getBuiltinModule('node:fs/promises');
const nameBytesMax = 100;

interface Member {
  readonly type: string;
  readonly mode: number;
  readonly content?: Uint8Array;
  readonly link?: string;
}

/** A tar archive of a Debian package, in memory. Root owns every file, and the client's umask has no effect. */
export class DebArchive {
  /** By name, each after its directory. */
  readonly #members = new Map<string, Member>();

  addFile(path: string, content: Uint8Array | string, isProgram = false): void {
    const bytes = typeof content === 'string' ? Buffer.from(content) : content;
    this.#add(path, { type: '0', mode: isProgram ? 0o755 : 0o644, content: bytes });
  }

  addLink(path: string, link: string): void {
    this.#add(path, { type: '2', mode: 0o777, link });
  }

  /** Copies a file, or the files below a directory. */
  async copy(from: string, path: string): Promise<void> {
    const stats = await fs.stat(from);
    if (stats.isFile()) this.addFile(path, await fs.readFile(from), (stats.mode & 0o100) !== 0);
    if (!stats.isDirectory()) return;
    const entries = await fs.readdir(from, { withFileTypes: true });
    const names = entries.filter((entry) => !entry.isSymbolicLink()).map(({ name }) => name);
    for (const name of names.toSorted()) {
      // The example tells its users to write a password into .env.
      if (name === '.env' || isFinderFile(name)) continue;
      await this.copy(`${from}/${name}`, path === '' ? name : `${path}/${name}`);
    }
  }

  async gzip(level: number): Promise<Buffer> {
    const stream = process.getBuiltinModule('node:zlib').createGzip({ level, chunkSize: 1 << 20 });
    const modifiedSeconds = Math.floor(Date.now() / 1000);
    const write = (name: string, { content = new Uint8Array(), ...member }: Member): void => {
      const size = content.length;
      stream.write(tarHeader({ link: '', ...member, name, size, modifiedSeconds }));
      stream.write(content);
      stream.write(new Uint8Array(padded(size) - size));
    };
    for (const [name, member] of this.#members) {
      // dpkg reads GNU's long names, and no PAX headers.
      const content = Buffer.from(`${name}\0`);
      const isLong = content.length > nameBytesMax;
      if (isLong) write('././@LongLink', { type: 'L', mode: 0o644, content });
      write(isLong ? './long-name' : name, member);
    }
    stream.end(new Uint8Array(2 * blockBytes));
    return Buffer.concat((await stream.toArray()) as Buffer[]);
  }

  #add(path: string, member: Member): void {
    const name = `./${path}`;
    for (const { index } of name.matchAll(/\//g))
      this.#members.set(name.slice(0, index + 1), { type: '5', mode: 0o755 });
    this.#members.set(name, member);
  }
}
