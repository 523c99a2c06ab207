import { scheduledJobWarning } from '../../../common/pure/labels/label-warnings.ts';
import type { CommandContext } from '../context.ts';
import { idOf, printWarnings } from '../resources.ts';
import { readEnvFiles } from './spec/env-file.ts';
import { applyReferences, type ReferenceFlags, resolveReferences } from './spec/references.ts';
import { buildServiceSpec, type ServiceFlags } from './spec/service-spec.ts';
import { type WaitFlags, waitForService } from './wait.ts';

export interface ServiceCreateFlags extends ServiceFlags, ReferenceFlags, WaitFlags {}

export interface ServiceCreateArgs {
  readonly image: string;
  readonly args: readonly string[];
  readonly flags: ServiceCreateFlags;
}

/**
 * `service create`: creates a service, prints its id and, unless detached, waits until it has
 * converged. Standard output gets only the id, or the outcome with `--json`; progress goes to
 * standard error.
 */
export async function runServiceCreate(
  context: CommandContext,
  { image, args, flags }: ServiceCreateArgs,
  signal: AbortSignal,
): Promise<void> {
  const fileEnv = await readEnvFiles(context, flags.envFile, signal);
  const spec = buildServiceSpec({ flags, image, args, fileEnv, variable: context.variable });
  const body = applyReferences(spec, await resolveReferences(context, flags, signal));
  const answer = await context.api.call({ method: 'POST', path: '/services/create', body }, signal);
  printWarnings(context, answer, scheduledJobWarning);
  if (flags.json !== true) context.out(`${idOf(answer)}\n`);
  await waitForService(context, idOf(answer), { flags }, signal);
}
