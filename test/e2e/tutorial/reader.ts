// What a reader of the tutorial has: a laptop, three fresh servers, Docker Hub, a host name, a CA and a bucket.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

import { Registry } from '../../integration/lib/registry.ts';
import { startS3 } from '../../integration/lib/s3-server.ts';
import { outsideAddress } from '../../integration/testbed/network.ts';
import { Servers } from '../../integration/testbed/servers.ts';
import { Pebble } from '../../lib/peers/pebble.ts';
import { fillMirror, mirrorAddress, useMirror } from '../servers/example-images.ts';
import { installOnLaptop } from '../servers/laptop.ts';

const commandLimitMs = 900_000;
/** The progress of a slow build. A reader's terminal erases these lines, and a dumb one keeps them. */
const buildProgress = /(?<=^building (\S+) .*\n)(?: {2}\1: .*\n)+/gm;

/** A text of the pages, and what stands for it in the testbed. */
type StandIn = readonly [example: string, real: string];

export class Reader {
  readonly bed: Servers;
  readonly #standIns: readonly StandIn[];
  #directory: string;
  #lastCode = 0;

  private constructor(bed: Servers, standIns: readonly StandIn[]) {
    this.bed = bed;
    this.#standIns = standIns;
    this.#directory = bed.home;
  }

  /** Adds all that it starts to `started`. */
  static async start(started: AsyncDisposableStack): Promise<Reader> {
    const bed = started.use(await Servers.start([{}, {}, {}]));
    // The laptop must not find this machine's engine or daemon at their default sockets.
    await bed.namespaces.exec('mount', ['-t', 'tmpfs', 'tmpfs', '/run']);
    started.use(await Registry.start(bed.namespaces, { address: mirrorAddress }));
    // The reader's servers have no engine yet, so a fourth one fills the mirror.
    const filler = await bed.add({ hasEngine: true });
    await Promise.all(bed.all.map(useMirror));
    await filler.must('systemctl restart docker');
    await fillMirror(filler);
    await filler.close();
    await installOnLaptop(bed);

    const target = { address: bed.server(2).address, port: 80 };
    const pebble = started.use(
      await Pebble.start({ inside: bed.outside, address: outsideAddress, target }),
    );
    await writeFile(
      join(bed.home, '.curlrc'),
      `cacert ${pebble.rootFile}\nresolve *:443:${target.address}\nmax-time 30\n`,
    );
    const s3 = started.use(await startS3(bed.outside, outsideAddress));
    const keys = await readFile(s3.envFile, 'utf8');
    const testCa = `--acme-directory ${pebble.directory} --acme-ca ${pebble.serverFile}`;
    return new Reader(bed, [
      ['--acme-accept-terms on', testCa],
      ['s3:https://s3.example.com/backups', s3.location],
      ['AWS_ACCESS_KEY_ID=your-key-id\nAWS_SECRET_ACCESS_KEY=your-secret-key\n', keys],
      ['203.0.113.', outsideAddress.replace(/\d+$/, '')],
      ['/home/you', bed.home],
    ]);
  }

  async read(name: string): Promise<string> {
    return await readFile(join(this.#directory, name), 'utf8');
  }

  async write(name: string, text: string): Promise<void> {
    await writeFile(join(this.#directory, name), this.#toReal(text));
  }

  /** Types a shell command on a terminal, and answers each question with `y`. The next command keeps its directory and `$?`. */
  async type(command: string): Promise<{ code: number; screen: string }> {
    const lastDirectory = join(this.bed.home, '.directory');
    const line = `trap 'pwd >${lastDirectory}' EXIT; (exit ${this.#lastCode}); ${this.#toReal(command)}`;
    const [program = '', ...prefix] = this.bed.outside;
    const terminal = ['env', '-C', this.#directory, 'TERM=dumb', 'script', '-qec', line];
    const child = spawn(program, [...prefix, ...terminal, '/dev/null'], {
      timeout: commandLimitMs,
    });
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      output += chunk;
      if (output.endsWith('[y/N] ')) child.stdin.write('y\n');
    });
    await once(child, 'close');
    this.#lastCode = child.exitCode ?? 1;
    this.#directory = (await readFile(lastDirectory, 'utf8')).trim();
    const screen = this.#standIns.reduce(
      (text, [example, real]) => text.replaceAll(real, example),
      stripVTControlCharacters(output).replaceAll('\r', '').replaceAll(buildProgress, ''),
    );
    return { code: this.#lastCode, screen };
  }

  #toReal(text: string): string {
    return this.#standIns.reduce((sum, [example, real]) => sum.replaceAll(example, real), text);
  }
}
