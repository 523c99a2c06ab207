import { fileReferences } from '../../../common/pure/docker/file-references.ts';
import {
  firstAddress,
  lastAddress,
  parseCidr,
  parseIpv4,
  subnetsOverlap,
} from '../../../common/pure/net/ipv4.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import type { NetworkRow, NodeRow, ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import type { AttachmentRow } from '../../../manager/store/tables/attachments.ts';
import { isLive, isOver } from '../../../manager/store/task-state.ts';
import { Facet, Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { heldAddresses, withoutPrefix } from './holders.ts';
import type { Complain } from './task-rules.ts';

/** The ids of the secrets, configs and networks that a spec names. */
export function resourceIds({ task }: ServiceSpec): string[] {
  const files = fileReferences(task?.container).map(({ id }) => id);
  return [...files, ...(task?.networks ?? []).map(({ target }) => target)];
}

/**
 * Checks invariants N1, N5 and U1 after every change set: addresses and subnets are unique, and
 * nothing that is in use is removed.
 */
export class ResourceRules {
  readonly #complain: Complain;
  readonly #nodes = new Map<string, NodeRow>();
  readonly #networks = new Map<string, NetworkRow>();
  readonly #services = new Map<string, ServiceRow>();
  readonly #tasks = new Map<string, TaskRow>();
  readonly #attachments = new Map<string, AttachmentRow>();
  readonly #files = new Map<string, object>();

  constructor(complain: Complain) {
    this.#complain = complain;
  }

  /** Checks addresses, subnets and references after the events of one change set. */
  note(events: readonly StoreEvent[]): void {
    for (const event of events) this.#follow(event);
    for (const { table, key, after } of events)
      if (table === Table.networks && after === undefined) this.#checkTasksLeft(key);
    const isStatusOnly = ({ kind, facets }: StoreEvent): boolean =>
      kind === 'update' && facets.every((facet) => facet === Facet.status);
    if (events.every(isStatusOnly)) return;
    this.#checkKept(events);
    this.#checkAddresses();
    this.#checkSubnets();
    this.#checkReferences();
  }

  #follow(event: StoreEvent): void {
    const { table, key } = event;
    if (table === Table.nodes) put(this.#nodes, key, event.after);
    else if (table === Table.networks) put(this.#networks, key, event.after);
    else if (table === Table.services) put(this.#services, key, event.after);
    else if (table === Table.tasks) put(this.#tasks, key, event.after);
    else if (table === Table.attachments) put(this.#attachments, key, event.after);
    else if (table === Table.secrets || table === Table.configs) put(this.#files, key, event.after);
  }

  #checkAddresses(): void {
    const owners = new Map<string, string>();
    const held = heldAddresses({
      tasks: () => this.#tasks.values(),
      services: () => this.#services.values(),
      attachments: () => this.#attachments.values(),
    });
    for (const { owner, networkId, address } of held) {
      const key = `${networkId} ${address}`;
      const other = owners.get(key);
      if (other !== undefined) this.#complain('N1', `address ${key} of ${other} and ${owner}`);
      owners.set(key, owner);
      // A task that stops may outlive its network.
      const network = this.#networks.get(networkId);
      if (network !== undefined && !isAssignable(network, address))
        this.#complain('N1', `${address} of ${owner} is no host address of ${network.spec.name}`);
    }
  }

  /** An ended task's addresses are not released while its replacement waits in a full network. */
  #checkKept(events: readonly StoreEvent[]): void {
    const written = events.flatMap((event) =>
      event.table === Table.tasks && event.kind === 'update' && event.facets.includes(Facet.network)
        ? (event.after ?? [])
        : [],
    );
    const served = new Set(written.filter(isLive).map(slotOf));
    for (const ended of written.filter((task) => isOver(task) && task.addresses.length > 0)) {
      const isStarved = (task: TaskRow): boolean =>
        isLive(task) &&
        task.networkError.startsWith('no address') &&
        slotOf(task) === slotOf(ended);
      if (!served.has(slotOf(ended)) && this.#tasks.values().some(isStarved))
        this.#complain('N1', `${ended.id} released addresses that its replacement waits for`);
    }
  }

  #checkSubnets(): void {
    const tunnels = [...this.#nodes.values()].flatMap(({ tunnel }) => tunnel?.address || []);
    if (new Set(tunnels.map(withoutPrefix)).size < tunnels.length)
      this.#complain('N5', `two nodes have one tunnel address: ${tunnels.join()}`);
    const texts = [...this.#networks.values()].flatMap(
      ({ allocation }) => allocation?.subnet || [],
    );
    const subnets = [...texts, ...tunnels.slice(0, 1)].flatMap((text) => parseCidr(text) ?? []);
    if (subnets.some((one, at) => subnets.slice(0, at).some((two) => subnetsOverlap(one, two))))
      this.#complain('N5', `subnets overlap: ${texts.join()}, tunnel ${tunnels[0]}`);
  }

  #checkReferences(): void {
    const uses = [
      ...this.#services.values().map(({ id, current }) => ({ id, ids: resourceIds(current.spec) })),
      ...this.#attachments.values().map(({ id, spec }) => ({ id, ids: [spec.networkId] })),
    ];
    for (const { id, ids } of uses) {
      const gone = ids.find((used) => !this.#files.has(used) && !this.#networks.has(used));
      if (gone !== undefined) this.#complain('U1', `${id} uses ${gone}, which was removed`);
    }
  }

  #checkTasksLeft(networkId: string): void {
    for (const task of this.#tasks.values()) {
      const isOn = task.addresses.some((address) => address.networkId === networkId);
      if (isOn && isLive(task) && this.#services.has(task.serviceId))
        this.#complain('U1', `network ${networkId} was removed under task ${task.id}`);
    }
  }
}

function slotOf({ serviceId, slot, nodeId }: TaskRow): string {
  return `${serviceId}/${slot || nodeId}`;
}

function isAssignable({ allocation }: NetworkRow, text: string): boolean {
  const subnet = parseCidr(allocation?.subnet ?? '');
  const address = parseIpv4(text);
  if (subnet === undefined || address === undefined || text === allocation?.gateway) return false;
  return address > firstAddress(subnet) && address < lastAddress(subnet);
}

function put<Row>(rows: Map<string, Row>, key: string, row: Row | undefined): void {
  if (row === undefined) rows.delete(key);
  else rows.set(key, row);
}
