import { type ChildProcess, execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** Path of the real `shoal` launcher. */
export const launcher: string = fileURLToPath(new URL('../../../../cli/shoal', import.meta.url));

export interface Outcome {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** Runs the real command against the daemon at `host`, with `input` on its standard input. */
export function runShoal(...given: Parameters<typeof startShoal>): Promise<Outcome> {
  return startShoal(...given).outcome;
}

export function startShoal(
  host: string,
  args: readonly string[],
  input: Uint8Array | string = '',
  variables: Readonly<Record<string, string>> = {},
): { readonly child: ChildProcess; readonly outcome: Promise<Outcome> } {
  // The command must never find this machine's engine.
  const DOCKER_HOST = `unix://${import.meta.dirname}/no-engine.sock`;
  const env = {
    PATH: '/usr/bin:/bin',
    SHOAL_HOST: host,
    DOCKER_HOST,
    GREETING: 'hello',
    ...variables,
  };
  const { promise: outcome, resolve } = Promise.withResolvers<Outcome>();
  const child = execFile(launcher, [...args], { env }, (_, out, err) => {
    resolve({ code: child.exitCode ?? -1, out, err });
  });
  // The command may exit without reading its input.
  child.stdin?.on('error', () => undefined).end(input);
  return { child, outcome };
}
