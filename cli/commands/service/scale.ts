import { ScaleLabel } from '../../../common/pure/labels/labels.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { ServiceSpec } from '../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { hasStopMark } from '../../../proto/http/stop-start.ts';
import { readService } from '../../render/views.ts';
import { CliError, type CommandContext, DaemonError, usageError } from '../context.ts';
import { apiPath, getService, printWarnings } from '../resources.ts';
import { editMode } from './spec/mode.ts';
import { parseCount } from './spec/quantities.ts';
import { type WaitFlags, waitForService } from './wait.ts';
import { AbandonedWait } from '../waiter.ts';

interface Target {
  readonly service: string;
  readonly replicas: number;
}

export interface ServiceScaleArgs {
  /** The `SERVICE=REPLICAS` arguments. */
  readonly targets: readonly string[];
  readonly flags: WaitFlags;
}

/** `service scale`: sets how many tasks services have and, unless detached, waits until they have converged. */
export async function runServiceScale(
  context: CommandContext,
  { targets, flags }: ServiceScaleArgs,
  signal: AbortSignal,
): Promise<void> {
  const parsed = targets.map(parseTarget);
  const refusals: string[] = [];
  const scaled: string[] = [];
  for (const target of parsed) {
    try {
      scaled.push(await scaleService(context, target, signal));
      if (flags.json !== true) {
        context.out(`${target.service} scaled to ${String(target.replicas)}\n`);
      }
    } catch (error) {
      if (!(error instanceof DaemonError) && !(error instanceof ScaleError)) throw error;
      refusals.push(`${target.service}: ${error.message}`);
    }
  }
  const failures = await waitForAll(context, scaled, flags, signal);
  const exitCode = failures.at(-1)?.exitCode;
  const messages = [...refusals, ...failures.map((failure) => failure.message)];
  if (messages.length > 0) throw new CliError(messages.join('\n'), exitCode);
}

/**
 * Waits for each service in turn, even after one fails to converge, so that every outcome is
 * reported. A daemon that stays unavailable ends all waits.
 */
async function waitForAll(
  context: CommandContext,
  serviceIds: readonly string[],
  flags: WaitFlags,
  signal: AbortSignal,
): Promise<readonly CliError[]> {
  const failures: CliError[] = [];
  for (const serviceId of serviceIds) {
    try {
      await waitForService(context, serviceId, { flags }, signal);
    } catch (error) {
      if (!(error instanceof CliError) || signal.aborted) throw error;
      failures.push(error);
      if (error instanceof AbandonedWait) break;
    }
  }
  return failures;
}

class ScaleError extends CliError {}

function parseTarget(word: string): Target {
  const equals = word.lastIndexOf('=');
  if (equals < 1) throw usageError(`"${word}" is not SERVICE=REPLICAS`);
  const service = word.slice(0, equals);
  return {
    service,
    replicas: parseCount(`replicas of ${service}`, word.slice(equals + 1), limits.serviceReplicas),
  };
}

async function scaleService(
  context: CommandContext,
  { service, replicas }: Target,
  signal: AbortSignal,
): Promise<string> {
  const current = await getService(context, service, signal);
  const { id, mode } = readService(current);
  if (mode !== 'replicated' && mode !== 'replicated job') {
    throw new ScaleError(
      `scale can only be used with replicated services and jobs, and this one is ${mode}`,
    );
  }
  if (hasStopMark(current?.Spec))
    throw new ScaleError('the service is stopped: run "shoal compose start" first');
  if (current?.Autoscaling) {
    throw new ScaleError(
      `the service is autoscaled: change its labels ${ScaleLabel.min} and ${ScaleLabel.max}, or remove all shoal.scale.* labels`,
    );
  }
  const path = `${apiPath('services', id)}/update`;
  const query = { version: String(current?.Version?.Index ?? 0) };
  const body = withReplicas(current?.Spec, replicas);
  printWarnings(context, await context.api.call({ method: 'POST', path, query, body }, signal));
  return id;
}

/** Returns the spec with a new replica count, preserving fields that this CLI does not know. */
function withReplicas(spec: Sparse<ServiceSpec>, replicas: number): object {
  return { ...spec, Mode: editMode(spec?.Mode, { replicas: String(replicas) }) };
}
