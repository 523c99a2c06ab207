import type { Clock } from '../../../common/ports/clock.ts';
import { tunnelTestPort } from '../../../common/pure/net/data-plane.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import type { Peer } from '../../../proto/gen/dispatcher.ts';
import type { MeshReport } from '../../../proto/gen/objects.ts';
import { isSwitching, type NodePlan, type Tunnel } from '../../dataplane/kernel/node-plan.ts';
import { vxlanDatagram } from '../../dataplane/kernel/vxlan-datagram.ts';
import { wireGuardOverheadBytes } from '../../dataplane/kernel/wireguard-plan.ts';
import type { BindUdp, UdpAddress } from '../datagrams.ts';

const tickMs = 500;
/** The length of a test. It covers two repeats of a WireGuard handshake, which are 5 seconds apart. */
const testTicks = 24;
/** An answered echo is still repeated at this interval, which keeps a stateful firewall open for the peer's echoes. */
const repeatTicks = 10;
const udpIpHeaderBytes = 28;

/** An echo holds the index of its kind, 1 if it is a response, the round, and padding. A response is as large as its request. */
const kinds = ['small', 'full', 'clear'] as const;
const layout = { kind: 0, isResponse: 1, round: 2, bytes: 6 };
type Kind = (typeof kinds)[number];
type Send = (peer: Peer, kind: Kind, bytes: Uint8Array) => void;

interface Round {
  readonly number: number;
  /** The kinds of echo that each peer has answered, by node id. */
  readonly answered: Map<string, Set<Kind>>;
  ticks: number;
}

export interface TunnelTestParts {
  /** Without it, the node proves no tunnel. */
  readonly bindUdp?: BindUdp | undefined;
  readonly clock: Clock;
  /** The plan that the kernel has. */
  readonly plan: () => NodePlan | undefined;
  /** Called when `results` may have changed. */
  readonly changed: () => void;
}

/**
 * Tests both paths to every peer while encryption is being switched on or off, whichever of them the traffic takes. A routing rule leads the
 * echoes into WireGuard. Those for the clear path are wrapped in VXLAN here, and carry nothing but the round.
 */
export class TunnelTest {
  readonly #parts: TunnelTestParts;
  readonly #planned = new Wakeup();
  #round: Round | undefined;
  #error = '';

  constructor(parts: TunnelTestParts) {
    this.#parts = parts;
  }

  /** What the test has found in the current round. */
  get results(): Partial<MeshReport> {
    const plan = this.#parts.plan();
    const round = this.#round;
    if (plan === undefined || !isSwitching(plan)) return {};
    if (plan.tunnel === undefined) return { tested: true };
    if (round?.number !== plan.meshRound) return { error: this.#error };
    const peers = (matches: (answered: ReadonlySet<Kind>) => boolean): string[] =>
      [...plan.peers.keys()].filter((id) => matches(round.answered.get(id) ?? new Set()));
    return {
      provenPeers: peers((answered) => answered.has('full')),
      narrowPeers: peers((answered) => answered.has('small') && !answered.has('full')),
      clearPeers: peers((answered) => answered.has('clear')),
      tested: round.ticks >= testTicks,
    };
  }

  planChanged(): void {
    this.#planned.notify();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { bindUdp, clock, changed } = this.#parts;
    if (bindUdp === undefined) return;
    while (!signal.aborted) {
      const plan = this.#parts.plan();
      if (plan?.tunnel === undefined || !isSwitching(plan)) {
        this.#error = '';
        await this.#planned.wait(signal);
        continue;
      }
      try {
        await this.#test(bindUdp, plan.tunnel, signal);
      } catch (error) {
        if (!isShoalError(error)) throw error;
        signal.throwIfAborted();
        this.#error = `the test of the tunnels ${error.message}`;
        changed();
        await clock.sleep(tickMs, signal);
      }
    }
  }

  /** Sends and answers echoes until the switch ends or the node's addresses change. */
  async #test(bindUdp: BindUdp, tunnel: Tunnel, signal: AbortSignal): Promise<void> {
    const port = tunnelTestPort;
    const source = tunnel.isBound ? tunnel.dataPathAddress : '0.0.0.0';
    using outer = await bindUdp({ address: source, port: 0 }, () => undefined);
    using inner = await bindUdp({ address: tunnel.address, port }, (from, bytes) => {
      this.#receive(from, bytes, send);
    });
    const send: Send = ({ tunnelAddress: to, dataPathAddress }, kind, bytes) => {
      if (kind === 'clear') {
        const wrapped = vxlanDatagram({ from: tunnel.address, to, port }, bytes);
        outer.send({ address: dataPathAddress, port: tunnel.port }, wrapped);
      } else inner.send({ address: to, port }, bytes);
    };
    this.#error = '';
    for (;;) {
      const plan = this.#parts.plan();
      if (plan === undefined || !isSwitching(plan)) break;
      if (JSON.stringify(plan.tunnel) !== JSON.stringify(tunnel)) break;
      this.#tick(plan, tunnel, send);
      await this.#parts.clock.sleep(tickMs, signal);
      this.#parts.changed();
    }
    this.#round = undefined;
  }

  #tick({ meshRound, peers }: NodePlan, tunnel: Tunnel, send: Send): void {
    if (this.#round?.number !== meshRound)
      this.#round = { number: meshRound, answered: new Map(), ticks: 0 };
    const round = this.#round;
    const fullBytes = tunnel.mtuBytes - wireGuardOverheadBytes - udpIpHeaderBytes;
    for (const [index, kind] of kinds.entries()) {
      const bytes = new Uint8Array(Math.max(layout.bytes, kind === 'full' ? fullBytes : 0));
      bytes[layout.kind] = index;
      new DataView(bytes.buffer).setUint32(layout.round, meshRound);
      for (const peer of peers.values()) {
        const isAnswered = round.answered.get(peer.nodeId)?.has(kind) === true;
        if (!isAnswered || round.ticks % repeatTicks === 0) send(peer, kind, bytes);
      }
    }
    round.ticks += 1;
  }

  #receive({ address, port }: UdpAddress, bytes: Uint8Array, send: Send): void {
    if (port !== tunnelTestPort || bytes.length < layout.bytes) return;
    const view = new DataView(bytes.buffer, bytes.byteOffset);
    const plan = this.#parts.plan();
    const round = this.#round;
    const peer = plan?.peers.values().find(({ tunnelAddress }) => tunnelAddress === address);
    const kind = kinds[view.getUint8(layout.kind)];
    if (peer === undefined || kind === undefined) return;
    if (bytes[layout.isResponse] === 0) send(peer, kind, bytes.with(layout.isResponse, 1));
    else if (round?.number === view.getUint32(layout.round)) {
      round.answered.getOrInsertComputed(peer.nodeId, () => new Set()).add(kind);
    }
  }
}
