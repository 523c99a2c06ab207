import type { StatsFs } from 'node:fs';
import { readdir, stat, statfs } from 'node:fs/promises';
import { release } from 'node:os';
import { dirname } from 'node:path';
import { isShoalError } from '../../../common/pure/errors.ts';
import { newestKernel } from '../../../common/pure/host/newest-kernel.ts';
import { standbyRunDirectory } from '../../../common/pure/standby/standby-paths.ts';
import type { StandbySupport } from '../../../proto/ports/standby-host.ts';
import { configOf, readMinors } from './copy-state.ts';
import { foreignClaims } from './drbd-config.ts';
import { unsupportedDriver } from './proc-files.ts';
import { missingModule, missingTools, requiredTools, unfitFileSystem } from './remedies.ts';
import { readText, unlessAbsent } from './run-files.ts';
import { runTool, toolEnvironment } from './tools.ts';

const helperPath = '/sys/module/drbd/parameters/usermode_helper';

/** Finds out whether the host can hold copies. It starts a program only after something has changed. */
export class HostProbe {
  readonly #toolPaths = new Map<string, string>();
  #failedLoad: { readonly stamp: string; readonly error: string } | undefined;
  #nextKernel: { readonly stamp: string; readonly lacks: boolean } | undefined;
  #shown = { minors: '', text: '' };

  /** Has the next check run modprobe even if nothing has changed. */
  forgetFailure(): void {
    this.#failedLoad = undefined;
  }

  /** Why DRBD cannot be used, or empty. Loads the module. */
  async driverError(signal: AbortSignal): Promise<string> {
    if (process.getuid?.() !== 0) return 'the daemon does not run as root';
    const missing: string[] = [];
    for (const tool of requiredTools) if (!(await this.#hasTool(tool))) missing.push(tool);
    if (missing.length > 0) return missingTools(missing, await readText('/etc/os-release'));
    const error = (await readText('/proc/drbd')) === '' ? await this.#load(signal) : '';
    if (error !== '') return error;
    const version = unsupportedDriver(await readText('/proc/drbd'));
    if (version !== undefined)
      return `the drbd module has version ${version}, and Shoal supports only 8.4: use a kernel that includes 8.4, without drbd-dkms or kmod-drbd`;
    const helper = await readText(helperPath);
    if (helper.endsWith('/drbdadm')) return '';
    return `the drbd module has usermode_helper=${helper}, so it cannot call Shoal's handler: remove that option from /etc/modprobe.d, and write /sbin/drbdadm to ${helperPath}`;
  }

  /** For a host whose driver works. */
  async support(directory: string, signal: AbortSignal): Promise<StandbySupport> {
    const { type, bavail, bsize } = await fileSystemOf(directory);
    const error = unfitFileSystem(type, directory);
    const { minors, ports } = foreignClaims(
      `${await hostConfiguration()}\n${await this.#foreignResources(signal)}`,
    );
    return {
      error,
      foreignMinors: sorted(minors),
      foreignPorts: sorted(ports),
      freeBytes: error === '' ? bavail * bsize : 0,
    };
  }

  /** The newest installed kernel if it lacks the module, or empty. */
  async kernelWithoutDrbd(signal: AbortSignal): Promise<string> {
    const kernel = newestKernel((await unlessAbsent(readdir('/boot'))) ?? []);
    if (kernel === undefined) return '';
    const stamp = `${kernel} ${await moduleStamp(kernel)}`;
    if (this.#nextKernel?.stamp !== stamp) {
      const lacks = await runTool(
        'modprobe',
        ['--dry-run', '--set-version', kernel, 'drbd'],
        signal,
      ).then(
        () => false,
        (error: unknown) => isShoalError(error) && error.message.includes('not found'),
      );
      signal.throwIfAborted();
      this.#nextKernel = { stamp, lacks };
    }
    return this.#nextKernel.lacks ? kernel : '';
  }

  async #hasTool(tool: string): Promise<boolean> {
    const paths = toolEnvironment()
      .PATH.split(':')
      .map((directory) => `${directory}/${tool}`);
    for (const path of new Set([this.#toolPaths.get(tool) ?? `/usr/sbin/${tool}`, ...paths])) {
      if ((await unlessAbsent(stat(path))) === undefined) continue;
      this.#toolPaths.set(tool, path);
      return true;
    }
    return false;
  }

  async #load(signal: AbortSignal): Promise<string> {
    const stamp = await moduleStamp(release());
    if (this.#failedLoad?.stamp === stamp) return this.#failedLoad.error;
    const error = await loadModule(signal);
    this.#failedLoad = error === '' ? undefined : { stamp, error };
    return error;
  }

  /** The output of `drbdsetup show`, if resources of others are up. */
  async #foreignResources(signal: AbortSignal): Promise<string> {
    let minors = '';
    for (const [minor, { connection }] of await readMinors())
      if (!(await configOf(minor)).startsWith(`${standbyRunDirectory}/`))
        minors += `${minor} ${connection} `;
    if (minors !== this.#shown.minors)
      this.#shown = {
        minors,
        text: minors === '' ? '' : await runTool('drbdsetup', ['show'], signal),
      };
    return this.#shown.text;
  }
}

/** Returns why the module does not load, or nothing. */
async function loadModule(signal: AbortSignal): Promise<string> {
  try {
    await runTool('modprobe', ['drbd'], signal);
    const isLoaded = (await readText('/proc/drbd')) !== '';
    return isLoaded
      ? ''
      : 'modprobe does not load the drbd module: remove its line from /etc/modprobe.d';
  } catch (cause) {
    if (signal.aborted || !isShoalError(cause)) throw cause;
    return cause.message.includes('not found')
      ? missingModule(release(), await readText('/etc/os-release'))
      : `the drbd module does not load: ${cause.message}; fix that, and run "modprobe drbd"`;
  }
}

/** Differs after a module has been installed, or modprobe's configuration edited. */
async function moduleStamp(kernel: string): Promise<string> {
  const names = (await unlessAbsent(readdir('/etc/modprobe.d'))) ?? [];
  const paths = [
    `/lib/modules/${kernel}/modules.dep`,
    ...names.map((name) => `/etc/modprobe.d/${name}`),
  ];
  const stats = await Promise.all(paths.map((path) => unlessAbsent(stat(path))));
  return stats.map((one) => one?.ctimeMs ?? 0).join();
}

/** A resource that is down needs its minor and port later. */
async function hostConfiguration(): Promise<string> {
  const names = (await unlessAbsent(readdir('/etc/drbd.d'))) ?? [];
  const paths = names.filter((name) => name.endsWith('.res')).map((name) => `/etc/drbd.d/${name}`);
  return (await Promise.all(['/etc/drbd.conf', ...paths].map(readText))).join('\n');
}

async function fileSystemOf(path: string): Promise<StatsFs> {
  if (path === dirname(path)) return await statfs(path);
  return (await unlessAbsent(statfs(path))) ?? (await fileSystemOf(dirname(path)));
}

function sorted(numbers: readonly number[]): number[] {
  return [...new Set(numbers)].sort((left, right) => left - right);
}
