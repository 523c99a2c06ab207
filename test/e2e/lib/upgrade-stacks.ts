import { cp, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';

import { loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Host } from '../../integration/testbed/host.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import { outputOf, runCommand } from './clients.ts';
import { startMailServer } from './mail-server.ts';

const soon = { timeout: 90_000, interval: 300 };
const noteStacks = ['notes', 'staging'];

/**
 * The stacks of `test/testdata/compose/upgrade`: `blog` and the stopped `paused` of an admin, and `shop` and the preview `pr-1` of a stack token.
 * There are also `notes`, with stored variables and a checkpoint, and its copy `staging`.
 * `wiki` has named routes, a header rule, layer archives and an update schedule, and the cluster has a mail notifier.
 * The first host must serve the remote API.
 */
export class UpgradeStacks {
  readonly #bed: Testbed;
  readonly #folder: string;
  #token = '';

  constructor(bed: Testbed) {
    this.#bed = bed;
    this.#folder = join(dirname(bed.host(1).node.directory), 'stacks');
  }

  /** @param program the `shoal` to run, here and in the other methods */
  async create(program: string): Promise<void> {
    const projects = join(import.meta.dirname, '../../testdata/compose/upgrade');
    await cp(projects, this.#folder, { recursive: true });
    await loadBusyboxImage(this.#bed.host(1).engine.socketPath);
    await writeFile(join(this.#folder, 'ca.pem'), await this.#run(program, '.', 'ca'));
    const grants = '--grant subnet:172.29.0.0/16 --grant network:bridge --grant port:9323';
    const create = `token create -q --role operator --stack shop --stack pr-* ${grants} ci`;
    this.#token = await this.#run(program, '.', create);
    await Promise.all([
      this.#deploy(program, '--yes'),
      this.#run(program, 'site', 'deploy paused'),
      this.#createNotes(program),
      this.#createWiki(program),
    ]);
    await this.#run(program, 'site', 'compose -p paused stop');
  }

  /** Deploys the running stacks again. A question in a plan fails the command. */
  async expectUnchanged(program: string): Promise<void> {
    const notes = noteStacks.map((name) => this.#run(program, 'notes', `deploy ${name}`));
    const [outputs] = await Promise.all([
      Promise.all([this.#deploy(program), ...notes]),
      this.expectWikiUnchanged(program),
    ]);
    for (const output of outputs.flat()) expectNoChange(output);
  }

  async expectWikiUnchanged(program: string): Promise<void> {
    expectNoChange(await this.#run(program, 'wiki', 'deploy'));
  }

  async expectValueKept(program: string): Promise<void> {
    await expect(this.#run('env', 'site', `-u KEY ${program} deploy pr-1 --yes`)).rejects.toThrow(
      '--accept unset/KEY',
    );
  }

  async startPaused(program: string): Promise<void> {
    await this.#run(program, 'site', 'compose -p paused start');
  }

  async expectCopyIsolated(program: string): Promise<void> {
    const [address, port] = this.#bed.image.split(/[:/]/);
    const script = `cat /data/words; busybox nc -w 1 ${address} ${port} -e true || echo isolated`;
    const outputs = noteStacks.map((name) => this.#exec(program, name, script));
    expect(await Promise.all(outputs)).toEqual(['one\ntwo', 'one\ntwo\ncopy\nisolated']);
  }

  async expectCheckpointRestored(program: string): Promise<void> {
    await this.#run(program, '.', 'stack rollback notes --data --accept data/2');
    expect(await this.#exec(program, 'notes', 'cat /data/words')).toBe('one\none');
  }

  async expectRoutesServed(): Promise<void> {
    const answersOf = async ({ address }: Host): Promise<readonly string[]> => [
      await this.#get('wiki.test', address),
      await this.#get('admin.wiki.test', address),
      await this.#get('admin.wiki.test', `${address}/cgi-bin/slow`),
    ];
    for (const answers of await Promise.all(this.#bed.hosts.map(answersOf)))
      expect(answers).toEqual(['front\nkept200', 'admin\n200', expect.stringMatching(/504$/)]);
  }

  async expectArchiveLoaded(program: string): Promise<void> {
    const spare = await this.#run(program, '.', 'service inspect wiki_spare');
    const [, id] = JSON.parse(spare)[0].Spec.TaskTemplate.ContainerSpec.Image.split('@sha256:');
    expect(id).toHaveLength(64);
    for (const host of this.#bed.hosts) {
      outputOf(await host.dockerOfEngine('image', 'prune', '-af'));
      expect(outputOf(await host.dockerOfEngine('images', '--no-trunc'))).not.toContain(id);
    }
    await this.#run(program, '.', 'service scale --detach wiki_spare=1');
    const title = () => this.#run(program, '.', 'exec wiki_spare cat /front/index.html');
    await expect.poll(title, soon).toBe('spare');
  }

  async expectScheduleApplied(program: string): Promise<void> {
    await this.#publishApi(2);
    // The schedule's own next lookup may be a day away.
    expect(await this.#run(program, '.', 'outdated wiki')).toContain('1 outdated');
    const latest = async () =>
      JSON.parse((await this.#bed.host(1).api('GET', '/shoal/stacks/wiki')).text).Releases[0];
    await expect.poll(latest, soon).toMatchObject({ Number: 2, State: 'succeeded' });
    await this.#run(program, '.', 'outdated wiki --check');
  }

  async expectMailSent(program: string): Promise<void> {
    const { mails } = await startMailServer(this.#bed.host(1));
    await this.#run(program, '.', 'notify test mail');
    await expect.poll(() => mails().join(), soon).toContain('this is a test');
    await this.#run(program, '.', 'notify rm mail');
  }

  async remove(program: string): Promise<void> {
    const remove = (name: string) => this.#run(program, '.', `stack rm --yes --volumes ${name}`);
    await Promise.all(['blog', 'paused', 'shop', 'pr-1', ...noteStacks, 'wiki'].map(remove));
  }

  async #createNotes(program: string): Promise<void> {
    for (const line of [
      'env set WORD=one',
      'deploy',
      'env set WORD=two',
      'deploy --checkpoint',
      'env set -p staging WORD=copy',
      'deploy staging --data-from notes',
    ])
      await this.#run(program, 'notes', line);
  }

  async #createWiki(program: string): Promise<void> {
    await this.#publishApi(1);
    await this.#run(program, 'wiki', 'deploy');
    const mail = '--type email --from shoal@example.test --to ops@example.test';
    await this.#run(program, '.', `notify add mail ${mail} smtp://${this.#bed.host(1).address}`);
  }

  /** Moves the registry's tag that `wiki_api` follows. */
  async #publishApi(version: number): Promise<void> {
    const docker = async (...args: readonly string[]): Promise<string> =>
      outputOf(await this.#bed.host(1).dockerOfEngine(...args));
    const container = await docker('create', this.#bed.image);
    const tag = `${this.#bed.image}-wiki`;
    await docker('commit', '--change', `ENV VERSION=${version}`, container, tag);
    await docker('rm', container);
    await docker('push', tag);
  }

  /** Returns the response's body, followed by its header `X-Rule` and its status. */
  async #get(site: string, url: string): Promise<string> {
    const curl = 'curl -s --noproxy * -m 20 -w %header{x-rule}%{http_code}'.split(' ');
    return (await runCommand([...this.#bed.outside, ...curl, '-H', `Host: ${site}`, url], {}))
      .stdout;
  }

  async #exec(program: string, stack: string, script: string): Promise<string> {
    const SHOAL_HOST = `unix://${this.#bed.host(1).node.socketPath}`;
    const command = [program, 'exec', `${stack}_db`, 'sh', '-c', script];
    return outputOf(await runCommand(command, { SHOAL_HOST }));
  }

  async #deploy(program: string, flags = ''): Promise<readonly string[]> {
    const pipeline = {
      SHOAL_HOST: `tcp://${this.#bed.host(1).address}:2376`,
      SHOAL_TOKEN: this.#token,
      SHOAL_CA_FILE: '../ca.pem',
    };
    return await Promise.all([
      this.#run(program, 'blog', `deploy ${flags}`),
      this.#run(program, 'shop', `deploy ${flags}`, pipeline),
      this.#run(program, 'site', `deploy pr-1 --expires 3d ${flags}`, pipeline),
    ]);
  }

  async #run(program: string, project: string, line: string, variables = {}): Promise<string> {
    const { node, engine } = this.#bed.host(1);
    const inProject = [...this.#bed.outside, 'env', '-C', join(this.#folder, project)];
    const result = await runCommand([...inProject, program, ...line.trim().split(' ')], {
      SHOAL_HOST: `unix://${node.socketPath}`,
      DOCKER_HOST: `unix://${engine.socketPath}`,
      IMAGE: this.#bed.image,
      KEY: 'set',
      ...variables,
    });
    return outputOf(result);
  }
}

function expectNoChange(output: string): void {
  expect(output).toContain('up to date');
  expect(output).not.toMatch(/^\s*[~+-] |--accept/m);
}
