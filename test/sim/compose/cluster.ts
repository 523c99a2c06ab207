import { CliError } from '../../../cli/commands/context.ts';
import type { Outcome, Page, Receipt, Session, WalkCluster } from '../../walk/cluster.ts';
import type { StruckFault } from '../../walk/faults.ts';
import type { WalkFault } from '../../walk/plan.ts';
import { databasePort } from '../../walk/project.ts';
import { Visitor } from '../clients/visitor.ts';
import type { Nemesis } from '../faults/nemesis.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { FaultKind } from '../runner/options.ts';
import type { World } from '../world.ts';
import { SimApi } from './api.ts';
import type { Visit } from './downtime.ts';
import { runShoal } from './shoal.ts';

const { signal } = new AbortController();

/** A simulated cluster, as the user of a walk sees it. */
export class SimWalkCluster implements WalkCluster {
  readonly nodeNames: readonly string[];
  readonly repository = 'rest:http://backups.invalid/';
  /** Called after each request for a site. */
  visited: (visit: Visit) => void = () => undefined;
  hasFaultCutJob: WalkCluster['hasFaultCutJob'];
  readonly #world: World;
  readonly #nemesis: Nemesis;
  readonly #api: SimApi;
  readonly #visitor: Visitor;
  readonly #turns = new Map<string, number>();
  #faults = 0;

  constructor(world: World, nemesis: Nemesis) {
    this.#world = world;
    this.#nemesis = nemesis;
    this.#api = new SimApi(world);
    this.#visitor = new Visitor(world);
    this.nodeNames = world.nodes.map(({ name }) => name);
  }

  nowMs(): number {
    return this.#world.clock.nowMs();
  }

  sleep(durationMs: number): Promise<void> {
    return this.#world.sleep(durationMs);
  }

  spawn(name: string, job: () => Promise<void>): void {
    this.#world.spawn(name, job);
  }

  shoal(words: readonly string[], session: Session = {}): Promise<Outcome> {
    return runShoal(this.#world, this.#api, words, session);
  }

  get(path: string): Promise<unknown> {
    return this.#api.call({ method: 'GET', path }, signal).catch((error: unknown) => {
      if (!(error instanceof CliError)) throw error;
    });
  }

  async visit(stack: string): Promise<Page | undefined> {
    const node = this.#nextNode(`web ${stack}`);
    const beganMs = this.nowMs();
    const text = await this.#send(
      node,
      80,
      `GET / HTTP/1.1\r\nHost: ${stack}.test\r\nConnection: close\r\n\r\n`,
    );
    const [, status, body] = /^HTTP\/1\.1 (\d+) .*?\r\n\r\n(.*)$/s.exec(text) ?? [];
    const page = status === undefined ? undefined : { status: Number(status), body };
    if (node !== undefined) this.visited({ stack, node: node.name, beganMs, page });
    return page;
  }

  async insert(stack: string, row: number): Promise<Receipt | undefined> {
    const text = await this.#send(this.#nextNode(`db ${stack}`), databasePort(stack), String(row));
    return text.endsWith('}') ? JSON.parse(text) : undefined;
  }

  strike({ afterMs, kind, lastsMs = Infinity, ...fault }: WalkFault): void {
    this.#faults += 1;
    const id = `w${this.#faults}`;
    this.spawn('fault', async () => {
      await this.sleep(afterMs);
      this.#nemesis.inject({ ...fault, id, lastsMs, kind: kind as FaultKind });
    });
  }

  get isNoisy(): boolean {
    const { engineCallMs, linkBreaks, refusedCalls, lostAnswers } = this.#world.options;
    return engineCallMs >= 1000 || linkBreaks + refusedCalls + lostAnswers > 0;
  }

  faultsSince(sinceMs: number): readonly StruckFault[] {
    return this.#nemesis.faultsSince(sinceMs);
  }

  heal(how?: { readonly isTotal: boolean }): void {
    this.#world.trace.add('world', 'heals');
    this.#nemesis.heal(how);
    // A wrong clock is a problem in `status`, whose remedy is to set it.
    for (const node of this.#world.nodes) node.skewMs = 0;
  }

  removeContainer(node: string, id: string): void {
    const { engine } = this.#world.nodes.find(({ name }) => name === node);
    if (engine.containers().some((one) => one.id.startsWith(id))) engine.dropContainer(id);
  }

  async leftovers(): Promise<readonly string[]> {
    return this.#world.nodes.flatMap(({ name, engine, volumes }) => [
      ...engine.containers().map((one) => `container ${one.name} on ${name}`),
      ...volumes.names().map((one) => `volume ${one} on ${name}`),
    ]);
  }

  fail(invariant: string, cause: string, detail: string): void {
    this.#world.fail(invariant, detail, cause);
  }

  reached(event: string): void {
    this.#world.seen.add(event);
  }

  count(name: string): void {
    this.#world.count(name);
  }

  /** Clients take turns among the nodes that answer, as behind a load balancer. */
  /** Each client has its own turn, or two of them would each keep to one of two nodes. */
  #nextNode(client: string): SimNode | undefined {
    const nodes = this.#world.nodes.filter((one) => one.isOn && !one.processes.isPaused);
    const turn = (this.#turns.get(client) ?? 0) + 1;
    this.#turns.set(client, turn);
    return nodes[turn % nodes.length];
  }

  async #send(node: SimNode | undefined, port: number, request: string): Promise<string> {
    const visit = node && (await this.#visitor.visit(node.address, port, request));
    return visit?.kind === 'answered' ? visit.text : '';
  }
}
