import { HttpClient, type Answer } from './http-client.ts';
import { privateImage } from '../machines/images.ts';
import { registryAuth } from './confidential.ts';
import { attachContainer, removeContainers } from './plain-containers.ts';
import { resourceBody, stackServiceBody, type FoundResource } from './stack-json.ts';
import type { Resource, StackOperation, StackService } from './stack-plan.ts';
import type { World } from '../world.ts';

/**
 * The API errors that stack clients may cause, each with the name of its coverage event. Any other
 * 4xx response fails the simulation.
 */
const refusals: readonly (readonly [RegExp, string])[] = [
  [/(secret|config) '\w+' is in use/, 'a secret or config in use was not removed'],
  [/network \w+ is in use/, 'a network in use was not removed'],
  [/overlap/, 'an overlapping subnet was refused'],
  [/not found/, 'something was removed before its use'],
  [/already exists|name conflicts/, 'a name was taken'],
  [/previous spec/, 'there was nothing to roll back to'],
];

/** A user who deploys and removes services together with their secrets, configs and networks. */
export class StackClient {
  readonly #world: World;
  readonly #http: HttpClient;
  readonly #name: string;
  readonly #operations: readonly StackOperation[];

  constructor(world: World, index: number, operations: readonly StackOperation[]) {
    this.#world = world;
    this.#name = `stack${index}`;
    this.#operations = operations;
    this.#http = new HttpClient(world, this.#name, index);
  }

  /**
   * Runs the client's operations in order, each no earlier than its planned time after `startMs`.
   * Starts none after `untilMs`.
   */
  async run(startMs: number, untilMs: number): Promise<void> {
    const { clock } = this.#world;
    for (const operation of this.#operations) {
      await this.#world.sleep(startMs + operation.atMs - clock.nowMs());
      if (clock.nowMs() >= untilMs) return;
      this.#world.count(`stack operation ${operation.action.kind}`);
      await this.#act(operation);
    }
  }

  /** Asks once for the removal of every service, plain container, secret, config and network, apart from ingress. */
  async removeEverything(): Promise<void> {
    const view = this.#world.manager?.view;
    if (view === undefined) return;
    for (const node of this.#world.nodes) removeContainers(node);
    const targets = [
      ...view.services().map(({ id }) => `/services/${id}`),
      ...view.secrets().map(({ id }) => `/secrets/${id}`),
      ...view.configs().map(({ id }) => `/configs/${id}`),
      ...view.networks().flatMap(({ id, spec }) => (spec.ingress ? [] : `/networks/${id}`)),
    ];
    for (const target of targets) await this.#write('DELETE', target);
  }

  async #act({ id, action }: StackOperation): Promise<void> {
    const { nodes } = this.#world;
    const node = 'node' in action ? nodes.at(-1 - (action.node % nodes.length)) : undefined;
    switch (action.kind) {
      case 'create':
        await this.#create(action.resource, id);
        return;
      case 'remove':
        await this.#remove(action.resource);
        return;
      case 'deploy':
        await this.#deploy(action.name, action.service, id);
        return;
      case 'rollback':
        await this.#rollBack(action.name);
        return;
      case 'removeStack':
        await this.#removeStack(action.name, action.uses);
        return;
      case 'attach':
        if (node !== undefined) attachContainer(this.#world, node, action.resource.name, id);
        return;
      case 'detach':
        if (node !== undefined) removeContainers(node);
    }
  }

  /**
   * Creates or updates a service, first creating its missing secrets, configs and networks. One
   * that can be neither found nor created is omitted.
   */
  async #deploy(name: string, service: StackService, serial: string): Promise<void> {
    const uses: FoundResource[] = [];
    for (const resource of service.uses) {
      const id = (await this.#find(resource)) ?? (await this.#create(resource, serial));
      if (id !== undefined) uses.push({ ...resource, id });
    }
    const found = await this.#inspect(name);
    if (found !== undefined && 'Global' in found.Spec.Mode !== (service.replicas === undefined))
      return;
    const target =
      found === undefined
        ? '/services/create'
        : `/services/${name}/update?version=${found.Version.Index}`;
    const auth = service.image === privateImage ? registryAuth : undefined;
    await this.#write('POST', target, stackServiceBody(name, service, uses), auth);
  }

  async #rollBack(name: string): Promise<void> {
    const found = await this.#inspect(name);
    if (found === undefined) return;
    const query = `version=${found.Version.Index}&rollback=previous&registryAuthFrom=previous-spec`;
    await this.#write('POST', `/services/${name}/update?${query}`, found.Spec);
  }

  async #removeStack(name: string, uses: readonly Resource[]): Promise<void> {
    // As in swarm mode, a name such as `db` also matches the start of an id. `docker stack` never relies on that.
    const isAmbiguous = this.#world.manager?.view.services().some(({ id }) => id.startsWith(name));
    const ref = isAmbiguous ? (await this.#inspect(name))?.ID : name;
    const answer = ref && (await this.#write('DELETE', `/services/${ref}`));
    for (const resource of uses) {
      const isRemoved = await this.#remove(resource);
      if (isRemoved && resource.kind === 'network' && answer?.status === 200)
        this.#world.seen.add('a network was removed right after its service');
    }
  }

  async #create(resource: Resource, serial: string): Promise<string | undefined> {
    const body = resourceBody(resource, serial);
    return idOf(await this.#write('POST', `/${resource.kind}s/create`, body));
  }

  async #find({ kind, name }: Resource): Promise<string | undefined> {
    return idOf(await this.#http.ask('GET', `/${kind}s/${name}`));
  }

  async #remove({ kind, name }: Resource): Promise<boolean> {
    return (await this.#write('DELETE', `/${kind}s/${name}`))?.status === 204;
  }

  async #inspect(name: string): Promise<ServiceJson | undefined> {
    const answer = await this.#http.ask('GET', `/services/${name}`);
    const found = answer?.status === 200 ? (answer.json as ServiceJson) : undefined;
    return found?.Spec.Name === name ? found : undefined;
  }

  /**
   * Sends a write request and traces its result. The request body is not traced, because it may
   * hold secret data.
   */
  async #write(
    method: string,
    target: string,
    body?: object,
    auth?: string,
  ): Promise<Answer | undefined> {
    const world = this.#world;
    const answer = await this.#http.ask(method, target, body, auth);
    const said = answer === undefined ? 'no answer' : `${answer.status} ${answer.text.trim()}`;
    world.trace.add(this.#name, `${method} ${target} -> ${said.slice(0, 160)}`);
    if (answer === undefined || answer.status < 400 || answer.status >= 500) return answer;
    const refusal = refusals.find(([pattern]) => pattern.test(answer.text))?.[1];
    if (refusal === undefined) world.fail('API', `${method} ${target} answered ${said}`);
    else world.seen.add(refusal);
    return answer;
  }
}

interface ServiceJson {
  readonly Version: { readonly Index: number };
  readonly ID: string;
  readonly Spec: { readonly Name: string; readonly Mode: object };
}

function idOf(answer: Answer | undefined): string | undefined {
  if (answer === undefined || answer.status >= 300) return undefined;
  const json = answer.json as { readonly ID?: string; readonly Id?: string };
  return json.ID ?? json.Id;
}
