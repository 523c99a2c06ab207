import { isShoalError, ShoalError } from '../errors.ts';

const leaveAdvice =
  'To use this machine as a node of its own, run "shoal leave --force" here, give it a host name of its own, and join again. To let it take the node over, see "shoal status" on a manager';

/** Why the managers do not let a machine run as the node whose identity it has. */
export type MachineRefusal = 'wait' | 'twin' | 'refused' | 'undecided';

const refusals: Readonly<Record<MachineRefusal, string>> = {
  wait: 'this machine has the identity of a node that another machine holds, and waits until that node is down',
  /** The machine must take a new id, and ask again. */
  twin: 'another machine has the same identity and the same hardware ids as this one',
  refused: `another machine holds the node whose identity this machine has, so this one runs nothing. ${leaveAdvice}`,
  undecided:
    'another machine has also run as this node, and either may have the newer data. This one starts nothing until an admin chooses: see "shoal status" on a manager',
};

/** Stands for an unknown machine, such as the holder of a node whose row was stored before 0.5.0. This id is stored too. */
export const olderMachineId = 'older-release';

export function machineError(machine: MachineRefusal): ShoalError {
  return new ShoalError('failedPrecondition', refusals[machine], { fields: { machine } });
}

/** The refusal in an error of `machineError`; undefined for any other error. */
export function machineRefusalOf(error: unknown): MachineRefusal | undefined {
  const value = isShoalError(error) ? String(error.fields['machine']) : '';
  return Object.hasOwn(refusals, value) ? (value as MachineRefusal) : undefined;
}
