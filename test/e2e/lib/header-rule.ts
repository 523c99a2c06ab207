import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import { outputOf, runCommand } from './clients.ts';
import { shoalProgram } from './shoal-node.ts';

const rule = 'x-shoal: { route: { host: one.test, port: 80, response_headers: { X-Rule: yes } } }';
/** The same labels, in a form that the client of 0.6.0 passes on. */
const labels = `deploy: { labels: { shoal.http.host: one.test, shoal.http.port: '80', shoal.http.response-headers: '{"X-Rule":"yes"}' } }`;

/** A stack with a response header, which 0.6.0 is too old for. The first host must serve the remote API. */
export class HeaderRule {
  readonly #bed: Testbed;
  readonly #folder: string;

  constructor(bed: Testbed) {
    this.#bed = bed;
    this.#folder = join(dirname(bed.host(1).node.directory), 'pair');
  }

  /** Deploys as an admin through each of `managers`, and with a stack token. */
  async expectRefused(managers: readonly Host[]): Promise<void> {
    await this.#write(rule);
    await writeFile(join(this.#folder, 'ca.pem'), outputOf(await this.#run('ca')));
    const pipeline = {
      SHOAL_HOST: `tcp://${this.#bed.host(1).address}:2376`,
      SHOAL_TOKEN: outputOf(await this.#run('token create -q --role operator --stack pair pair')),
      SHOAL_CA_FILE: 'ca.pem',
    };
    const admins = managers.map(({ node }) => ({ SHOAL_HOST: `unix://${node.socketPath}` }));
    for (const variables of [...admins, pipeline]) {
      const { code, stderr } = await this.#run('deploy --yes', variables);
      expect(stderr).toMatch(
        /label shoal.http.response-headers needs Shoal 0.7.0 .*\n.* runs 0.6.0/,
      );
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
    await this.#write(rule);
    const plan = outputOf(await this.#run('deploy'));
    expect(plan).toContain('pair is up to date, but some keys of web have no effect');
    expect(await this.#answer()).toBe('200,');
    const [, cure = ''] =
      /shoal.http.response-headers was stored .* run "shoal (.*)"/.exec(plan) ?? [];
    expect((await this.#run('status')).stdout).toContain('shoal.http.response-headers');
    expect(outputOf(await this.#run(cure))).toContain('restarts the proxy that an older release');
    await expect.poll(() => this.#answer(), { timeout: 20_000 }).toBe('200,yes');
    expect(outputOf(await this.#run('deploy'))).toMatch(/pair is up to date$/);
    expect((await this.#run('status')).stdout).not.toContain('shoal.http.response-headers');
    outputOf(await this.#run('stack rm --yes pair'));
  }

  /** Returns the status of the route's response, and the value of the header. */
  async #answer(): Promise<string> {
    const curl = 'curl -s --noproxy * -m 5 -o /dev/null -H Host:one.test -w'.split(' ');
    const rest = ['%{http_code},%header{x-rule}', this.#bed.host(1).address];
    return (await runCommand([...this.#bed.outside, ...curl, ...rest], {})).stdout;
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
