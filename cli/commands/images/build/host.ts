import type { ExportedImage, LayerSink } from '../../../../common/ports/engine-images.ts';
import type { LayerFiles } from '../../../../common/ports/layer-files.ts';
import type { DaemonApi } from '../../context.ts';

/** One run of the `docker` program. */
export interface DockerRun {
  readonly args: readonly string[];
  /** Added to the environment. */
  readonly env: Readonly<Record<string, string>>;
  readonly input: string;
  /** The engine to use instead of the client's own. */
  readonly through: DaemonApi | undefined;
  /** Receives standard output and standard error. */
  readonly output: (text: string) => void;
}

/** The client's Docker installation. */
export interface DockerHost {
  /** Connects to the engine that `docker` would use. Undefined if that does not respond. */
  openEngine(signal: AbortSignal): Promise<(DaemonApi & Disposable) | undefined>;
  /** A temporary place for layers. Undefined if there is none. */
  openLayerFiles(): Promise<(LayerFiles & AsyncDisposable) | undefined>;
  readonly digest: LayerFiles['digest'];
  /** Exports only the wanted layers. Undefined if the engine cannot reach this process. */
  readonly exportByPush?: (
    engine: DaemonApi,
    image: ExportedImage,
    sink: LayerSink | undefined,
    signal: AbortSignal,
  ) => Promise<{ readonly config: Uint8Array } | undefined>;
  /** Runs `docker`, and resolves to true if it succeeds. Undefined if the program is not installed. */
  readonly run: ((run: DockerRun, signal: AbortSignal) => Promise<boolean>) | undefined;
  /** The logins of `docker login` that need no credential helper, as a value of `X-Registry-Config`. */
  logins(): string;
  /** The login of `docker login` for a registry, as a value of `X-Registry-Auth`. @throws CliError if a credential helper fails */
  readonly login: (registry: string, signal: AbortSignal) => Promise<string | undefined>;
  /** The names of the variables, such as `HTTP_PROXY`, that Docker's tools take from `proxies` in `config.json`. */
  readonly proxyVariables?: () => readonly string[];
  /** Keeps a hint for the next command in this folder. It may be lost, and then reads as empty. */
  readonly hint?: (key: string) => { readonly last: string; save(text: string): void };
  /** The SHA-256 of a file, in hex. @throws ShoalError */
  readonly hashFile: (path: string) => Promise<string>;
  /** Reads a file of a build context. @throws ShoalError */
  readChunks(path: string): AsyncIterable<Uint8Array>;
}
