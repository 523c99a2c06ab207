import type { PeerSockets } from '../../../worker/probes/port.ts';
import type { FakeKernel } from '../../lib/fakes/kernel/fake-kernel.ts';
import type { Machine } from '../machines/machine.ts';
import type { SimClock } from '../runner/sim-clock.ts';
import type { Ways } from './ways.ts';

interface ProbedNetwork {
  readonly clock: SimClock;
  readonly ways: Ways;
  readonly nodes: readonly Machine[];
}

/**
 * Carries the real prober's probes over the simulated links. The peer's kernel answers, so a machine
 * with its tunnel address responds whether or not its daemon runs. Reports of dead containers are
 * datagrams, and this network loses them all.
 */
export function probeSockets({ clock, ways, nodes }: ProbedNetwork, node: Machine): PeerSockets {
  return {
    probe: ({ to }, done) => {
      const peer = nodes.find(({ isOn, kernel }) => isOn && hasAddress(kernel, to));
      if (peer === undefined || !ways.isOpen(node, peer) || !ways.isOpen(peer, node))
        return () => undefined;
      return clock.schedule(node.link.delayMs() + peer.link.delayMs(), () => {
        done('answered');
      });
    },
    open: () => Promise.resolve({ send: () => undefined, [Symbol.dispose]: () => undefined }),
  };
}

function hasAddress({ devices }: FakeKernel, address: string): boolean {
  return devices.all().some(({ addresses }) => addresses.includes(address));
}
