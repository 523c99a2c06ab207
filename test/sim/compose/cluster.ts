import { CliError } from '../../../cli/commands/context.ts';
import type { Outcome, Page, Receipt, Session, WalkCluster } from '../../walk/cluster.ts';
import type { WalkFault } from '../../walk/plan.ts';
import { databasePort } from '../../walk/project.ts';
import { Visitor } from '../clients/visitor.ts';
import type { Nemesis } from '../faults/nemesis.ts';
import type { FaultKind } from '../runner/options.ts';
import type { World } from '../world.ts';
import { SimApi } from './api.ts';
import { runShoal } from './shoal.ts';

const { signal } = new AbortController();

/** A simulated cluster, as the user of a walk sees it. */
export class SimWalkCluster implements WalkCluster {
  readonly nodeNames: readonly string[];
  readonly repository = 'rest:http://backups.invalid/';
  readonly #world: World;
  readonly #nemesis: Nemesis;
  readonly #api: SimApi;
  readonly #visitor: Visitor;
  #visits = 0;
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
    const text = await this.#send(
      80,
      `GET / HTTP/1.1\r\nHost: ${stack}.test\r\nConnection: close\r\n\r\n`,
    );
    const [, status, body] = /^HTTP\/1\.1 (\d+) .*?\r\n\r\n(.*)$/s.exec(text) ?? [];
    return status === undefined ? undefined : { status: Number(status), body };
  }

  async insert(stack: string, row: number): Promise<Receipt | undefined> {
    const text = await this.#send(databasePort(stack), String(row));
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

  get breaksConnections(): boolean {
    return this.#world.options.linkBreaks > 0;
  }

  faultsSince(sinceMs: number): readonly string[] {
    return this.#nemesis.faultsSince(sinceMs).map(({ kind }) => kind);
  }

  heal(how?: { readonly isTotal: boolean }): void {
    this.#world.trace.add('world', 'heals');
    this.#nemesis.heal(how);
    // A wrong clock is a problem in `status`, whose remedy is to set it.
    for (const node of this.#world.nodes) node.skewMs = 0;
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

  /** Clients take turns among the nodes that answer, as behind a load balancer. */
  async #send(port: number, request: string): Promise<string> {
    const nodes = this.#world.nodes.filter(({ isOn, processes }) => isOn && !processes.isPaused);
    const node = nodes[(this.#visits += 1) % nodes.length];
    const visit = node && (await this.#visitor.visit(node.address, port, request));
    return visit?.kind === 'answered' ? visit.text : '';
  }
}
