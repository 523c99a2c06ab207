// Follows a recipe on the shared cluster, in a directory of its own and from the network outside the hosts.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { parse } from 'yaml';

import { isAsShown, stepsOf } from '../../lib/page-steps.ts';
import { type CommandResult, outputOf, runCommand } from '../lib/clients.ts';
import { clientEnvironment } from '../lib/shell-service.ts';
import type { Cluster } from '../cluster-features/cluster.ts';

interface StandIns {
  /** Keys that are merged into the page's Compose files, by project and service. */
  readonly services: Readonly<Record<string, Readonly<Record<string, object>>>>;
  /** Does what a `<!-- test: ACTION -->` says. */
  readonly act: (action: string) => Promise<void>;
}

export class Reader {
  readonly directory: string;
  readonly #cluster: Cluster;
  readonly #environment: Record<string, string>;

  /** Programs in the directory's `bin` come first on the PATH. */
  constructor(cluster: Cluster, name: string) {
    const manager = cluster.bed.host(1);
    const { PATH, ...client } = clientEnvironment(manager);
    this.#cluster = cluster;
    this.directory = join(manager.node.directory, name);
    this.#environment = {
      ...client,
      PATH: `${this.directory}/bin:${PATH}`,
      XDG_CONFIG_HOME: `${this.directory}/config`,
      CURL_HOME: this.directory,
    };
    mkdirSync(this.directory);
  }

  write(name: string, text: string, mode = 0o644): void {
    const path = join(this.directory, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { mode });
  }

  /** Runs a shell line. `shoal env set`, which would ask for a value, reads one from its input. */
  async run(line: string): Promise<CommandResult> {
    const shell = ['env', '-C', this.directory, 'bash', '-eo', 'pipefail', '-c'];
    const script = `exec 2>&1; ${line.startsWith('shoal env set') ? `echo typed | ${line}` : line}`;
    return await runCommand([...this.#cluster.bed.outside, ...shell, script], this.#environment);
  }

  async must(line: string): Promise<string> {
    return outputOf(await this.run(line));
  }

  async follow(page: string, { services, act }: StandIns): Promise<void> {
    const texts = new Map<string, string>();
    for (const step of stepsOf(page)) {
      if (step.kind === 'action') await act(step.action);
      else if (step.kind === 'command') {
        const printed = await this.must(step.command);
        console.log(`$ ${step.command}\n${printed}`);
        expect(isAsShown(printed, step.shown), `${step.command}\n${printed}`).toBe(true);
      } else {
        if (step.kind === 'edit') expect(texts.get(step.name)).toContain(step.from);
        const text =
          step.kind === 'file' ? step.text : texts.get(step.name).replace(step.from, () => step.to);
        texts.set(step.name, text);
        this.write(step.name, /^services:/m.test(text) ? withStandIns(text, services) : text);
      }
    }
  }
}

function withStandIns(text: string, services: StandIns['services']): string {
  const project = parse(text, { merge: true });
  return JSON.stringify(merge(project, { services: services[project.name] }));
}

function merge(base, over) {
  if (typeof base !== 'object' || Array.isArray(over)) return over;
  const merged = Object.entries(over).map(([key, value]) => [key, merge(base[key], value)]);
  return { ...base, ...Object.fromEntries(merged) };
}
