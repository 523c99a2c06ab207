import { ActivationGuard } from '../../common/platform/engine/activation-guard.ts';
import { runProgram } from '../../common/platform/programs.ts';
import type { StreamHandler } from '../../common/ports/streams.ts';
import { ApiServer, type ApiServerParts } from '../httpapi/adapter/server.ts';
import { taskPortHandler } from '../httpapi/adapter/task-port-handler.ts';
import { writeFileSync } from 'node:fs';

import { NodeClock } from '../../common/platform/clock.ts';
import { NodeDisk } from '../../common/platform/disk.ts';
import { EngineClient } from '../../common/platform/engine/client.ts';
import { NodeEntropy } from '../../common/platform/entropy.ts';
import { processLog } from '../../common/platform/log.ts';
import { NodeNet } from '../../common/platform/net.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { seededRandom, type Random } from '../../common/pure/random.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { EventBroker } from '../../manager/reports/events/port.ts';
import { ownInterfaces } from '../../worker/floating/host/node-floating-host.ts';
import { ProxyClient, type ClientDependencies } from '../../worker/proxy/client.ts';
import { proxyConnections } from '../../worker/proxy/connection-metrics.ts';
import { dnsMetrics } from '../../worker/proxy/metrics.ts';
import { ProcessCommands } from '../../worker/network/kernel/process-commands.ts';
import { ProxyProcess } from '../../worker/proxy/process/spawn.ts';
import { DataRoot } from '../dataroot/data-root.ts';
import { EngineSocket } from '../httpapi/adapter/engine-http.ts';
import {
  taskContainerHandler,
  type TaskContainerHandlerParts,
} from '../httpapi/adapter/task-container-handler.ts';
import { createApi } from '../httpapi/api.ts';
import { MetricsListener } from '../metrics/server.ts';
import { PrometheusMetrics } from '../metrics/prometheus.ts';
import { packageVersion } from '../../common/platform/package-version.ts';
import { withDashboard } from '../remoteapi/dashboard-files.ts';
import type { TaskShellParts } from '../remoteapi/terminal/task-shell.ts';
import { Terminals } from '../remoteapi/terminal/terminals.ts';
import { resolveApiSocket, type ApiSocket } from './api-socket.ts';
import { configErrorExitCode, daemonHelp, isHelpRequested, parseDaemonConfig } from './config.ts';
import type { DaemonConfig } from './config.ts';
import { DiskWatch } from './disk-watch.ts';
import { wireDoctor } from './doctor-wiring.ts';
import { loadEventBroker } from './event-broker.ts';
import { GrpcNets } from './grpc-nets.ts';
import { daemonMetrics } from './metrics.ts';
import { Node } from './node.ts';
import { productInfo } from './product-info.ts';
import { StopSignals } from './stop-signals.ts';
import { serveRemoteApi } from './remote-api.ts';

/** Grace period for in-flight API requests when the daemon stops, in milliseconds. */
const apiGraceMs = 2_000;

/** Runs the daemon until it receives a stop signal or fails. Returns the exit code. */
async function main(argv: readonly string[]): Promise<number> {
  if (isHelpRequested(argv)) return printHelp();
  let config: DaemonConfig;
  let socket: ApiSocket;
  let eventBroker: EventBroker | undefined;
  try {
    config = parseDaemonConfig(argv, process.env);
    socket = resolveApiSocket(config);
    eventBroker = await loadEventBroker(config);
  } catch (error) {
    if (!isShoalError(error)) throw error;
    process.stderr.write(`shoal daemon: ${error.message}\n`);
    return configErrorExitCode;
  }
  const log = processLog(config.logLevel, { node: config.hostname });
  for (const warning of config.warnings) log.at('warn', 'an option needs attention', { warning });
  using stop = new StopSignals(log);
  try {
    await serve({ ...config, eventBroker }, socket, log, stop);
    log.at('info', 'stopped');
    return 0;
  } catch (error) {
    log.at('error', 'the daemon failed; exiting', { error });
    process.stderr.write(
      `shoal daemon: ${error instanceof Error ? error.message : String(error)}\n`,
    );
    return 1;
  }
}

/** `process.stdout` would ignore a short write to a file. */
function printHelp(): number {
  try {
    writeFileSync(1, daemonHelp);
    return 0;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'EPIPE') process.stderr.write(`cannot write to standard output: ${message}\n`);
    return 1;
  }
}

const version = packageVersion();

function taskHandlers(parts: TaskContainerHandlerParts, { ended }: StopSignals): StreamHandler[] {
  return [taskContainerHandler(parts), taskPortHandler({ ...parts, ended })];
}

function newProxyClient(
  directory: string,
  parts: Pick<ClientDependencies, 'net' | 'clock' | 'random' | 'log'>,
  metrics: PrometheusMetrics,
): ProxyClient {
  const spawner = new ProxyProcess(directory, version);
  const proxy = new ProxyClient({
    ...parts,
    random: parts.random.fork('proxy'),
    metrics,
    spawner,
    socketPath: spawner.files.socket,
    pid: process.pid,
    build: version,
  });
  metrics.collector(proxyConnections(proxy, parts.clock));
  return proxy;
}

function traceIdSource(random: Random): () => string {
  const half = (): string => random.u32().toString(16).padStart(8, '0');
  return () => half() + half();
}

/**
 * Starts the metrics listener. Docker's documentation suggests the same default port for dockerd,
 * so a bind failure is fatal only if `--metrics-addr` was given.
 */
async function serveMetrics(
  metrics: MetricsListener,
  config: DaemonConfig,
  log: Log,
): Promise<void> {
  try {
    await metrics.listen(config.metricsAddr.host, config.metricsAddr.port);
  } catch (error) {
    if (config.isMetricsAddrGiven) throw error;
    log.at('warn', 'metrics are off: the default port cannot be bound; set --metrics-addr', {
      error,
    });
  }
}

/**
 * Creates the daemon's components in order, runs them, and disposes them in reverse.
 * @throws the error that ended the daemon; a stop signal is not an error
 */
async function serve(
  config: DaemonConfig & { readonly eventBroker: EventBroker | undefined },
  socket: ApiSocket,
  log: Log,
  stop: StopSignals,
): Promise<void> {
  const { entropy, clock, random, net, disk, commands } = hostPorts();
  const resumed = Promise.withResolvers<void>();
  await using root = await DataRoot.open(config.dataRoot);
  const counted = new PrometheusMetrics();
  const guard = new ActivationGuard(config.engineSocket);
  const proxy = newProxyClient(root.paths.proxy, { net, clock, random, log }, counted);
  await using engine = new EngineClient(config.engineSocket, guard);
  const room = new DiskWatch({ disk, clock, log, path: root.path });
  const shared = { ...config, disk, engine, commands, publishedPorts: proxy, clock, random, log };
  await using doctor = wireDoctor({ ...shared, net, dataRoot: root.path, node: () => node });
  const engineSocket = new EngineSocket(config.engineSocket, guard);
  await using node: Node = new Node({
    ...shared,
    version,
    interfaces: ownInterfaces,
    paths: root.paths,
    room,
    serviceNames: proxy,
    routeCertificates: proxy,
    nets: new GrpcNets(counted),
    callHandlers: doctor.handlers,
    streamHandlers: taskHandlers({ engine: engineSocket, clock, node: () => node }, stop),
    entropy,
    metrics: counted,
    failed: stop.fail.bind(stop),
  });
  const served = {
    handler: createApi({
      control: node,
      resumed: resumed.promise,
      doctor: doctor.doctor,
      engine: engineSocket,
      worker: () => node.agent,
      pollDisk: () => room.poll(),
      attachments: () => node.attachments(),
      clock,
      log,
      random: random.fork('api'),
      nodeNetworks: () => node.networks,
      product: productInfo(version, config.hostname),
    }),
    engine: engineSocket,
    log,
    traceId: traceIdSource(random.fork('traces')),
  };
  await using api = new SocketApi({ ...served, control: node, clock });
  const gauges = daemonMetrics(node, proxy, room);
  const dns = dnsMetrics(proxy, counted, clock);
  await using metrics = new MetricsListener(clock, gauges, counted, dns);
  await using group = new TaskGroup();
  group.spawn('proxy', (signal) => proxy.run(signal));
  await room.poll();
  group.spawn('disk', (signal) => room.run(signal));
  group.spawn('doctor leftovers', (signal) => doctor.recordings.removeLeftovers(signal));
  await node.open();
  await api.listen(socket.path, socket);
  await using _remote = await serveRemoteApi(config, { ...served, control: node, clock }, group);
  await serveMetrics(metrics, config, log);
  log.at('info', 'the API is served', { socket: config.hostSocket, pid: process.pid, version });
  notifyReady(log);
  // A stop signal also interrupts startup, where a manager may wait for its log or a worker for a
  // manager.
  await Promise.race([node.start().finally(resumed.resolve), stop.requested]);
  await stop.requested;
  await api.close(apiGraceMs);
}

interface HostPorts {
  readonly entropy: NodeEntropy;
  readonly clock: NodeClock;
  readonly random: Random;
  readonly net: NodeNet;
  readonly disk: NodeDisk;
  readonly commands: ProcessCommands;
}

function hostPorts(): HostPorts {
  const entropy = new NodeEntropy();
  return {
    entropy,
    clock: new NodeClock(),
    random: seededRandom(Buffer.from(entropy.bytes(6)).readUIntBE(0, 6)),
    net: new NodeNet(),
    disk: new NodeDisk(),
    commands: new ProcessCommands(process.env['PATH']),
  };
}

/** Tells systemd that the daemon is ready. Does nothing outside a unit of `Type=notify`. */
function notifyReady(log: Log): void {
  if (process.env['NOTIFY_SOCKET'] === undefined) return;
  // Node.js has no Unix datagram sockets.
  runProgram('systemd-notify', ['--ready']).catch((error: unknown) => {
    log.at('warn', 'cannot tell systemd that the daemon is ready', { error });
  });
}

/** The API of the local socket, with the files and terminals that `shoal dashboard` relays. */
class SocketApi extends ApiServer {
  readonly #terminals: Terminals;

  constructor(parts: ApiServerParts & TaskShellParts) {
    const terminals = new Terminals(parts);
    const handler = withDashboard(parts.handler, parts.log);
    super({ ...parts, handler, upgraderOf: terminals.upgraderOf });
    this.#terminals = terminals;
  }

  override async close(graceMs: number): Promise<void> {
    await super.close(graceMs);
    await this.#terminals[Symbol.asyncDispose]();
  }
}

process.exitCode = await main(process.argv.slice(2));
