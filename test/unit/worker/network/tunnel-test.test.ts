import { expect, onTestFinished, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { MeshStage } from '../../../../proto/gen/objects.ts';
import { planKernelState } from '../../../../worker/dataplane/kernel/node-plan.ts';
import { TunnelTest } from '../../../../worker/network/encryption/tunnel-test.ts';
import { makeWorld } from '../../../lib/worker/executor-world.ts';
import { topologyOf } from '../../../lib/worker/network-fixture.ts';

/** Two nodes, on a network that the test changes through `wire`. */
function twoNodes(given) {
  const { clock } = makeWorld();
  const wire = { tunnelBytes: 1390, isClearOpen: true, isPortTaken: false, ...given };
  const topology = { ...topologyOf([], 2), meshStage: MeshStage.meshTesting, meshRound: 1 };
  const sockets = new Map();
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  const [first] = topology.peers.map(({ nodeId, tunnelAddress }) => {
    const from = { address: tunnelAddress, port: 4754 };
    const send = async ({ address, port }, bytes) => {
      await clock.sleep(1, new AbortController().signal);
      if (port === 4754 && bytes.length + 28 <= wire.tunnelBytes)
        sockets.get(address)?.(from, bytes);
      if (port !== 4754 && wire.isClearOpen)
        sockets.get(bytes.slice(38, 42).join('.'))?.(from, bytes.slice(50));
    };
    const bindUdp = async ({ address }, receive) => {
      if (wire.isPortTaken) throw new ShoalError('unavailable', 'cannot listen on port 4754/udp');
      sockets.set(address, receive);
      return { send, [Symbol.dispose]: () => sockets.delete(address) };
    };
    const plan = () => planKernelState({ nodeId, topology, bridged: [], links: [] });
    const tester = new TunnelTest({ bindUdp, clock, plan, changed: () => undefined });
    void Promise.allSettled([tester.run(ending.signal)]);
    return tester;
  });
  return { clock, wire, topology, sockets, first };
}

test.each([
  [{}, { provenPeers: ['node2'], narrowPeers: [], clearPeers: ['node2'] }],
  [{ tunnelBytes: 1389 }, { provenPeers: [], narrowPeers: ['node2'] }],
  [{ tunnelBytes: 0 }, { provenPeers: [], narrowPeers: [], clearPeers: ['node2'] }],
  [{ isClearOpen: false }, { provenPeers: ['node2'], clearPeers: [] }],
  [{ isPortTaken: true }, { error: 'the test of the tunnels cannot listen on port 4754/udp' }],
])('the test tells what the paths carry: %j', async (wire, results) => {
  const { clock, first } = twoNodes(wire);
  await clock.advance(2000);
  expect(first.results).toMatchObject(results);
});

test('a new round starts without proofs, and the last stage closes the sockets', async () => {
  const { clock, wire, topology, sockets, first } = twoNodes();
  await clock.advance(13_000);
  expect(first.results).toMatchObject({ tested: true, provenPeers: ['node2'] });
  wire.tunnelBytes = 0;
  topology.meshRound = 2;
  expect(first.results.provenPeers).toBeUndefined();
  await clock.advance(2000);
  expect(first.results).toMatchObject({ tested: false, provenPeers: [] });
  topology.meshStage = MeshStage.meshEncrypted;
  await clock.advance(1000);
  expect(sockets.size).toBe(0);
});
