import type { Clock } from '../../../common/ports/clock.ts';
import type { EngineApi } from '../../../common/ports/engine-api.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { ContainerView } from '../contract.ts';

export interface EngineShutdownParts {
  readonly engine: EngineApi;
  readonly clock: Clock;
  /**
   * Wall-clock time at which this daemon last saw the engine recover from being unavailable; 0 if
   * it never has.
   */
  readonly backAtMs: number;
}

/**
 * True when a container that finished at `finishedAtMs` was stopped by a shutdown of the engine.
 *
 * The engine keeps no record of that. But it closes its socket before it stops containers, so either it refuses connections now, or it has
 * started after the container finished. An engine with `live-restore` stops no container.
 *
 * @throws ShoalError `engineUnavailable` when the engine takes the connection and does not answer.
 */
export async function endedWithEngine(
  parts: EngineShutdownParts,
  { finishedAtMs, exitCode }: Pick<ContainerView, 'finishedAtMs' | 'exitCode'>,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await parts.engine.ping(signal);
  } catch (error) {
    if (isShoalError(error) && error.fields['isAbsent'] === true) return true;
    throw error;
  }
  const startedAtMs = await engineStartedAtMs(parts, signal);
  // A start in the future means that the clock was set back: the times cannot be compared.
  if (finishedAtMs >= startedAtMs || startedAtMs > parts.clock.wallMs()) return false;
  // A reboot ends containers despite `live-restore`, and the engine then gives them an exit code.
  return exitCode !== 0 || (await parts.engine.info(signal)).LiveRestoreEnabled !== true;
}

/** The engine recreates its default network at each start, which dates the start even across a reboot. `--bridge=none` has no such network. */
async function engineStartedAtMs(
  { engine, backAtMs }: EngineShutdownParts,
  signal: AbortSignal,
): Promise<number> {
  const networks = await engine.listNetworks({ name: ['bridge'] }, signal);
  const bridge = networks.find(({ Name: name }) => name === 'bridge');
  return parseRfc3339(bridge?.Created ?? '') ?? backAtMs;
}
