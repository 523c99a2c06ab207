import { isOver } from '../../../manager/store/task-state.ts';
import type { ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import type { AttachmentRow } from '../../../manager/store/tables/attachments.ts';

/** An IP address that belongs to a task, a service or a network attachment. */
export interface HeldAddress {
  readonly owner: string;
  readonly networkId: string;
  /** The IP address, without a prefix length. */
  readonly address: string;
}

export interface Holders {
  tasks(): Iterable<TaskRow>;
  services(): Iterable<ServiceRow>;
  attachments(): Iterable<AttachmentRow>;
}

/**
 * Lists the IP addresses in use: those of tasks that may still run, of services (virtual IPs) and
 * of network attachments.
 */
export function heldAddresses(rows: Holders): HeldAddress[] {
  const lists = [
    ...[...rows.tasks()].map((task) => ({ id: task.id, list: isOver(task) ? [] : task.addresses })),
    ...[...rows.services()].map(({ id, endpoint }) => ({ id, list: endpoint?.virtualIps ?? [] })),
    ...[...rows.attachments()].map(({ id, address }) => ({ id, list: address ? [address] : [] })),
  ];
  return lists.flatMap(({ id, list }) =>
    list.map(({ networkId, address }) => ({
      owner: id,
      networkId,
      address: withoutPrefix(address),
    })),
  );
}

export function withoutPrefix(cidr: string): string {
  return cidr.split('/')[0] ?? '';
}
