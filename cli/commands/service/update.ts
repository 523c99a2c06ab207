import type { Service } from '../../../proto/http/docker-objects.ts';
import type { ServiceSpec } from '../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { type CommandContext, usageError } from '../context.ts';
import { apiPath, editsMax, getService, isOutOfSequence, printWarnings } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { readEnvFiles } from './spec/env-file.ts';
import { applyReferences, type ReferenceFlags, resolveReferences } from './spec/references.ts';
import { type EditFlags, editServiceSpec } from './spec/service-edit.ts';
import { type WaitFlags, waitForService } from './wait.ts';

export interface ServiceRollbackFlags extends WaitFlags {
  /** The ids of the questions to which the answer is yes. */
  readonly accept?: readonly string[];
}

export interface ServiceUpdateFlags extends EditFlags, ReferenceFlags, ServiceRollbackFlags {
  /** Roll back to the previous spec instead of editing the service. */
  readonly rollback?: boolean;
}

export interface ServiceUpdateArgs {
  readonly service: string;
  readonly flags: ServiceUpdateFlags;
}

/**
 * `service update`: changes a service and, unless detached, waits until it has converged to the new
 * spec. Prints the service's name, or the outcome with `--json`, to standard output.
 */
export async function runServiceUpdate(
  context: CommandContext,
  { service, flags }: ServiceUpdateArgs,
  signal: AbortSignal,
): Promise<void> {
  if (flags.rollback === true) {
    refuseEdits(flags);
    await runServiceRollback(context, { service, flags }, signal);
    return;
  }
  const fileEnv = await readEnvFiles(context, flags.envFile, signal);
  const references = await resolveReferences(context, flags, signal);
  const line = { flags, fileEnv, variable: context.variable };
  const edit = (current: Sparse<Service>): Sparse<ServiceSpec> =>
    applyReferences(editServiceSpec(current?.Spec, line), references);
  const id = await changeService(
    context,
    { service, query: {}, edit, accept: flags.accept },
    signal,
  );
  if (flags.json !== true) context.out(`${service}\n`);
  await waitForService(context, id, { flags }, signal);
}

/**
 * `service rollback`: restores the previous spec and, unless detached, waits until the service has
 * converged.
 */
export async function runServiceRollback(
  context: CommandContext,
  { service, flags }: { readonly service: string; readonly flags: ServiceRollbackFlags },
  signal: AbortSignal,
): Promise<void> {
  const change = {
    service,
    accept: flags.accept,
    query: { rollback: 'previous' },
    edit: (current: Sparse<Service>): Sparse<ServiceSpec> => current?.Spec,
  };
  const id = await changeService(context, change, signal);
  if (flags.json !== true) context.out(`${service}\n`);
  await waitForService(context, id, { flags, isRollbackWanted: true }, signal);
}

/** `service promote`: ends the canary and, unless detached, waits until the service has converged. */
export async function runServicePromote(
  context: CommandContext,
  { service, flags }: { readonly service: string; readonly flags: WaitFlags },
  signal: AbortSignal,
): Promise<void> {
  const input = { id: service };
  const { ID } = await callRoute(context, 'POST /shoal/services/:id/promote', input, signal);
  if (flags.json !== true) context.out(`${service}\n`);
  await waitForService(context, ID, { flags }, signal);
}

/**
 * Rejects flags that edit the spec, because a rollback would silently ignore them. Only the flags
 * that control waiting are allowed.
 */
function refuseEdits(flags: ServiceUpdateFlags): void {
  const { rollback: _, accept: _a, detach: _d, quiet: _q, json: _j, ...edits } = flags;
  const isEdited = Object.entries(edits).some(([key, value]) => !(key === 'healthcheck' && value));
  if (isEdited) throw usageError('other options may not be combined with --rollback');
}

interface ServiceChange {
  readonly service: string;
  readonly query: Readonly<Record<string, string>>;
  readonly accept: readonly string[] | undefined;
  readonly edit: (current: Sparse<Service>) => Sparse<ServiceSpec>;
}

/**
 * Reads the service, applies `edit` and sends the update. After a version conflict it retries with
 * the new spec. A rollback is not retried, because it would restore a different spec.
 * @returns the service's id.
 */
async function changeService(
  context: CommandContext,
  { service, query, accept, edit }: ServiceChange,
  signal: AbortSignal,
): Promise<string> {
  for (let tries = 1; ; tries += 1) {
    const current = await getService(context, service, signal);
    const id = current?.ID ?? '';
    const request = {
      method: 'POST' as const,
      path: `${apiPath('services', id)}/update`,
      query: {
        version: String(current?.Version?.Index ?? 0),
        ...query,
        ...(accept && { accept: accept.join() }),
      },
      body: edit(current),
    };
    try {
      printWarnings(context, await context.api.call(request, signal));
      return id;
    } catch (error) {
      const isRepeatable = isOutOfSequence(error) && Object.keys(query).length === 0;
      if (!isRepeatable || tries >= editsMax) throw error;
    }
  }
}
