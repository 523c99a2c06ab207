import type { PeerSockets } from '../../../worker/probes/port.ts';
import type { FakeKernel } from '../../lib/fakes/kernel/fake-kernel.ts';
import type { Machine } from '../machines/machine.ts';
import type { SimClock } from '../runner/sim-clock.ts';
import type { Ways } from './ways.ts';
import { decodePeerReport } from '../../../proto/gen/node.ts';
import { encodeEcho } from '../../../worker/dataplane/liveness/path-echo.ts';

interface ProbedNetwork {
  readonly clock: SimClock;
  readonly ways: Ways;
  readonly nodes: readonly Machine[];
}

/**
 * Carries the real prober's probes over the simulated links. The peer's kernel answers, so a machine
 * with its tunnel address responds whether or not its daemon runs. Reports of dead containers are
 * datagrams, and this network loses them all. Only the echoes that prove a path return.
 */
export function probeSockets({ clock, ways, nodes }: ProbedNetwork, node: Machine): PeerSockets {
  const roundTrip = (to: string, back: () => void): (() => void) => {
    const peer = nodes.find(({ isOn, kernel }) => isOn && hasAddress(kernel, to));
    if (peer === undefined || !ways.isOpen(node, peer) || !ways.isOpen(peer, node))
      return () => undefined;
    return clock.schedule(node.link.delayMs() + peer.link.delayMs(), back);
  };
  return {
    probe: ({ to }, done) =>
      roundTrip(to, () => {
        done('answered');
      }),
    open: (receive) => {
      let isOpen = true;
      const send = (to: string, bytes: Uint8Array): void => {
        const { echo } = decodePeerReport(bytes);
        if (echo === undefined) return;
        roundTrip(to, () => {
          if (isOpen && node.isOn) receive(to, encodeEcho({ ...echo, isReply: true }));
        });
      };
      return Promise.resolve({ send, [Symbol.dispose]: () => void (isOpen = false) });
    },
  };
}

function hasAddress({ devices }: FakeKernel, address: string): boolean {
  return devices.all().some(({ addresses }) => addresses.includes(address));
}
