import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';

import { NodeClock } from '../../../../common/platform/clock.ts';
import { EngineClient } from '../../../../common/platform/engine/client.ts';
import type { Command } from '../../../../common/ports/commands.ts';
import { noMetrics, type Collector } from '../../../../common/ports/metrics.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { sweepNode } from '../../../../node/daemon/sweep.ts';
import type { NetworkMember, NodeNetwork } from '../../../../proto/gen/dispatcher.ts';
import { DockerExecutor } from '../../../../worker/executor/docker/docker-executor.ts';
import { ProcessCommands } from '../../../../worker/network/kernel/process-commands.ts';
import { NodeNetworks } from '../../../../worker/network/node-networks.ts';
import { runCommand } from '../../../e2e/lib/clients.ts';
import { assignmentOf, signal, silent } from '../../../lib/worker/executor-world.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { MemoryFiles } from '../../../lib/fakes/memory-files.ts';
import type { Host } from '../../testbed/host.ts';

/** The data plane and the executor of one testbed host. They run in this process, and their commands in the host's namespaces. */
export class PlaneHost implements AsyncDisposable {
  readonly host: Host;
  readonly networks: NodeNetworks;
  readonly executor: DockerExecutor;
  /** The commands that the data plane has run on the host so far. */
  readonly ran: Command[] = [];
  readonly repairs: Set<string> = new Set();
  readonly #parts;
  readonly #onBridge = new Set<string>();
  #collect: Collector = () => [];
  readonly #group = new TaskGroup();

  constructor(host: Host) {
    const commands = new ProcessCommands(process.env['PATH'], host.engine.inside);
    this.host = host;
    this.#parts = {
      nodeId: `node${String(host.number)}`,
      engine: new EngineClient(host.engine.socketPath),
      clock: new NodeClock(),
      log: new KeptLog(),
      commands: {
        run: (command: Command, inner: AbortSignal) => {
          this.ran.push(command);
          return commands.run(command, inner);
        },
      },
    };
    const [enter = '', ...inside] = host.engine.inside;
    this.networks = new NodeNetworks({
      ...this.#parts,
      disk: new MemoryDisk({ random: seededRandom(1) }),
      directory: '/worker',
      hostFiles: {
        read: (path) =>
          path === '/proc/net/route' ? String(execFileSync(enter, [...inside, 'cat', path])) : '',
        stamp: () => '',
        watch: () => new DisposableStack(),
      },
      metrics: {
        ...noMetrics,
        counter: (_, kind) => (by) => {
          if (by > 0) this.repairs.add(kind ?? '');
        },
        collector: (collect) => {
          this.#collect = collect;
          return () => undefined;
        },
      },
      guard: { refusal: () => undefined, warnings: [] },
      statusChanged: () => undefined,
      hasOtherGateway: (taskId) => this.#onBridge.has(taskId),
    });
    this.executor = new DockerExecutor({
      ...this.#parts,
      networks: this.networks,
      files: new MemoryFiles(),
      random: seededRandom(1),
      hostname: host.name,
    });
  }

  async start(): Promise<this> {
    await this.networks.probe(signal);
    this.#group.spawn('networks', (inner) => this.networks.run(inner));
    this.#group.spawn('events', async (inner) => {
      await Array.fromAsync(this.executor.events(inner));
    });
    return this;
  }

  /** Runs the web server, which answers with the member's id. @returns the prefix of a command that runs in its network namespace */
  async launch(
    image: string,
    { id, addresses }: NetworkMember,
    networks: readonly NodeNetwork[],
  ): Promise<readonly string[]> {
    const container = { image, hostname: id, env: ['PARALLEL=1'] };
    const task = assignmentOf(id, container, { addresses, networks });
    if (networks.some(({ predefined }) => predefined)) this.#onBridge.add(id);
    await this.executor.prepare(task, silent, signal);
    await this.executor.start(task, signal);
    const view = await this.executor.inspect(id, signal);
    return ['nsenter', '-t', String(view?.pid), '-n', '--'];
  }

  /** The connections that the metrics report for a published port. */
  async connections(port: number, protocol = 'tcp'): Promise<number> {
    const isIt = ({ labels }) => labels.port === String(port) && labels.protocol === protocol;
    return [...(await this.#collect())].find(isIt)?.value ?? 0;
  }

  async sh(script: string): Promise<string> {
    return (await this.host.engine.exec('sh', ['-ec', script])).stdout;
  }

  /** Stops the data plane, and removes what `swarm leave` removes. */
  async leave(): Promise<void> {
    await this.#group[Symbol.asyncDispose]();
    await sweepNode(
      { ...this.#parts, paths: { worker: '/worker' } },
      asId<'node'>(this.#parts.nodeId),
      signal,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#group[Symbol.asyncDispose]();
    await this.#parts.engine.close();
  }
}

/** The body of an HTTP response, or `refused` or `timeout`. */
export async function get(inside: readonly string[], target: string, seconds = 5): Promise<string> {
  const curl = ['curl', '-sS', '--noproxy', '*', '-m', String(seconds), `http://${target}`];
  const { code, stdout } = await runCommand([...inside, ...curl], {});
  if (code === 0) return stdout.trim();
  return code === 28 ? 'timeout' : 'refused';
}

/** Serves TCP (HTTP) and UDP at `address`, and answers with `name` and the client's address. */
export async function serve(
  inside: readonly string[],
  name: string,
  [address, port]: readonly [string, number],
): Promise<Disposable> {
  const script = `
    const [name, address, port] = process.argv.slice(1);
    const udp = dgram.createSocket('udp4');
    udp.on('message', (_, from) => udp.send(name + ' ' + from.address, from.port, from.address));
    const web = http.createServer((request, response) => response.end(name + ' ' + request.socket.remoteAddress));
    udp.bind(+port, address, () => web.listen(+port, address, () => console.log('ready')));
    process.stdin.resume().on('end', process.exit);`;
  const [program = '', ...prefix] = inside;
  const child = spawn(program, [
    ...prefix,
    process.execPath,
    '-e',
    script,
    name,
    address,
    String(port),
  ]);
  await once(child.stdout, 'data');
  return { [Symbol.dispose]: () => void child.kill() };
}
