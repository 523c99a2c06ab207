import type { Clock } from '../../../common/ports/clock.ts';
import type { VolumeHost } from '../../../common/ports/volume-host.ts';
import type { Random } from '../../../common/pure/random.ts';
import type { WorkerParts } from '../../../worker/worker.ts';
import type { Incarnation } from '../incarnation.ts';
import type { Machine } from '../machine.ts';
import type { SimOptions } from '../options.ts';
import { override } from '../override.ts';
import { SimCopier } from './copier.ts';

/** What a worker needs for volumes. Other runs leave it out, because serving calls costs steps. */
export function volumeParts(
  { node, options, random }: { node: Machine; options: SimOptions; random: Random },
  { life, clock }: { readonly life: Incarnation; readonly clock: Clock },
): Partial<WorkerParts> {
  if (options.volumeClients === 0) return {};
  const latency = random.fork('volumes');
  const { signal } = new AbortController();
  const delay = (): Promise<void> =>
    clock.sleep(latency.unit() * (options.diskMs + node.diskSlowMs), signal);
  const watch: VolumeHost['watch'] = (changed, inner) =>
    node.volumes.watch(() => void life.pass().then(changed), inner);
  return {
    callHandlers: [],
    volumeHost: held(override<VolumeHost>(node.volumes, { watch }), life, delay),
    volumeCopier: new SimCopier(node.volumes, clock, random.fork('copier')),
  };
}

/** Wraps a port whose methods are all asynchronous for one process. Each call takes effect after `delay`. */
function held<Port extends object>(
  port: Port,
  life: Incarnation,
  delay: () => Promise<void>,
): Port {
  return new Proxy(port, {
    get:
      (target, name) =>
      async (...args: unknown[]): Promise<unknown> => {
        await delay();
        const method = Reflect.get(target, name) as (...all: unknown[]) => Promise<unknown>;
        return await life.hold(method.apply(target, args));
      },
  });
}
