import { Table } from '../../../proto/gen/objects.ts';
import type { ClusterVolume } from '../../../proto/http/volumes.ts';
import type { HomeRequest, VolumeWatch } from '../checks/volume-watch.ts';
import { HttpClient, type Answer } from '../clients/http-client.ts';
import type { Nemesis } from '../faults/nemesis.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';
import type { VolumeCommand, VolumeOperation } from './plan.ts';
import {
  hasPerNodeSlots,
  tiedTo,
  volumeServiceBody,
  volumesOf,
  type VolumeService,
  type VolumeServiceName,
} from './services.ts';
import { runWriters } from './writers.ts';

/** How long a home that the user wants to give up stays cut off, in virtual milliseconds. */
const lostMs = 25_000;
/** How long the user waits for a backup, in virtual milliseconds. */
const backupMs = 12_000;
const repository = { Location: 'rest:http://backups.invalid/', Password: 'simulated password' };

/** A command with what the user sees of its volume when it is due. */
interface Target {
  readonly id: string;
  readonly command: VolumeCommand;
  readonly home: SimNode | undefined;
  /** Any node but the home. */
  readonly other: SimNode;
  /** A node with a copy that is not the home, or `other` if there is none. */
  readonly holder: SimNode;
  readonly hasStale: boolean;
}

/** A user who runs services on exclusive volumes, and moves, prunes and recovers those. */
export class VolumeClient {
  readonly #world: World;
  readonly #http: HttpClient;
  readonly #nemesis: Nemesis;
  readonly #watch: VolumeWatch;
  readonly #operations: readonly VolumeOperation[];
  #untilMs = 0;

  constructor(world: World, operations: readonly VolumeOperation[], nemesis: Nemesis) {
    this.#world = world;
    this.#http = new HttpClient(world, 'volumes');
    this.#nemesis = nemesis;
    this.#watch = world.volumeWatch;
    this.#operations = operations;
  }

  /** Starts each operation at its planned time after `startMs`, also while earlier ones run. Starts none after `untilMs`. */
  async run(startMs: number, untilMs: number): Promise<void> {
    const { clock } = this.#world;
    this.#untilMs = untilMs;
    this.#world.spawn('writers', () => runWriters(this.#world));
    const running: Promise<unknown>[] = [this.#setRepository()];
    for (const operation of this.#operations) {
      await this.#world.sleep(startMs + operation.atMs - clock.nowMs());
      if (clock.nowMs() >= untilMs) break;
      this.#world.count(`volume operation ${operation.action.kind}`);
      running.push(this.#act(operation));
    }
    await Promise.all(running);
  }

  async #setRepository(): Promise<void> {
    while (this.#world.clock.nowMs() < this.#untilMs) {
      if ((await this.#post('repository', repository))?.status === 200) return;
      await this.#world.sleep(1000);
    }
  }

  async #act({ id, action }: VolumeOperation): Promise<void> {
    if (action.kind === 'prune') await this.#post('prune', {});
    else if ('volume' in action) {
      const target = await this.#look(id, action);
      if (target !== undefined) await this.#command(target);
    } else {
      if (action.kind !== 'deploy') await this.#write('DELETE', `/services/${action.service}`);
      if (action.kind !== 'remove') await this.#deploy(action.service, action.shape);
    }
  }

  async #deploy(name: VolumeServiceName, shape: VolumeService): Promise<void> {
    const found = await this.#http.ask('GET', `/services/${name}`);
    const { Version } = (found?.json ?? {}) as { readonly Version?: { readonly Index: number } };
    const path = Version === undefined ? 'create' : `${name}/update?version=${Version.Index}`;
    // A service that is created with several replicas would be `per-node` as a whole.
    const most = Version === undefined && hasPerNodeSlots(name, shape) ? 1 : Infinity;
    const body = volumeServiceBody(name, { ...shape, replicas: Math.min(shape.replicas, most) });
    const answer = await this.#write('POST', `/services/${path}`, body);
    const mayFork = hasPerNodeSlots(name, shape) && shape.replicas > 1;
    if (mayFork && answer?.text.includes('further replicas') === true) return;
    if (answer?.status === 400) this.#world.fail('API', `${name} was refused: ${answer.text}`);
  }

  async #command(target: Target): Promise<void> {
    const { id, command, home, holder } = target;
    const { kind, volume, afterMs } = command;
    if (kind === 'adopt') await this.#choose({ kind, volume, node: holder, keepsContent: true });
    else if (kind === 'rm') {
      await this.#post('remove', { Name: volume, Node: holder.nodeId }, [
        this.#watch.allowLoss(volume, holder),
      ]);
    } else if (kind === 'recover') await this.#recover(target);
    else if (kind === 'kill') this.#kill(volume);
    else if (kind === 'backup' || kind === 'restore') await this.#backUp(target);
    else if (kind !== 'drain') await this.#move(target);
    else if (home !== undefined) this.#nemesis.strike(home, { id, kind, lastsMs: afterMs * 4 });
  }

  #kill(volume: string): void {
    for (const { engine } of this.#world.nodes) {
      for (const container of engine.containers())
        if (volumesOf(container).includes(volume)) engine.exitContainer(container.id, 137);
    }
  }

  async #move(target: Target): Promise<void> {
    const { kind, volume, afterMs } = target.command;
    const Overwrite = kind === 'overwrite';
    const to = Overwrite ? target.holder : target.other;
    const named = Overwrite ? tiedTo(volume).map((name) => this.#watch.allowLoss(name, to)) : [];
    const answer = await this.#post('move', { Name: volume, Node: to.nodeId, Overwrite }, named);
    if (answer?.status !== 200) return;
    await this.#strikeLater(target, to);
    if (kind !== 'cancel') return;
    await this.#world.sleep(afterMs);
    await this.#post('move', { Name: volume, Cancel: true });
  }

  async #backUp(target: Target): Promise<void> {
    const { kind, volume } = target.command;
    if (kind === 'restore') await this.#ensureSnapshot(volume);
    const answer = await this.#post(`${kind}?name=${volume}`, { Name: volume });
    if (answer?.status === 200) await this.#strikeLater(target, target.home);
  }

  /** Takes a backup unless there is one, and waits a while for it. */
  async #ensureSnapshot(volume: string): Promise<void> {
    const endMs = Math.min(this.#untilMs, this.#world.clock.nowMs() + backupMs);
    for (let isAsked = false; this.#world.clock.nowMs() < endMs; isAsked = true) {
      if ((await this.#inspect(volume))?.LastBackup !== undefined) return;
      if (!isAsked) await this.#post(`backup?name=${volume}`, {});
      await this.#world.sleep(2000);
    }
  }

  /** If the plan says so, strikes one of an operation's nodes soon after the operation has reached a state. */
  async #strikeLater({ id, command, home }: Target, to: SimNode | undefined): Promise<void> {
    const world = this.#world;
    const { volume, afterMs, fault } = command;
    if (fault === undefined || world.options.faults.length === 0) return;
    const stateNow = (): number =>
      world.manager?.view.row(Table.volumes, volume)?.operation?.state ?? 0;
    while (stateNow() < fault.state && world.clock.nowMs() < this.#untilMs) await world.sleep(100);
    await world.sleep(afterMs / 4);
    const victim = { source: home, destination: to, leader: world.leader }[fault.at];
    if (victim) this.#nemesis.strike(victim, { id, kind: fault.kind, lastsMs: afterMs });
  }

  /** Cuts the home off while its containers run, and gives it up once it is down. */
  async #recover({ id, command, home, other, holder, hasStale }: Target): Promise<void> {
    const world = this.#world;
    const { volume } = command;
    const isFromBackup = command.afterMs % 2 === 0;
    if (isFromBackup) await this.#ensureSnapshot(volume);
    if (home !== undefined && world.options.faults.length > 0)
      this.#nemesis.strike(home, { id, kind: 'cut', lastsMs: lostMs });
    const endMs = Math.min(this.#untilMs, world.clock.nowMs() + lostMs);
    while ((await this.#inspect(volume))?.Home?.State === 'ready') {
      if (world.clock.nowMs() >= endMs) return;
      await world.sleep(2000);
    }
    const node = hasStale ? holder : other;
    if (isFromBackup) await this.#post('restore', { Name: volume, To: node.nodeId });
    else await this.#choose({ kind: 'recover', volume, node, keepsContent: hasStale });
  }

  async #choose(request: HomeRequest): Promise<void> {
    const { kind, volume, node, keepsContent } = request;
    const from = kind === 'recover' && { From: keepsContent ? 'stale' : 'empty' };
    const names = keepsContent ? tiedTo(volume) : [volume];
    const allowed = names.map((name) => this.#watch.allowHome({ ...request, volume: name }));
    const answer = await this.#post(kind, { Name: volume, Node: node.nodeId, ...from });
    if (answer !== undefined && answer.status < 500) for (const withdraw of allowed) withdraw();
  }

  /** Returns undefined if the cluster has a single node. */
  async #look(id: string, command: VolumeCommand): Promise<Target | undefined> {
    const { Home, Copies = [] } = (await this.#inspect(command.volume)) ?? {};
    const { nodes } = this.#world;
    const home = nodes.find(({ nodeId }) => nodeId === Home?.NodeID);
    const others = nodes.filter((node) => node !== home && node.nodeId !== '');
    const stateOn = ({ nodeId }: SimNode): string | undefined =>
      Copies.find(({ NodeID }) => NodeID === nodeId)?.State;
    const holders = others.filter(stateOn);
    const other = others[command.node % others.length];
    if (other === undefined) return undefined;
    const holder = holders[command.node % holders.length] ?? other;
    return { id, command, home, other, holder, hasStale: stateOn(holder) === 'stale' };
  }

  async #inspect(volume: string): Promise<ClusterVolume | undefined> {
    const answer = await this.#http.ask('GET', `/shoal/volumes/inspect?name=${volume}`);
    return answer?.status === 200 ? (answer.json as ClusterVolume) : undefined;
  }

  /** @param permits withdraw what the request allows, and are called if it is refused */
  async #post(
    verb: string,
    body: object,
    permits: readonly (() => void)[] = [],
  ): Promise<Answer | undefined> {
    const answer = await this.#write('POST', `/shoal/volumes/${verb}`, body);
    if (answer !== undefined && answer.status >= 400 && answer.status < 500)
      for (const withdraw of permits) withdraw();
    return answer;
  }

  async #write(method: string, target: string, body?: object): Promise<Answer | undefined> {
    const answer = await this.#http.ask(method, target, body);
    const said = answer === undefined ? 'no answer' : `${answer.status} ${answer.text.trim()}`;
    const asked = target.startsWith('/shoal') ? `${target} ${JSON.stringify(body)}` : target;
    this.#world.trace.add('volumes', `${method} ${asked} -> ${said.slice(0, 240)}`);
    return answer;
  }
}
