import type { ContainerCreateBody, EngineApi } from '../../../common/ports/engine-api.ts';
import type { Log } from '../../../common/ports/log.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { logProbePrefix } from '../../../common/pure/docker/task-labels.ts';
import { unlessCode } from '../../../common/run/failures.ts';
import { SingleFlight } from '../../../common/run/single-flight.ts';

const rotated = { Type: 'json-file', Config: { 'max-size': '10m', 'max-file': '3' } };

interface LogRotationParts {
  readonly engine: EngineApi;
  readonly log: Log;
  readonly nodeId: string;
}

/**
 * Limits the size of a container's log, unless the engine has its own log driver or options. `/info` does not show the options, so
 * they are read from a container that is created for this purpose and never started.
 */
export class LogRotation {
  readonly #parts: LogRotationParts;
  readonly #name: string;
  readonly #probing = new SingleFlight<boolean>();
  #hasOwnSetting: boolean | undefined;
  #mayHaveContainer = false;

  constructor(parts: LogRotationParts) {
    this.#parts = parts;
    this.#name = `${logProbePrefix}${parts.nodeId}`;
  }

  /** Call when the engine may have restarted with another configuration. */
  forget(): void {
    this.#hasOwnSetting = undefined;
  }

  /** @throws ShoalError `notFound` if the engine lacks the body's image; `engineUnavailable` */
  async apply(body: ContainerCreateBody, signal: AbortSignal): Promise<ContainerCreateBody> {
    const own = body.HostConfig?.LogConfig;
    if (own !== undefined && (own.Type !== '' || Object.keys(own.Config).length > 0)) return body;
    try {
      const probe = (shared: AbortSignal): Promise<boolean> => this.#probe(body.Image, shared);
      this.#hasOwnSetting ??= await this.#probing.run('', probe, signal);
    } catch (error) {
      if (!isShoalError(error, 'engineRefused') && !isShoalError(error, 'conflict')) throw error;
      const message = "cannot read the engine's log settings; the task's log is not rotated";
      this.#parts.log.at('warn', message, { error });
      return body;
    }
    if (this.#hasOwnSetting) return body;
    return { ...body, HostConfig: { ...body.HostConfig, LogConfig: rotated } };
  }

  /** Removes the container of an interrupted probe, whose task may never ask again. */
  async tidy(signal: AbortSignal): Promise<void> {
    if (this.#mayHaveContainer && !this.#probing.has(''))
      await unlessCode('engineRefused', this.#remove(signal));
  }

  async #probe(image: string, signal: AbortSignal): Promise<boolean> {
    const { engine } = this.#parts;
    const name = this.#name;
    // An earlier daemon may have left its container, with the settings of that time.
    await this.#remove(signal);
    this.#mayHaveContainer = true;
    const body = { Image: image, Cmd: ['true'], HostConfig: { NetworkMode: 'none' } };
    await engine.createContainer(name, body, signal);
    const { LogConfig: found } = await engine.inspectContainer(name, signal);
    await this.#remove(signal);
    return found?.Type !== rotated.Type || Object.keys(found.Config).length > 0;
  }

  async #remove(signal: AbortSignal): Promise<void> {
    const options = { force: false, volumes: true };
    await unlessCode('notFound', this.#parts.engine.removeContainer(this.#name, options, signal));
    this.#mayHaveContainer = false;
  }
}
