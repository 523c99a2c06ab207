// Tells this machine from a copy of its disk, by what a copy does not take along.
import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import type { NetworkInterfaceInfo } from 'node:os';

import { machineStates, type OwnMachine } from '../roles/identity.ts';
import { isShoalDevice } from '../../common/pure/data-plane.ts';
import { unlessThrown } from '../../common/pure/errors.ts';

type Marks = Pick<OwnMachine, 'uuid' | 'macs' | 'kernel'>;

/** Devices that software creates. Their hardware addresses are random, or the same on a copy. */
const virtualDevice = /^(?:docker|br-|veth|virbr|lx[cd]br|incusbr|cni|cali|flannel|tap|zt|dummy)/;

export function readMarks(
  interfaces: Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>,
): Marks {
  const macs = Object.entries(interfaces)
    .filter(([name]) => !virtualDevice.test(name) && !isShoalDevice(name))
    .flatMap(([, addresses = []]) => addresses.map(({ mac }) => mac))
    .filter((mac) => /[^0:]/.test(mac));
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
 */
export function recognizeMachine(known: OwnMachine | undefined, marks: Marks): OwnMachine {
  const boot = shortHash([known?.boot, marks]);
  // System containers on one host may share its UUID.
  const id = marks.macs.length > 0 ? shortHash([marks.uuid, marks.macs]) : boot;
  if (known === undefined) return { ...marks, id, boot, state: 'holder' };
  if (!isSameMachine(known, marks)) return { ...marks, id, boot, state: 'new' };
  return {
    ...known,
    kernel: marks.kernel,
    boot: marks.kernel === known.kernel ? known.boot : boot,
    macs: marks.macs.length > 0 ? marks.macs : known.macs,
  };
}

function shortHash(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 12);
}

/** A mark that either side lacks proves nothing: the network may not be up yet. */
function isSameMachine(known: Marks, { uuid, macs, kernel }: Marks): boolean {
  if (uuid !== '' && known.uuid !== '' && uuid !== known.uuid) return false;
  if (kernel === known.kernel || macs.length === 0 || known.macs.length === 0) return true;
  return macs.some((mac) => known.macs.includes(mac));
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
