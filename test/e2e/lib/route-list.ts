import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import { outputOf, runCommand } from './clients.ts';
import { shoalProgram } from './shoal-node.ts';

const list = 'x-shoal: { route: [{ host: one.test, port: 80 }, { host: two.test, port: 80 }] }';
/** The same labels, in a form that the client of 0.5.0 passes on. */
const labels = `deploy: { labels: { shoal.http.host: one.test, shoal.http.port: '80', shoal.http.2.host: two.test, shoal.http.2.port: '80' } }`;

/** A stack with two routes, which 0.5.0 is too old for. The first host must serve the remote API. */
export class RouteList {
  readonly #bed: Testbed;
  readonly #folder: string;

  constructor(bed: Testbed) {
    this.#bed = bed;
    this.#folder = join(dirname(bed.host(1).node.directory), 'pair');
  }

  /** Deploys as an admin through each of `managers`, and with a stack token. */
  async expectRefused(managers: readonly Host[]): Promise<void> {
    await this.#write(list);
    await writeFile(join(this.#folder, 'ca.pem'), outputOf(await this.#run('ca')));
    const pipeline = {
      SHOAL_HOST: `tcp://${this.#bed.host(1).address}:2376`,
      SHOAL_TOKEN: outputOf(await this.#run('token create -q --role operator --stack pair pair')),
      SHOAL_CA_FILE: 'ca.pem',
    };
    const admins = managers.map(({ node }) => ({ SHOAL_HOST: `unix://${node.socketPath}` }));
    for (const variables of [...admins, pipeline]) {
      const { code, stderr } = await this.#run('deploy --yes', variables);
      expect(stderr).toMatch(/label shoal.http.2.host needs Shoal 0.6.0 .*\n.* runs 0.5.0/);
      expect(code).toBe(1);
    }
    outputOf(await this.#run('token rm pair'));
  }

  async store(oldProgram: string): Promise<void> {
    await this.#write(labels);
    outputOf(await this.#run('deploy --yes', {}, oldProgram));
  }

  /** After the upgrade. */
  async expectNamedAndCured(): Promise<void> {
    await this.#write(list);
    const plan = outputOf(await this.#run('deploy'));
    expect(plan).toContain('pair is up to date, but some keys of web have no effect');
    expect(await this.#statusOf('two.test')).toBe('404');
    const [, cure = ''] = /shoal.http.2.host was stored .* run "shoal (.*)"/.exec(plan) ?? [];
    expect((await this.#run('status')).stdout).toContain('shoal.http.2.host');
    outputOf(await this.#run(cure));
    await expect.poll(() => this.#statusOf('two.test'), { timeout: 20_000 }).toBe('200');
    expect(outputOf(await this.#run('deploy'))).toMatch(/pair is up to date$/);
    expect((await this.#run('status')).stdout).not.toContain('shoal.http.2.host');
    outputOf(await this.#run('stack rm --yes pair'));
  }

  async #statusOf(host: string): Promise<string> {
    const curl = [
      'curl',
      '-s',
      '--noproxy',
      '*',
      '-m',
      '5',
      '-o',
      '/dev/null',
      '-w',
      '%{http_code}',
      '-H',
    ];
    const url = `http://${this.#bed.host(1).address}/`;
    return (await runCommand([...this.#bed.outside, ...curl, `Host: ${host}`, url], {})).stdout;
  }

  async #write(keys: string): Promise<void> {
    await mkdir(this.#folder, { recursive: true });
    const text = `services:\n  web:\n    image: ${this.#bed.image}\n    ${keys}\n`;
    await writeFile(join(this.#folder, 'compose.yaml'), text);
  }

  #run(line: string, variables = {}, program = shoalProgram): ReturnType<typeof runCommand> {
    const { node, engine } = this.#bed.host(1);
    const inProject = [...this.#bed.outside, 'env', '-C', this.#folder];
    return runCommand([...inProject, program, ...line.split(' ')], {
      SHOAL_HOST: `unix://${node.socketPath}`,
      DOCKER_HOST: `unix://${engine.socketPath}`,
      ...variables,
    });
  }
}
