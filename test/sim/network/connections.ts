import type { DialedChannel, RpcDialer } from '../../../common/ports/rpc.ts';
import type { NodeConnection } from '../../../common/ports/streams.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type {
  MemoryRpcChannel,
  MemoryRpcServer,
  RpcLink,
} from '../../../common/run/rpc/memory-channel.ts';
import type { Daemon } from '../machines/daemon.ts';
import type { SimClock } from '../runner/sim-clock.ts';
import type { SimNode } from '../machines/sim-node.ts';
import { overLink } from './stream-link.ts';
import type { Ways } from './ways.ts';
import {
  rpcKeepAliveAnswerMs,
  rpcKeepAliveMs,
  rpcPatientKeepAliveMs,
} from '../../../common/platform/grpc/options.ts';

/** One end of a simulated connection: a daemon and the machine that it runs on. */
export interface End {
  readonly node: SimNode;
  readonly daemon: Daemon;
}

interface Connection {
  readonly channel: MemoryRpcChannel;
  readonly client: End;
  readonly server: End;
  /**
   * The server that accepted the connection. Its connections close when the manager role ends, even
   * if the daemon keeps running.
   */
  readonly listener: MemoryRpcServer;
  readonly link: RpcLink;
  /** Aborts when the connection is lost. */
  readonly lost: AbortController;
}

export interface ConnectionsParts {
  readonly clock: SimClock;
  readonly ways: Ways;
  readonly nodes: () => readonly SimNode[];
  readonly spawn: (name: string, job: () => Promise<void>) => void;
}

type Target = Parameters<RpcDialer['dial']>[0];

/** The connections between daemons and the cluster services of managers. */
export class Connections {
  readonly #parts: ConnectionsParts;
  readonly #open = new Set<Connection>();

  constructor(parts: ConnectionsParts) {
    this.#parts = parts;
  }

  /**
   * Returns an RPC channel to a manager that connects on first use, and reconnects after its
   * connection is lost.
   */
  dial(client: End, target: Target): DialedChannel {
    let connecting: Promise<Connection> | undefined;
    let isClosed = false;
    const connect = async (): Promise<Connection> => {
      if (isClosed) throw new ShoalError('unavailable', 'the channel is closed');
      const opening = (connecting ??= this.#connect(client, target));
      try {
        const connection = await client.daemon.life.hold(opening);
        if (connection.server.daemon.server !== connection.listener) this.#drop(connection);
        if (!connection.lost.signal.aborted) return connection;
      } catch (error) {
        if (connecting === opening) connecting = undefined;
        throw error;
      }
      if (connecting === opening) connecting = undefined;
      return await connect();
    };
    return {
      unary: async (method, request, options) =>
        await (await connect()).channel.unary(method, request, options),
      serverStream: async function* (method, request, options) {
        yield* (await connect()).channel.serverStream(method, request, options);
      },
      connect: async () => await this.#openStream(await connect()),
      [Symbol.asyncDispose]: async () => {
        isClosed = true;
        const last = await connecting?.catch(() => undefined);
        if (last !== undefined) this.#drop(last);
      },
    };
  }

  /**
   * Handles the end of `node`'s process. If the machine is still up, it resets the connections of
   * reachable peers.
   */
  ended(node: SimNode, daemon: Daemon): void {
    for (const connection of this.#open) {
      const { client, server } = connection;
      if (client.daemon !== daemon && server.daemon !== daemon) continue;
      const other = client.daemon === daemon ? server.node : client.node;
      if (this.#parts.ways.isOpen(node, other)) this.#drop(connection);
      else this.#reset(connection, node, other);
    }
  }

  /** A rebooted machine resets the connections from before the reboot. */
  dropOld(node: SimNode): void {
    for (const connection of this.#open) {
      const { client, server } = connection;
      const end = server.node === node ? server : client;
      if (end.node === node && end.daemon.life.isDead) this.#drop(connection);
    }
  }

  /** Opens the connection of a byte stream, which shares the fate of the channel's connection. */
  async #openStream({ channel, link, lost, client: end }: Connection): Promise<NodeConnection> {
    const { client, carry } = overLink(await channel.connect(), link, lost.signal);
    this.#parts.spawn('stream', carry);
    return { ...client, read: () => end.daemon.life.hold(client.read()) };
  }

  #reset(connection: Connection, from: SimNode, to: SimNode): void {
    this.#parts.spawn('reset', async () => {
      await this.#parts.ways.pass(from, to);
      this.#drop(connection);
    });
  }

  async #connect(client: End, { nodeId, address, isPatient = false }: Target): Promise<Connection> {
    const { ways, nodes } = this.#parts;
    const node = nodes().find((one) => `${one.address}:2377` === address);
    if (node === undefined || !(await this.#reaches(client.node, node))) {
      throw new ShoalError('unavailable', 'no answer');
    }
    const { daemon } = node;
    const listener = daemon?.server;
    if (listener === undefined || !daemon?.isServing) {
      throw new ShoalError('unavailable', 'connection refused', { fields: { refused: true } });
    }
    if (nodeId !== undefined && daemon.identity?.nodeId !== nodeId) {
      throw new ShoalError('unavailable', 'another node is there');
    }
    const server = { node, daemon };
    const link: RpcLink = {
      deliver: async (direction) => {
        const [from, to] = direction === 'up' ? [client, server] : [server, client];
        await ways.pass(from.node, to.node);
        if (from.node.link.breaks()) {
          this.#drop(connection);
          throw new ShoalError('unavailable', 'connection reset');
        }
        await to.daemon.life.pass();
      },
    };
    const channel = listener.channel(client.daemon.peerIdentity(), link);
    const lost = new AbortController();
    const connection: Connection = { channel, client, server, listener, link, lost };
    this.#open.add(connection);
    this.#parts.spawn('pings', () => this.#watch(connection, isPatient));
    return connection;
  }

  /**
   * Simulates the round trip of a dial. Returns false if the target is unreachable within the
   * connect timeout.
   */
  async #reaches(from: SimNode, to: SimNode): Promise<boolean> {
    const { clock, ways } = this.#parts;
    const signal = new AbortController().signal;
    const durationMs = from.link.delayMs() + to.link.delayMs();
    await clock.sleep(Math.min(durationMs, limits.rpcConnectMs), signal);
    const isThere = ways.isOpen(from, to) && ways.isOpen(to, from) && to.isOn;
    if (isThere && durationMs < limits.rpcConnectMs) return true;
    await clock.sleep(Math.max(0, limits.rpcConnectMs - durationMs), signal);
    return false;
  }

  /** Simulates keepalive pings, and drops the connection once they go unanswered for too long. */
  async #watch(connection: Connection, isPatient: boolean): Promise<void> {
    const { clock } = this.#parts;
    const [idleMs, answerMs] = isPatient
      ? [rpcPatientKeepAliveMs, rpcPatientKeepAliveMs]
      : [rpcKeepAliveMs, rpcKeepAliveAnswerMs];
    let silentMs = 0;
    while (!connection.lost.signal.aborted && silentMs < idleMs + answerMs) {
      // A ping waits in the socket, so a peer that wakes at any time before the timeout answers it.
      const periodMs = silentMs === 0 ? idleMs : rpcKeepAliveAnswerMs;
      await clock.sleep(periodMs, new AbortController().signal);
      silentMs = this.#answers(connection) ? 0 : silentMs + periodMs;
    }
    this.#drop(connection);
  }

  #answers({ client, server }: Connection): boolean {
    const { ways } = this.#parts;
    const isOpen = ways.isOpen(client.node, server.node) && ways.isOpen(server.node, client.node);
    return isOpen && isAwake(client.daemon) && isAwake(server.daemon);
  }

  #drop(connection: Connection): void {
    connection.lost.abort();
    this.#open.delete(connection);
    connection.channel.disconnect();
  }
}

/** True if a daemon can answer keepalive pings, which a dead or paused process cannot. */
function isAwake({ life }: Daemon): boolean {
  return !life.isDead && !life.isPaused;
}
