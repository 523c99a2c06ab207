import type { StringMap } from '../../../../common/ports/engine-api.ts';

/**
 * The behaviour of a fake container's process. By default it starts at once, runs forever, and
 * exits at once with code 0 when stopped.
 */
export interface FakeProgram {
  /** If set, starting the container fails with this error, and the container stays `created`. */
  readonly startError?: { readonly statusCode: number; readonly message: string };
  /** The log lines that the process writes when it starts. */
  readonly lines?: readonly string[];
  /** Milliseconds after which the process exits by itself. */
  readonly exitAfterMs?: number;
  readonly exitCode?: number;
  /**
   * Milliseconds from the stop signal until the process exits. With `Infinity` it ignores the
   * signal and must be killed.
   */
  readonly stopMs?: number;
  readonly stopExitCode?: number;
  /**
   * The result of the container's health check, and its delay after the start. If unset, a
   * container with a health check stays `starting`.
   */
  readonly health?: { readonly afterMs: number; readonly status: 'healthy' | 'unhealthy' };
  /** The output of a health check that fails until the container is healthy. */
  readonly checkOutput?: string;
}

/**
 * The container settings from which a fake image chooses the behaviour of the container's process.
 */
export interface FakeProgramInput {
  readonly name: string;
  /** The container's entrypoint override; empty if it uses the image's entrypoint. */
  readonly entrypoint: readonly string[];
  readonly env: readonly string[];
  readonly labels: StringMap;
  /** How often this container has been started, including the current start. */
  readonly starts: number;
}

export interface FakeImage {
  /**
   * The image's `name@digest` in each repository that it came from; none for an image that exists
   * only locally.
   */
  readonly repoDigests?: readonly string[];
  /**
   * The image reference, such as `web:1`. As in Docker, `web`, `web:latest` and
   * `docker.io/library/web` are equal.
   */
  readonly reference: string;
  /**
   * If true (the default), the engine has the image from the start. Otherwise the image must be
   * pulled.
   */
  readonly isLocal?: boolean;
  /** The digest that the image's registry has for its tag. Without it, `/distribution` does not know the image. */
  readonly registryDigest?: string;
  /** The version of the database that its variables name, such as `Redis 8.6`. */
  readonly database?: string | undefined;
  /** Its variable `PGDATA`. */
  readonly pgdata?: string | undefined;
  /** The image's CPU architecture, as a GOARCH name; default `amd64`. */
  readonly architecture?: string;
  readonly pullMs?: number;
  /** If set, every pull of the image fails with this error. */
  readonly pullError?: { readonly statusCode: number; readonly message: string };
  /** True if the image defines its own health check. */
  readonly hasHealthcheck?: boolean;
  /** The paths that the image declares as volumes. */
  readonly volumes?: readonly string[];
  readonly program?: FakeProgram | ((input: FakeProgramInput) => FakeProgram);
}

/** Normalizes an image reference as Docker does: the short name, always with a tag or a digest. */
export function familiarReference(reference: string): string {
  const short = reference.replace(/^(?:index\.)?docker\.io\//, '').replace(/^library\//, '');
  const at = short.indexOf('@');
  if (at >= 0) return short;
  return short.lastIndexOf(':') > short.lastIndexOf('/') ? short : `${short}:latest`;
}
