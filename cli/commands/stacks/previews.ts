import { parseDuration } from '../../../common/pure/time/duration.ts';
import {
  isNamedAfter,
  lifetimeText,
  previewSecondsMax,
} from '../../../common/pure/stacks/previews.ts';
import type { Stack } from '../../../proto/http/stacks.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import { pathVolumeName } from '../../compose/translate/names.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, usageError } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { getStack } from '../compose/find-stack.ts';

/** Parses `--expires`. */
export function expiresSeconds(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const seconds = (parseDuration(text) ?? 0) / 1e9;
  if (seconds >= 1 && seconds <= previewSecondsMax) return Math.ceil(seconds);
  throw usageError(
    `--expires "${printable(text)}" is not a duration from 1s to ${lifetimeText(previewSecondsMax)}; give one such as 12h or 3d`,
  );
}

/**
 * Renames the volumes with a fixed `name:` in a preview or a copy, which would else mount those of production.
 * A stack keeps such a volume for good, also after `stack keep`.
 */
export function withOwnVolumes<Project extends ComposeProject>(
  project: Project,
  { Volumes = [], Services = [], Preview }: Partial<Stack> = {},
  flags: { readonly expires?: string; readonly dataFrom?: string } = {},
): Project {
  const { model } = project;
  const isApart = (Preview ?? flags.expires ?? flags.dataFrom) !== undefined;
  const volumes = Object.entries(model.volumes ?? {}).map(([key, volume]) => {
    const own = pathVolumeName(model.name, volume.name);
    // A preview of 0.7.0 may run on the fixed name, and its unchanged deploy must restart nothing.
    const isInUse = Services.length > 0 && Volumes.includes(volume.name);
    const isFixed = volume.external !== true && !isNamedAfter(model.name, volume.name);
    const isRenamed = isFixed && (Volumes.includes(own) || (isApart && !isInUse));
    return [key, isRenamed ? { ...volume, name: own } : volume] as const;
  });
  return { ...project, model: { ...model, volumes: Object.fromEntries(volumes) } };
}

/** A deploy skips the data and images that the stack had at its start. @throws CliError if they have expired since */
export async function checkNotExpired(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const stack = await getStack(context, name, signal);
  if (stack?.Preview !== undefined || stack?.Release !== undefined) return;
  throw new CliError(
    `the preview ${printable(name)} has expired during this deploy: deploy it again with --expires`,
  );
}

/** `stack keep` */
export async function runStackKeep(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  await callRoute(context, 'POST /shoal/stacks/:name/keep', { name }, signal);
  context.out(`stack ${printable(name)} does not expire\n`);
}
