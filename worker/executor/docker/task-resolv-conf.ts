import type { ContainerCreateBody, EngineInfo } from '../../../common/ports/engine-api.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { ResolverFiles } from '../../../common/ports/resolver-files.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { containerPath, fileReferences } from '../../../common/pure/docker/file-references.ts';
import { remappedRoot } from '../../../common/pure/volumes/id-mapping.ts';
import {
  formatResolvConf,
  isNdots,
  noDnsSettings,
  overrideDns,
} from '../../../common/pure/net/resolv-conf.ts';
import type { Assignment } from '../../../proto/gen/dispatcher.ts';

const target = '/etc/resolv.conf';
const targetPattern = /^\/*etc\/+resolv\.conf\/*$/;
const engineResolver = '127.0.0.11';

type AskInfo = () => Promise<EngineInfo | undefined>;

export interface TaskResolvConfParts {
  readonly files: ResolverFiles;
  readonly log: Log;
}

/**
 * Gives each task on an overlay network a resolv.conf that names the node's DNS server, so that its
 * very first query bypasses the engine's resolver. A task that cannot get one keeps the engine's.
 */
export class TaskResolvConf {
  readonly #parts: TaskResolvConfParts;
  #lastError = '';

  constructor(parts: TaskResolvConfParts) {
    this.#parts = parts;
  }

  /** Writes the task's file. @returns `body` with the file's mount */
  async mount(
    assignment: Assignment,
    body: ContainerCreateBody,
    askInfo: AskInfo,
  ): Promise<ContainerCreateBody> {
    const { Mounts: mounts = [], ReadonlyRootfs: isReadOnly = false } = body.HostConfig ?? {};
    const targets = [
      ...mounts.map((mount) => mount.Target),
      ...fileReferences(assignment.spec?.container).map((one) =>
        containerPath(one.kind, one.target),
      ),
    ];
    if (targets.some((path) => targetPattern.test(path))) return body;
    const written = await this.write(assignment, askInfo);
    if (written === undefined) return body;
    const { path, options } = written;
    const mount = { Type: 'bind', Source: path, Target: target, ReadOnly: isReadOnly } as const;
    // With `ndots`, the engine's resolver forwards no name without a dot. Any other option hides
    // the inherited ones from it, and only the mounted file is read.
    const hidden = options.some(isNdots) ? { DnsOptions: ['attempts:2'] } : {};
    return { ...body, HostConfig: { ...body.HostConfig, ...hidden, Mounts: [...mounts, mount] } };
  }

  /** Call this before each start too: a power loss may have emptied the file. Undefined when the task gets no file. */
  async write(
    assignment: Assignment,
    askInfo: AskInfo,
  ): Promise<{ readonly path: string; readonly options: readonly string[] } | undefined> {
    const { files } = this.#parts;
    const { taskId, networks, spec } = assignment;
    const overlay = networks.find(({ localDriver, ingress }) => localDriver === '' && !ingress);
    const info = overlay && (await askInfo());
    const security = info?.SecurityOptions ?? [];
    // SELinux would keep the container from reading the file.
    if (overlay === undefined || info === undefined || security.includes('name=selinux'))
      return undefined;
    // Only the engine knows the names on a local network.
    const needsEngine = networks.some(
      ({ localDriver, predefined }) => localDriver !== '' && !predefined,
    );
    const nameservers = [needsEngine ? engineResolver : overlay.gateway];
    const own = { ...(spec?.container?.dns ?? noDnsSettings), nameservers };
    const settings = overrideDns(files.inherited(), own);
    const owner = remappedRoot(info.DockerRootDir ?? '', security);
    const path = await this.#attempt(files.write(taskId, formatResolvConf(settings), owner));
    return path === undefined ? undefined : { path, options: settings.options };
  }

  async remove(taskId: string): Promise<void> {
    await this.#attempt(this.#parts.files.remove(taskId));
  }

  async keepOnly(taskIds: ReadonlySet<string>): Promise<void> {
    await this.#attempt(this.#parts.files.keepOnly(taskIds));
  }

  /** Logs a failure, unless it repeats the last one. */
  async #attempt<Result>(work: Promise<Result>): Promise<Result | undefined> {
    try {
      return await work;
    } catch (error) {
      if (!isShoalError(error)) throw error;
      if (error.message !== this.#lastError)
        this.#parts.log.at('warn', "cannot write or remove a task's resolv.conf", { error });
      this.#lastError = error.message;
      return undefined;
    }
  }
}
