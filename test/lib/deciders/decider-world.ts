import { systemCalendar } from '../../../common/platform/calendar.ts';
import { renderExplanation } from '../../../cli/commands/explain/render/explanation.ts';
import { explainService } from '../../../manager/reports/explain/explain-service.ts';
import { Allocator } from '../../../manager/allocator/allocator.ts';
import { GlobalDecider } from '../../../manager/orchestrator/global/global.ts';
import { CronDecider } from '../../../manager/orchestrator/job/cron.ts';
import { JobDecider } from '../../../manager/orchestrator/job/job.ts';
import { ReaperDecider } from '../../../manager/orchestrator/reaper/reaper.ts';
import { ReplicatedDecider } from '../../../manager/orchestrator/replicated/replicated.ts';
import { RestartDecider } from '../../../manager/orchestrator/restart/restart.ts';
import { shownError } from '../../../manager/orchestrator/slot/hold-reason.ts';
import { UpdateDecider } from '../../../manager/orchestrator/update/update.ts';
import { hasRoom } from '../../../manager/scheduler/has-room.ts';
import { Scheduler } from '../../../manager/scheduler/scheduler.ts';
import type { Decider, Draft } from '../../../manager/store/decider.ts';
import { newestLevel } from '../../../manager/store/levels.ts';
import { createOp, deleteOp, giveBack, take } from '../../../manager/store/ops.ts';
import type { TaskRow } from '../../../manager/store/rows.ts';
import { isLive, isPlaced, taskState } from '../../../manager/store/task-state.ts';
import type { Claim, Op } from '../../../proto/gen/changeset.ts';
import {
  newCluster,
  newClusterLifecycle,
  newNetwork,
  newNetworkAllocation,
  NodeState,
  Table,
  TaskState,
  taskStateName,
  updateStateName,
  type ServiceEndpoint,
  type ServiceLifecycle,
  type ServicePlacement,
  type TaskNetwork,
} from '../../../proto/gen/objects.ts';
import {
  newClusterSpec,
  newNetworkSpec,
  newPlatform,
  NodeAvailability,
  NodeRole,
  type PortConfig,
} from '../../../proto/gen/specs.ts';
import { describeRuns } from './decider-jobs.ts';
import { describeDrain, describeMoves, startRebalance } from './decider-moves.ts';
import { DeciderRig } from './decider-rig.ts';
import {
  list,
  parseCommand,
  parseLabels,
  parseMs,
  parseServiceSpec,
  type Command,
} from './decider-words.ts';
import { MoveDecider } from '../../../manager/orchestrator/move/move.ts';
import { RebalanceDecider } from '../../../manager/orchestrator/rebalance/rebalance.ts';
import { spreadPlanner } from '../../../manager/volumes/placement/rebalance-plan.ts';
import { holdReason } from './hold-reason.ts';

type Handler = (command: Command) => readonly string[];

/**
 * The cluster that decider scripts act on. Tasks are named like `web.1#1`: service, slot, and the
 * task's ordinal in the slot.
 */
export class DeciderWorld {
  readonly #rig = new DeciderRig();
  /** The script name of each task, by task id. A name is kept after its task is deleted. */
  readonly #names = new Map<string, string>();
  readonly #ordinals = new Map<string, number>();
  /** The script options that each service was last created or updated with, by service id. */
  readonly #options = new Map<string, ReadonlyMap<string, string>>();
  readonly #deciders: Readonly<Record<string, () => Decider>> = {
    replicated: () => new ReplicatedDecider(),
    global: () => new GlobalDecider(),
    job: () => new JobDecider(),
    cron: () => new CronDecider(systemCalendar),
    update: () => new UpdateDecider(hasRoom),
    restart: () => new RestartDecider(),
    move: () => new MoveDecider(),
    rebalance: () => new RebalanceDecider(hasRoom, spreadPlanner()),
    reaper: () => new ReaperDecider(),
    allocator: () => new Allocator(),
    scheduler: () => new Scheduler(),
  };
  readonly #handlers: Readonly<Record<string, Handler>> = {
    cluster: (command) => this.#cluster(command),
    node: (command) => this.#node(command),
    'node-state': ({ words: [id = '', state = ''] }) => {
      this.#rig.nodeState(id, nodeState(state), state === 'suspect');
      return [];
    },
    'node-labels': ({ words: [id = '', labels] }) => {
      this.#rig.nodeSpec(id, { labels: parseLabels(labels) });
      return [];
    },
    'node-role': ({ words: [id = '', role] }) => {
      this.#rig.nodeRole(id, role === 'manager' ? NodeRole.manager : NodeRole.worker);
      return [];
    },
    engine: ({ words: [id = '', state] }) => {
      this.#rig.nodeDescription(id, { engineAvailable: state !== 'down' });
      return [];
    },
    availability: ({ words: [id = '', availability = ''] }) => {
      this.#rig.nodeSpec(id, { availability: availabilityOf(availability) });
      return [];
    },
    'node-remove': ({ words: [id = ''] }) => this.#remove(Table.nodes, id),
    network: (command) => this.#network(command),
    service: ({ words: [id = ''], options }) => {
      this.#options.set(id, options);
      this.#rig.service(id, parseServiceSpec(options));
      return [];
    },
    // Updates a service's spec. Options that are not given keep their last value.
    respec: ({ words: [id = ''], options }) => {
      const merged = new Map([...(this.#options.get(id) ?? []), ...options]);
      this.#options.set(id, merged);
      this.#rig.update(id, parseServiceSpec(merged));
      return [];
    },
    rollback: ({ words: [id = ''] }) => {
      this.#rig.update(id, 'rollback');
      return [];
    },
    status: ({ words: [id = ''] }) => [this.#status(id)],
    // `work SERVICE` makes the nodes move the service's tasks to their desired states, once.
    work: ({ words: [id = ''] }) => {
      for (const task of this.#rig.tasks(id)) this.#workOn(task);
      return [];
    },
    scale: ({ words: [id = '', replicas = ''] }) => {
      this.#rig.scale(id, Number(replicas));
      return [];
    },
    'service-remove': ({ words: [id = ''] }) => this.#remove(Table.services, id),
    claim: ({ words: [space = '', key = '', owner = ''] }) =>
      this.#change([], [take(space, key, owner)]),
    free: ({ words: [space = '', key = '', owner = ''] }) =>
      this.#change([], [giveBack(space, key, owner)]),
    report: ({ words: [name = '', state = ''], options }) => {
      const reported = TaskState[state as keyof typeof TaskState];
      this.#rig.report(this.#taskNamed(name), reported, options.get('error'));
      return [];
    },
    desire: ({ words: [name = '', state = ''] }) => {
      this.#rig.desire(this.#taskNamed(name), TaskState[state as keyof typeof TaskState]);
      return [];
    },
    // `clock 2027-03-28T01:00:00Z` advances the clock to that time.
    clock: ({ words: [time = ''] }) => {
      this.#rig.advance(Date.parse(time) - this.#rig.fixture.wallMs);
      return [];
    },
    advance: ({ words: [duration = ''] }) => {
      this.#rig.advance(parseMs(duration));
      return [];
    },
    decide: (command) => this.#decide(command),
    'decide-late': (command) => this.#decideLate(command),
    wakes: (command) => this.#wakes(command),
    converge: ({ words }) => {
      this.#rig.converge(words.map((name) => this.#decider(name)));
      this.#nameTasks();
      return [];
    },
    // `rebalance [SERVICE...]` stores the plan that it prints; `moves SERVICE` prints the plan's progress.
    rebalance: ({ words }) => startRebalance(this.#rig, words),
    drain: ({ words: [node = '', part = ''] }) => describeDrain(this.#rig, node, part),
    moves: ({ words: [id = ''] }) => describeMoves(this.#rig.view.service(id as never)?.rebalance),
    run: ({ words: [service = ''] }) => this.#run(service),
    runs: ({ words: [id = ''] }) => describeRuns(this.#rig.view.service(id as never)?.job),
    tasks: ({ words: [service = ''] }) => this.#tasks(service),
    // `images SERVICE...` prints the image of each task that should run.
    images: ({ words }) => {
      this.#nameTasks();
      const live = words.flatMap((id) => this.#rig.tasks(id)).filter(isLive);
      return [
        live
          .map(({ id, revision }) => `${this.#nameOf(id)}=${revision.spec.task?.container?.image}`)
          .join(' '),
      ];
    },
    held: ({ words: [name = ''] }) => [
      holdReason(this.#rig.view, this.#taskNamed(name), this.#rig.fixture.wallMs) ?? 'not held',
    ],
    explain: ({ words: [id = ''] }) => {
      const { view, wallMs } = this.#rig.fixture;
      const text = renderExplanation(explainService(view, view.service(id), wallMs), wallMs);
      return text.split('\n').filter(Boolean);
    },
    claims: ({ words: [prefix = ''] }) => this.#claims(prefix),
  };

  /** Runs one script command and returns its output lines. */
  run(line: string): readonly string[] {
    const command = parseCommand(line);
    const handler = this.#handlers[command.name];
    if (handler === undefined) throw new Error(`no such command: ${line}`);
    return handler(command);
  }

  #decider(name: string): Decider {
    const make = this.#deciders[name];
    if (make === undefined) throw new Error(`no such decider: ${name}`);
    return make();
  }

  #change(ops: readonly Op[], claims: readonly Claim[] = []): readonly string[] {
    this.#rig.fixture.change({ ops, claims });
    return [];
  }

  /** Deletes a row and releases its claims. */
  #remove(table: Table, id: string): readonly string[] {
    const claims = this.#rig.view.claimsOf(id).map(({ space, key }) => giveBack(space, key, id));
    return this.#change([deleteOp(table, id)], claims);
  }

  #cluster({ options }: Command): readonly string[] {
    const value = newCluster({
      id: 'cluster',
      spec: newClusterSpec({ taskHistoryRetentionLimit: Number(options.get('history') ?? '5') }),
      lifecycle: newClusterLifecycle({
        level: newestLevel,
        addressPools: list(options.get('pools')),
        subnetSize: Number(options.get('subnet') ?? '24'),
      }),
    });
    return this.#change([createOp({ kind: 'cluster', value })]);
  }

  #node({ words, options }: Command): readonly string[] {
    const [os = 'linux', architecture = 'x86_64'] = (options.get('platform') ?? '').split('/');
    for (const id of words) {
      this.#rig.node(id, {
        state: nodeState(options.get('state') ?? 'ready'),
        address: options.get('ip') ?? '',
        spec: {
          labels: parseLabels(options.get('labels')),
          availability: availabilityOf(options.get('availability') ?? 'active'),
        },
        description: {
          engineAvailable: options.get('engine') !== 'down',
          nanoCpus: Number(options.get('cpus') ?? '4') * 1e9,
          memoryBytes: Number(options.get('memory') ?? '1024') * 1024 * 1024,
          platform: newPlatform({ os: os || 'linux', architecture }),
          engineLabels: parseLabels(options.get('engine-labels')),
        },
      });
    }
    return [];
  }

  #network({ words: [id = ''], options }: Command): readonly string[] {
    const subnet = options.get('subnet') ?? '';
    const gateway = options.get('gateway') ?? '';
    const value = newNetwork({
      id,
      spec: newNetworkSpec({
        name: id,
        ingress: id === 'ingress',
        driver: 'overlay',
        subnet: options.get('asked') ?? '',
      }),
      network: subnet === '' ? undefined : newNetworkAllocation({ subnet, gateway, vni: 4096 }),
    });
    return this.#change([createOp({ kind: 'network', value })]);
  }

  #decide({ words: [name = '', scope = ''], options }: Command): readonly string[] {
    const rows = options.get('rows');
    const decider = this.#decider(name);
    const call =
      rows === undefined
        ? this.#rig.settleAtOnce(decider, scope)
        : this.#rig.ask(decider, scope, Number(rows));
    if (rows !== undefined) this.#rig.apply(call.sets);
    this.#nameTasks();
    const describe = (draft: Draft): readonly string[] =>
      options.has('brief')
        ? [`${draft.reason}: ${draft.ops.length} operations`]
        : this.#describe(draft);
    return [
      ...call.sets.flatMap(describe),
      ...(call.sets.length === 0 ? ['nothing'] : []),
      ...(call.wakeInMs === undefined ? [] : [`wake in ${call.wakeInMs} ms`]),
      ...(call.more ? ['more'] : []),
    ];
  }

  /**
   * `decide-late update service/web web.1#1 running` makes a task report its state after a decider
   * has decided, but before the decision is applied.
   */
  #decideLate({ words: [name = '', scope = '', ...report] }: Command): readonly string[] {
    const { sets } = this.#rig.ask(this.#decider(name), scope);
    const lines = sets.map((draft) => this.#describe(draft));
    this.run(`report ${report.join(' ')}`);
    const results = sets.flatMap((draft, index) => [
      ...(lines[index] ?? []),
      this.#rig.try(draft) ? '  done' : '  refused',
    ]);
    this.#nameTasks();
    return results;
  }

  /**
   * `wakes restart,update node-labels n1 zone:b` runs the command and prints the keys that it marks
   * dirty in those deciders.
   */
  #wakes({ words: [names, ...line] }: Command): readonly string[] {
    const watcher = this.#rig.fixture.store.watch(undefined, () => undefined);
    this.run(line.join(' '));
    const take = watcher.take();
    watcher.close();
    const events = take.kind === 'events' ? take.events : [];
    return list(names).map((name) => {
      const decider = this.#decider(name);
      const keys = events.flatMap((event) => decider.keysOf(event, this.#rig.view));
      return `${name} looks at ${keys.join(', ') || 'nothing'}`;
    });
  }

  /**
   * Runs all deciders and the nodes until the cluster converges: assigned tasks run and unwanted
   * tasks stop.
   */
  #run(service: string): readonly string[] {
    const deciders = Object.values(this.#deciders).map((make) => make());
    this.#rig.converge(deciders);
    for (const task of this.#rig.tasks(service)) this.#workOn(task);
    this.#rig.converge(deciders);
    this.#nameTasks();
    return this.#tasks(service);
  }

  #workOn(task: TaskRow): void {
    if (!isPlaced(task) || task.reportedState > TaskState.running) return;
    const isWanted = task.desiredState <= TaskState.running;
    if (isWanted && task.desiredState > task.reportedState)
      this.#rig.report(task, task.desiredState);
    if (!isWanted) this.#rig.report(task, TaskState.shutdown);
  }

  #tasks(service: string): readonly string[] {
    this.#nameTasks();
    return this.#rig.tasks(service).map((task) => {
      const error = shownError(task, this.#rig.view);
      const words = [
        this.#nameOf(task.id),
        taskStateName(taskState(task)),
        `desired=${taskStateName(task.desiredState)}`,
        ...(task.nodeId === '' ? [] : [`node=${task.nodeId}`]),
        ...task.addresses.map(({ address }) => address),
        ...(error === '' ? [] : [`error="${error}"`]),
      ];
      return words.join(' ');
    });
  }

  #status(id: string): string {
    const status = this.#rig.view.service(id as never)?.lifecycle;
    if (status === undefined || status.message === '') return 'no update';
    const failed = status.failedSlots.length === 0 ? '' : ` failed=${status.failedSlots.join(',')}`;
    return `${this.#named(status.message)}: slots=${status.slots}${failed}`;
  }

  /** Replaces the task ids in `text` with the tasks' script names. */
  #named(text: string): string {
    return text
      .split(' ')
      .map((word) => this.#nameOf(word))
      .join(' ');
  }

  #claims(prefix: string): readonly string[] {
    const owners = [
      ...this.#rig.view.services().map((service) => service.id),
      ...this.#rig.view.networks().map((network) => network.id),
      ...[...this.#rig.view.tasks()].map((task) => task.id),
    ];
    return owners
      .flatMap((owner) =>
        this.#rig.view
          .claimsOf(owner)
          .filter(({ space }) => space.startsWith(prefix))
          .map(({ space, key }) => `${space} ${key} ${this.#nameOf(owner)}`),
      )
      .toSorted();
  }

  #taskNamed(name: string): TaskRow {
    this.#nameTasks();
    const task = [...this.#rig.view.tasks()].find(({ id }) => this.#nameOf(id) === name);
    if (task === undefined) throw new Error(`no such task: ${name}`);
    return task;
  }

  #nameTasks(): void {
    const services = [...this.#rig.view.servicesWithTasks()];
    for (const task of services.flatMap((id) => this.#rig.tasks(id))) {
      if (this.#names.has(task.id)) continue;
      const slot = `${task.serviceId}.${task.slot === 0 ? task.nodeId : task.slot}`;
      const ordinal = (this.#ordinals.get(slot) ?? 0) + 1;
      this.#ordinals.set(slot, ordinal);
      this.#names.set(task.id, `${slot}#${ordinal}`);
    }
  }

  #nameOf(id: string): string {
    return this.#names.get(id) ?? id;
  }

  #describe(draft: Draft): readonly string[] {
    const reads = draft.reads.map(({ key }) => this.#nameOf(key));
    return [
      `${this.#named(draft.reason)}${reads.length === 0 ? '' : ` (relies on ${[...new Set(reads)].join(', ')})`}`,
      ...draft.ops.map((op) => `  ${this.#describeOp(op)}`),
      ...draft.claims.map(
        ({ space, key, owner, giveBack: isBack }) =>
          `  ${isBack ? 'give back' : 'take'} ${space} ${key} ${this.#nameOf(owner)}`,
      ),
    ];
  }

  #describeOp({ op }: Op): string {
    if (op === undefined) return 'nothing';
    if (op.kind === 'delete') return `delete ${this.#nameOf(op.value.key)}`;
    if (op.kind === 'put') return `${this.#nameOf(op.value.key)} ${describePut(op.value.value)}`;
    const { object } = op.value;
    if (object?.kind !== 'task') return `create ${object?.kind ?? ''}`;
    const { desired, placement } = object.value;
    const node = placement === undefined ? '' : ` for ${placement.nodeId}`;
    return `create ${this.#nameOf(object.value.id)} ${describeDesired(desired)}${node}`;
  }
}

type PutValue = NonNullable<Extract<NonNullable<Op['op']>, { kind: 'put' }>['value']['value']>;

function describePut(value: PutValue | undefined): string {
  if (value?.kind === 'taskDesired') return describeDesired(value.value);
  if (value?.kind === 'taskNetwork') return describeNetwork(value.value);
  if (value?.kind === 'serviceEndpoint') return describeEndpoint(value.value);
  if (value?.kind === 'taskPlacement') {
    const { nodeId, placedAtMs, explanation } = value.value;
    return placedAtMs === 0 ? `explanation "${explanation}"` : `node=${nodeId}`;
  }
  if (value?.kind === 'serviceJob') return describeRuns(value.value).join('; ');
  if (value?.kind === 'serviceRebalance') return describeMoves(value.value).join('; ');
  if (value?.kind === 'servicePlacement') return describeUnplaced(value.value);
  if (value?.kind === 'serviceLifecycle') return describeStatus(value.value);
  if (value?.kind !== 'networkAllocation') return value?.kind ?? 'nothing';
  const { error, subnet, gateway, vni } = value.value;
  return error === '' ? `subnet=${subnet} gateway=${gateway} vni=${vni}` : `error "${error}"`;
}

function describeUnplaced({ unplaced }: ServicePlacement): string {
  if (unplaced.length === 0) return 'explains nothing';
  return unplaced.map(({ explanation }) => `explanation "${explanation}"`).join('; ');
}

function describeStatus({ updateState, slots, failedSlots }: ServiceLifecycle): string {
  const failed = failedSlots.length === 0 ? '' : ` failed=${failedSlots.join(',')}`;
  return `${updateStateName(updateState)} slots=${slots}${failed}`;
}

function describeEndpoint({ ports, virtualIps, error }: ServiceEndpoint): string {
  return [
    'endpoint',
    ...ports.map(describePort),
    ...virtualIps.map(({ address }) => `vip=${address}`),
    ...(error === '' ? [] : [`error "${error}"`]),
  ].join(' ');
}

function describeDesired(
  desired: { readonly state: TaskState; readonly delayMs: number } | undefined,
): string {
  if (desired === undefined) return '';
  const delay =
    desired.delayMs === 0 || desired.state !== TaskState.ready
      ? ''
      : ` after ${desired.delayMs} ms`;
  return `desired=${taskStateName(desired.state)}${delay}`;
}

function describeNetwork(network: TaskNetwork): string {
  if (network.error !== '') return `error "${network.error}"`;
  const addresses = network.addresses.map(({ address }) => address);
  return addresses.length === 0 ? 'needs no address' : addresses.join(' ');
}

function describePort(port: PortConfig): string {
  const host = port.publishMode === 1 ? 'host:' : '';
  const protocol = port.protocol === 1 ? '/udp' : '';
  return `${host}${port.publishedPort}:${port.targetPort}${protocol}`;
}

function nodeState(text: string): NodeState {
  if (text === 'down' || text === 'suspect') return NodeState.nodeDown;
  return text === 'ready' ? NodeState.nodeReady : NodeState.nodeUnknown;
}

function availabilityOf(text: string): NodeAvailability {
  if (text === 'drain') return NodeAvailability.drain;
  return text === 'pause' ? NodeAvailability.pause : NodeAvailability.active;
}
