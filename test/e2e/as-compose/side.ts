import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { callSocket, getJson } from '../../../deploy/quickstart/socket-http.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import type { Project } from './project.ts';

/** Docker Compose on its engine, or Shoal on its cluster. */
export interface Runner {
  readonly command: string;
  readonly upFlags: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly folder: string;
  /** The sockets of the engines. */
  readonly engines: readonly string[];
  readonly projectLabel: string;
  readonly serviceLabel: string;
}

/** What the containers observe, by `SERVICE NAME`. The values of replicas are sorted and joined. */
export type Facts = ReadonlyMap<string, string>;

interface Container {
  readonly engine: string;
  readonly Id: string;
  readonly Created: number;
  readonly State: string;
  readonly Status: string;
  readonly Labels: Readonly<Record<string, string>>;
}

const commonProbe = `env -0 | tr '\\n\\0' '~\\n' | sed 's/^/env /'
  echo "user=$(id)"; echo "hostname=$(hostname)"; echo "starts=$(wc -l </tmp/starts)"
  show /m /run/secrets/*`;

/** One project under one runner. */
export class Side {
  readonly #runner: Runner;
  readonly #name: string;
  readonly #project: Project;
  readonly #folder: string;

  constructor(runner: Runner, name: string, project: Project) {
    this.#runner = runner;
    this.#name = name;
    this.#project = project;
    this.#folder = join(runner.folder, name);
  }

  async write(): Promise<void> {
    const { services, top, files = '' } = this.#project;
    const complete = Object.entries(services).map(([name, keys]) => [
      name,
      { image: '$IMAGE', restart: 'unless-stopped', stop_grace_period: '5s', ...keys },
    ]);
    const text = JSON.stringify({ services: Object.fromEntries(complete), ...top }, null, 1);
    await mkdir(this.#folder, { recursive: true });
    await writeFile(join(this.#folder, 'compose.yaml'), text);
    await this.#shell(`git init -q\n${files}`);
  }

  /** Runs the shell commands `edit`, then `up`. @returns the output */
  async up(edit = ''): Promise<string> {
    const { command, upFlags } = this.#runner;
    return await this.#shell(`${edit}\ngit add -A; ${command} up -d --remove-orphans ${upFlags}`);
  }

  async verb(verb: string): Promise<string> {
    return await this.#shell(`${this.#runner.command} ${verb}`);
  }

  async close(): Promise<void> {
    if ((await this.#containers()).size > 0) await this.verb('down');
  }

  /** Makes the service exit with 3. The engine would take `docker kill` for a wanted stop. */
  async crash(service: string): Promise<void> {
    for (const container of (await this.#containers()).get(service) ?? [])
      await exec(container, 'kill -USR1 $(cat /tmp/pid)', true);
  }

  async observe(): Promise<Facts> {
    const found: [string, string][] = [];
    for (const [service, containers] of await this.#containers()) {
      for (const container of containers) {
        for (const line of await this.#lines(service, container)) {
          const [name, value = ''] = line.split(/=(.*)/s);
          found.push([`${service} ${name}`, value.trim()]);
        }
      }
    }
    const byName = Map.groupBy(found, ([name]) => name);
    return new Map(
      [...byName].map(([name, all]) => [
        name,
        all
          .map((one) => one[1])
          .sort()
          .join(' | '),
      ]),
    );
  }

  async #lines(service: string, container: Container): Promise<string[]> {
    const { State, Status, Labels } = container;
    const state = `state=${State} ${/\(.*\)/.exec(Status)?.[0] ?? ''}`;
    if (State !== 'running') return [state];
    const output = await exec(
      container,
      `${commonProbe}\n${this.#project.probes?.[service] ?? ''}`,
    );
    // A project cannot rely on the text of a host name that it has not set.
    const generated = new RegExp(`(?<=hostname=)(?:[0-9a-f]{12}|${this.#name}-\\w+-\\d+)$`, 'i');
    return [
      state,
      ...Object.entries(Labels)
        .filter(([name]) => /^test\.|^com\.docker\.compose\.(?:project|service)$/.test(name))
        .map(([name, value]) => `label ${name}=${value}`),
      ...output.split(/\r?\n/).flatMap((line) => line.replace(generated, 'generated') || []),
    ];
  }

  /** Each service's running containers, or else its newest one: Shoal keeps those of earlier tasks for their logs. */
  async #containers(): Promise<Map<string, Container[]>> {
    const { engines, projectLabel, serviceLabel } = this.#runner;
    const filters = encodeURIComponent(
      JSON.stringify({ label: [`${projectLabel}=${this.#name}`] }),
    );
    const lists = engines.map(async (engine) => {
      const list = await getJson(engine, `/containers/json?all=1&filters=${filters}`);
      return (list as Container[]).map((container) => ({ ...container, engine }));
    });
    const byService = Map.groupBy(
      (await Promise.all(lists)).flat().sort((a, b) => b.Created - a.Created),
      ({ Labels }) => (Labels[serviceLabel] ?? '').replace(`${this.#name}_`, ''),
    );
    for (const [service, all] of byService) {
      const running = all.filter(({ State }) => State === 'running');
      byService.set(service, running.length > 0 ? running : all.slice(0, 1));
    }
    return byService;
  }

  async #shell(script: string): Promise<string> {
    const command = ['env', '-C', this.#folder, 'sh', '-ec', `exec 2>&1\n${script}`];
    return outputOf(await runCommand(command, this.#runner.environment, 150_000));
  }
}

/** Runs a script in a container. @returns its output, or the engine's error if the container has just ended */
async function exec({ engine, Id }: Container, script: string, Detach = false): Promise<string> {
  const post = async (path: string, json: unknown) => {
    const body = Buffer.from(JSON.stringify(json));
    return await callSocket({ socketPath: engine, method: 'POST', path, body, limitMs: 60_000 });
  };
  // With a terminal, the engine does not frame the output.
  const options = { Cmd: ['sh', '-c', script], AttachStdout: !Detach, Tty: !Detach };
  const created = await post(`/containers/${Id}/exec`, options);
  if (created.status !== 201) return created.text;
  return (await post(`/exec/${JSON.parse(created.text).Id}/start`, { Detach, Tty: !Detach })).text;
}
