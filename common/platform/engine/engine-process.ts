import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { parseArgs } from 'node:util';

import { unlessThrown } from '../../pure/errors.ts';
import { noDnsSettings, type DnsSettings } from '../../pure/net/resolv-conf.ts';

const list = { type: 'string', multiple: true } as const;
const flags = { dns: list, 'dns-search': list, 'dns-opt': list, 'config-file': list } as const;

/**
 * Root's `dockerd` in this process's network and pid namespaces. The engine's API does not report its
 * DNS settings, so they are read from its command line and its configuration file.
 */
export class EngineProcess {
  readonly #proc: string;
  #pid: string | undefined;
  #dns = noDnsSettings;

  constructor(proc = '/proc') {
    this.#proc = proc;
  }

  /** The DNS settings of the engine that `find` found last. */
  get dns(): DnsSettings {
    return this.#dns;
  }

  /**
   * Looks for the engine, unless the known one still runs.
   * @returns the engine's root directory as this process reaches it; undefined when no engine runs
   */
  find(): string | undefined {
    if (this.#pid === undefined || !this.#isEngine(this.#pid)) {
      const names = unlessThrown(() => readdirSync(this.#proc)) ?? [];
      this.#pid = names.find((name) => /^\d+$/.test(name) && this.#isEngine(name));
      if (this.#pid !== undefined) this.#dns = readDns(`${this.#proc}/${this.#pid}`);
    }
    return this.#pid && `${this.#proc}/${this.#pid}/root`;
  }

  #isEngine(pid: string): boolean {
    const isShared = (kind: string): boolean =>
      readlinkSync(`${this.#proc}/${pid}/ns/${kind}`) ===
      readlinkSync(`${this.#proc}/self/ns/${kind}`);
    const isNamed = (): boolean =>
      readFileSync(`${this.#proc}/${pid}/comm`, 'utf8').startsWith('dockerd');
    // Any user can give a process this name and these flags, even one of a setuid program.
    const isGenuine = (): boolean =>
      /^Uid:\s+0\s/m.test(readFileSync(`${this.#proc}/${pid}/status`, 'utf8')) &&
      /\/dockerd[^/]*$/.test(readlinkSync(`${this.#proc}/${pid}/exe`));
    return (
      unlessThrown(() => isNamed() && isShared('net') && isShared('pid') && isGenuine()) === true
    );
  }
}

/** The engine refuses a setting that is both a flag and in the file, so at most one of them has it. */
function readDns(folder: string): DnsSettings {
  // A process may end at any time, and the configuration file is optional.
  const args = unlessThrown(() => readFileSync(`${folder}/cmdline`, 'utf8').split('\0')) ?? [];
  const { values } = parseArgs({ args, options: flags, strict: false });
  const path = textsOf(values['config-file']).at(-1) ?? '/etc/docker/daemon.json';
  const file = `${folder}/${path.startsWith('/') ? 'root' : 'cwd/'}${path}`;
  const config = unlessThrown((): unknown => JSON.parse(readFileSync(file, 'utf8').trim()));
  const stored = new Map<string, unknown>(Object.entries(config ?? {}));
  const given = (flag: string, key: string): string[] => textsOf(values[flag] ?? stored.get(key));
  return {
    nameservers: given('dns', 'dns').flatMap((text) => text.split(',')),
    search: given('dns-search', 'dns-search'),
    options: given('dns-opt', 'dns-opts'),
  };
}

function textsOf(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
}
