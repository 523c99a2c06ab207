// The images of a walk's projects.
import { createHash } from 'node:crypto';

import type { EngineImages } from '../../../common/ports/engine-images.ts';
import type { FakeImage, FakeProgram, FakeProgramInput } from '../../lib/fakes/engine/program.ts';
import { databases } from '../../walk/project.ts';

const others = ['site:1', 'site:2', 'migrate:1', 'worker:1', 'sidecar:1', 'cron:1'];

export const composeImages: readonly FakeImage[] = [...others, ...Object.keys(databases)].map(
  (reference) => ({
    reference,
    repoDigests: [`${reference.split(':')[0]}@${digestOf(reference)}`],
    isLocal: false,
    pullMs: reference === 'site:2' ? 12_000 : 1500,
    volumes: [databases[reference]?.volume ?? []].flat(),
    pgdata: reference.startsWith('postgres') ? databases[reference].directory : undefined,
    program,
  }),
);

/** A node fetches images before a release only if it has this port. A walk that builds gets the one of `Shipping`. */
export const noPushedImages = {
  list: async () => [],
  find: async () => undefined,
  usesContainerdStore: async () => false,
} as unknown as EngineImages;

export function variableOf(env: readonly string[] | undefined, name: string): string {
  return env?.find((entry) => entry.startsWith(`${name}=`))?.slice(name.length + 1) ?? '';
}

/** `programs.ts` has the rest of what they do. */
function program({ env }: FakeProgramInput): FakeProgram {
  return { stopMs: 1000 * Number(variableOf(env, 'STOP_SECONDS')) };
}

export function digestOf(content: string): string {
  return `sha256:${createHash('sha256').update(content).digest('hex')}`;
}
