import type { Commands } from '../../common/ports/commands.ts';
import { limits } from '../../common/pure/limits.ts';
import type { RequestDrain } from '../../proto/gen/dispatcher.ts';
import { commandError } from './kernel-tools.ts';

/**
 * What a container's inbound TCP connections are doing, judged by who sent data and when.
 *
 * - `inFlight`: a client waits for a response, or an upload or a download is under way.
 * - `exchanging`: both sides of a connection have just sent data, as on a busy pooled connection.
 * - `idle`: every request has been answered, and nothing was sent since.
 */
export type ConnectionActivity = 'inFlight' | 'exchanging' | 'idle';

interface Socket {
  readonly state: string;
  readonly localAddress: string;
  readonly localPort: string;
  readonly unacknowledgedBytes: number;
  readonly hasSent: boolean;
  readonly hasReceived: boolean;
  readonly sentAgoMs: number;
  readonly receivedAgoMs: number;
}

/** The states, as `ss` prints them, in which a connection can still carry a response. */
const openStates: ReadonlySet<string> = new Set(['ESTAB', 'CLOSE-WAIT']);

/**
 * Returns the activity of the busiest inbound connection in the network namespace of process `pid`.
 * A container without a visible listener, as under gVisor, counts as `inFlight`.
 * @param route limits the result to the connections of a route's proxies, which are either `inFlight` or `idle`
 * @throws ShoalError when `ss` fails
 */
export async function connectionActivity(
  commands: Commands,
  pid: number,
  signal: AbortSignal,
  route?: RequestDrain,
): Promise<ConnectionActivity> {
  const args = [`--net=/proc/${pid}/ns/net`, 'ss', '-HOtani', 'exclude', 'time-wait'];
  const { exitCode, stdout, stderr } = await commands.run({ program: 'nsenter', args }, signal);
  if (exitCode !== 0) throw commandError('nsenter', stderr);
  const sockets = stdout.split('\n').map(parseSocket);
  if (route !== undefined && sockets.some(({ state }) => state !== ''))
    return sockets.some((one) => carriesRequest(one, route)) ? 'inFlight' : 'idle';
  const listeners = sockets.filter(({ state }) => state === 'LISTEN');
  const ports = new Set(listeners.map(({ localPort }) => localPort));
  const inbound = sockets.filter((one) => openStates.has(one.state) && ports.has(one.localPort));
  const activities = new Set(inbound.map(activityOf));
  if (ports.size === 0 || activities.has('inFlight')) return 'inFlight';
  return activities.has('exchanging') ? 'exchanging' : 'idle';
}

function carriesRequest(socket: Socket, drain: RequestDrain): boolean {
  const { address, morePorts, includesStreams } = drain;
  const ports = [drain, ...morePorts].map(({ port }) => String(port));
  const isOfRoute = socket.localAddress === address && ports.includes(socket.localPort);
  // A proxy closes its end only when it wants no response any more.
  if (!isOfRoute || socket.state !== 'ESTAB') return false;
  // On a reused connection, a request may follow the previous response within one tick of the kernel's clock.
  return (
    includesStreams || socket.receivedAgoMs <= socket.sentAgoMs || activityOf(socket) !== 'idle'
  );
}

function activityOf(socket: Socket): ConnectionActivity {
  const isSending = socket.sentAgoMs < limits.connectionQuietMs;
  const isReceiving = socket.receivedAgoMs < limits.connectionQuietMs;
  if (socket.unacknowledgedBytes > 0) return 'inFlight';
  if (isSending && isReceiving) return 'exchanging';
  const isUnanswered = socket.hasSent
    ? socket.receivedAgoMs < socket.sentAgoMs
    : socket.hasReceived;
  return isSending || isUnanswered ? 'inFlight' : 'idle';
}

/** Parses one line of `ss -HOtani`, which omits every counter that is zero. */
function parseSocket(line: string): Socket {
  const [state = '', , sendQueue = '0', local = '', ...fields] = line.split(/\s+/);
  const counter = (name: string): number =>
    Number(fields.find((field) => field.startsWith(`${name}:`))?.slice(name.length + 1) ?? 0);
  return {
    state,
    localAddress: /[\d.]+(?=]?:\d+$)/.exec(local)?.[0] ?? '',
    localPort: local.slice(local.lastIndexOf(':') + 1),
    unacknowledgedBytes: Number(sendQueue),
    hasSent: counter('data_segs_out') > 0,
    hasReceived: counter('data_segs_in') > 0,
    sentAgoMs: counter('lastsnd'),
    receivedAgoMs: counter('lastrcv'),
  };
}
