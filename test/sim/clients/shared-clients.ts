import { checkHistory, explain } from '../../lib/linearizability/check.ts';
import { HistoryRecorder, type PendingOperation } from '../../lib/linearizability/history.ts';
import {
  serviceModel,
  type ServiceInput,
  type ServiceOutput,
} from '../../lib/linearizability/services.ts';
import { HttpClient, type Answer } from './http-client.ts';
import { readService, serviceBody, type SeenService } from './service-json.ts';
import type { Rollout, ServiceShape } from './service-shape.ts';
import { sharedNames, type SharedOperation } from './shared-plan.ts';
import type { World } from '../world.ts';

/**
 * Maximum number of writes to one service with an unknown outcome. Each one doubles the
 * linearizability search.
 */
const openMax = 5;
const replicasEnd = 3;

const rollout: Rollout = {
  parallelism: 0,
  delayMs: 0,
  monitorMs: 0,
  action: 'pause',
  ratio: 0,
  order: 'stop-first',
};

const firstShape: ServiceShape = {
  mode: 'replicated',
  replicas: 0,
  image: 'web:1',
  generation: 0,
  port: 0,
  isPlaceable: true,
  reservedGib: 0,
  restart: { condition: 'any', delayMs: 0, attempts: 0, windowMs: 0 },
  update: rollout,
  rollback: rollout,
};

type Pending = PendingOperation<ServiceOutput>;

/**
 * Several docker CLI users who write the same services through any manager, and the history of
 * their operations.
 */
export class SharedClients {
  readonly #world: World;
  readonly #operations: readonly SharedOperation[];
  readonly #recorder = new HistoryRecorder<ServiceInput, ServiceOutput>();
  #generation = 0;

  constructor(world: World, operations: readonly SharedOperation[]) {
    this.#world = world;
    this.#operations = operations;
  }

  /**
   * Runs each operation at its planned time after `startMs`, or as soon as its client's previous
   * operation has returned.
   */
  async run(startMs: number, untilMs: number): Promise<void> {
    const { sharedClients } = this.#world.options;
    const clients = Array.from({ length: sharedClients }, (_, index) => this.#client(index));
    await Promise.all(
      clients.map(async (client, index) => {
        for (const operation of this.#operations) {
          if (operation.client !== index) continue;
          const waitMs = startMs + operation.atMs - this.#world.clock.nowMs();
          if (waitMs > 0) await this.#world.sleep(waitMs);
          if (this.#world.clock.nowMs() >= untilMs) return;
          this.#world.count(`shared ${operation.kind}`);
          await this.#act(client, operation);
        }
      }),
    );
  }

  /**
   * Checks invariant S6: reads the services once more, then checks that the history is
   * linearizable.
   */
  async judge(): Promise<void> {
    if (this.#operations.length === 0) return;
    await this.#list(this.#client(0));
    const { operations } = this.#recorder;
    const options = { model: serviceModel, objectOf: ({ name }: ServiceInput) => name };
    const verdict = checkHistory(options, operations);
    if (verdict.kind !== 'linearizable') this.#world.fail('S6', explain(verdict));
    if (operations.some(isOpen)) this.#world.seen.add('shared service: a write in doubt');
    for (const { returned } of operations) {
      if (returned !== undefined) this.#world.seen.add(`shared service: ${returned.output.kind}`);
    }
  }

  #client(index: number): Client {
    const name = `s${index}`;
    return { name, http: new HttpClient(this.#world, name, index), seen: new Map() };
  }

  async #act(client: Client, { kind, service: name }: SharedOperation): Promise<void> {
    if (kind === 'list') await this.#list(client);
    else if (kind === 'inspect' || this.#openWrites(name) >= openMax) {
      await this.#inspect(client, name);
    } else if (kind === 'create') await this.#create(client, name);
    else if (kind === 'remove') await this.#remove(client, name);
    else await this.#update(client, name, kind);
  }

  #openWrites(name: string): number {
    return this.#recorder.operations.filter((one) => isOpen(one) && one.input.name === name).length;
  }

  async #create(client: Client, name: string): Promise<void> {
    const shape = { ...firstShape, generation: this.#newGeneration() };
    const input = { kind: 'create', name, value: valueOf(shape) } as const;
    const operation = this.#recorder.invoke(client.name, input);
    const answer = await this.#write(client, 'POST /services/create', serviceBody(name, shape));
    if (answer?.status !== 201) this.#refused(operation, answer);
    else operation.returns({ kind: 'created', id: idOf(answer) });
  }

  /**
   * Updates or scales a service based on the version that this client last saw, which other clients
   * may have changed since.
   */
  async #update(client: Client, name: string, kind: 'update' | 'scale'): Promise<void> {
    const before = client.seen.get(name) ?? (await this.#inspect(client, name));
    if (before === undefined) return;
    const { version } = before;
    const shape =
      kind === 'update'
        ? { ...before.shape, generation: this.#newGeneration() }
        : { ...before.shape, replicas: (before.shape.replicas + 1) % replicasEnd };
    const input = { kind: 'update', name, version, value: valueOf(shape) } as const;
    const operation = this.#recorder.invoke(client.name, input);
    const target = `POST /services/${name}/update?version=${version}`;
    const answer = await this.#write(client, target, serviceBody(name, shape));
    if (answer?.status === 200) operation.returns({ kind: 'updated' });
    else this.#refused(operation, answer);
    await this.#inspect(client, name);
  }

  async #remove(client: Client, name: string): Promise<void> {
    const operation = this.#recorder.invoke(client.name, { kind: 'remove', name });
    const answer = await this.#write(client, `DELETE /services/${name}`);
    if (answer?.status === 200) operation.returns({ kind: 'removed' });
    else this.#refused(operation, answer);
  }

  async #inspect(client: Client, name: string): Promise<SeenService | undefined> {
    const operation = this.#recorder.invoke(client.name, { kind: 'inspect', name });
    const answer = await client.http.ask('GET', `/services/${name}`);
    if (answer?.status !== 200 && answer?.status !== 404) {
      operation.hadNoEffect();
      return undefined;
    }
    return this.#tell(client, name, operation, answer.status === 200 ? answer.json : undefined);
  }

  /**
   * Lists the services, and records the result as one inspect operation for each shared service
   * name.
   */
  async #list(client: Client): Promise<void> {
    const pending = sharedNames.map((name) => ({
      name,
      operation: this.#recorder.invoke(client.name, { kind: 'inspect', name }),
    }));
    const answer = await client.http.ask('GET', '/services');
    const found = answer?.status === 200 ? (answer.json as readonly unknown[]) : undefined;
    for (const { name, operation } of pending) {
      const json = found?.find((one) => readService(one).name === name);
      if (found === undefined) operation.hadNoEffect();
      else this.#tell(client, name, operation, json);
    }
  }

  /**
   * Records the result of a service read in the history.
   * @param json the service's JSON; undefined if the service does not exist
   */
  #tell(client: Client, name: string, operation: Pending, json: unknown): SeenService | undefined {
    if (json === undefined) {
      client.seen.delete(name);
      operation.returns({ kind: 'absent' });
      return undefined;
    }
    const seen = readService(json);
    const { id, version, shape } = seen;
    client.seen.set(name, seen);
    operation.returns({ kind: 'seen', id, version, value: valueOf(shape) });
    return seen;
  }

  /**
   * Records a failed operation. Its outcome stays unknown unless the error guarantees that it had
   * no effect.
   */
  #refused(operation: Pending, answer: Answer | undefined): void {
    if (answer === undefined) return;
    const { status, text } = answer;
    if (status === 404) operation.returns({ kind: 'absent' });
    else if (text.includes('out of sequence')) operation.returns({ kind: 'outOfSequence' });
    else if (text.includes('already exists')) operation.returns({ kind: 'nameTaken' });
    else if (withoutEffect.some((part) => text.includes(part))) operation.hadNoEffect();
    else if (status < 500) this.#world.fail('API', `a shared service: ${status} ${text}`);
  }

  async #write(client: Client, line: string, body?: object): Promise<Answer | undefined> {
    const [method = '', target = ''] = line.split(' ');
    const answer = await client.http.ask(method, target, body);
    const said = answer === undefined ? 'no answer' : `${answer.status} ${answer.text.trim()}`;
    this.#world.trace.add(client.name, `${line} -> ${said.slice(0, 120)}`);
    return answer;
  }

  #newGeneration(): number {
    this.#generation += 1;
    return this.#generation;
  }
}

interface Client {
  readonly name: string;
  readonly http: HttpClient;
  /** The state of each service as this client last read it, by service name. */
  readonly seen: Map<string, SeenService>;
}

/** Error texts that guarantee that a write had no effect. */
const withoutEffect: readonly string[] = [
  'does not have a leader',
  'not a swarm manager',
  'ResourceExhausted',
  'being changed by others',
];

function isOpen({ returned }: { readonly returned: object | undefined }): boolean {
  return returned === undefined;
}

function valueOf({ generation, replicas }: ServiceShape): string {
  return `${generation} with ${replicas}`;
}

function idOf({ json }: Answer): string {
  return (json as { readonly ID: string }).ID;
}
