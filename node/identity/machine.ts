// Tells this machine from a copy of its disk, by what a copy does not take along.
import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import type { NetworkInterfaceInfo } from 'node:os';

import { machineStates, type OwnMachine } from '../roles/identity.ts';
import { isShoalDevice } from '../../common/pure/net/data-plane.ts';
import { unlessThrown } from '../../common/pure/errors.ts';

type Interfaces = Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;
type Marks = Pick<OwnMachine, 'uuid' | 'macs' | 'kernel'>;

/** Devices that software creates. Their hardware addresses are random, or the same on a copy. */
const virtualDevice = /^(?:docker|br-|veth|virbr|lx[cd]br|incusbr|cni|cali|flannel|tap|zt|dummy)/;

/** The addresses of the network cards. */
function cardAddresses(interfaces: Interfaces): readonly NetworkInterfaceInfo[] {
  return Object.entries(interfaces)
    .filter(([name]) => !virtualDevice.test(name) && !isShoalDevice(name))
    .flatMap(([, addresses = []]) => addresses)
    .filter(({ mac }) => /[^0:]/.test(mac));
}

/** False for a loopback or tunnel address, which a copy has too. */
export function isOnCard(host: string, interfaces: Interfaces): boolean {
  return cardAddresses(interfaces).some(({ address }) => address === host);
}

export function readMarks(interfaces: Interfaces): Marks {
  const macs = cardAddresses(interfaces).map(({ mac }) => mac);
  const bootId = orEmpty(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8'));
  return {
    uuid: orEmpty(() => readFileSync('/sys/class/dmi/id/product_uuid', 'utf8')),
    macs: [...new Set(macs)].toSorted(),
    // System containers on one host share its boot id.
    kernel: `${bootId} ${orEmpty(() => readlinkSync('/proc/self/ns/net'))}`,
  };
}

/**
 * Compares the machine that last used the identity with this one. The ids are derived, not random,
 * so that they hold even if the identity cannot be saved. A machine that leaves and joins again
 * gets the same id, unless its hardware has changed.
 * @param isInPlace the machine has the node's IP address, and no other manager could admit it. It may then differ in one mark, as after
 *   a cloud has restarted it on another host, or if its card gets a random hardware address at each boot
 */
export function recognizeMachine(
  known: OwnMachine | undefined,
  marks: Marks,
  isInPlace = false,
): OwnMachine {
  const boot = shortHash([known?.boot, marks]);
  // System containers on one host may share its UUID.
  const id = marks.macs.length > 0 ? shortHash([marks.uuid, marks.macs]) : boot;
  if (known === undefined) return { ...marks, id, boot, state: 'holder' };
  if (changedMarks(known, marks) > (isInPlace ? 1 : 0)) return { ...marks, id, boot, state: 'new' };
  return {
    ...known,
    uuid: marks.uuid || known.uuid,
    kernel: marks.kernel,
    boot: marks.kernel === known.kernel ? known.boot : boot,
    macs: marks.macs.length > 0 ? marks.macs : known.macs,
  };
}

function shortHash(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 12);
}

/** Counts the UUID and the cards as one mark each. A mark that either side lacks proves nothing: the network may not be up yet. */
function changedMarks(known: Marks, { uuid, macs, kernel }: Marks): number {
  const hasNewUuid = uuid !== '' && known.uuid !== '' && uuid !== known.uuid;
  const canCompareCards = kernel !== known.kernel && macs.length > 0 && known.macs.length > 0;
  const hasNewCards = canCompareCards && !macs.some((mac) => known.macs.includes(mac));
  return Number(hasNewUuid) + Number(hasNewCards);
}

/** Reads the `machine` of an identity file; undefined if it is absent or invalid. */
export function parseMachine(value: unknown): OwnMachine | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const { id, boot, uuid, kernel, macs, state } = value as Readonly<Record<string, unknown>>;
  if (!Array.isArray(macs) || !machineStates.some((one) => one === state)) return undefined;
  const texts = [id, boot, uuid, kernel, ...(macs as readonly unknown[])];
  return texts.every((text) => typeof text === 'string') ? (value as OwnMachine) : undefined;
}

function orEmpty(read: () => string): string {
  return unlessThrown(() => read().trim()) ?? '';
}
