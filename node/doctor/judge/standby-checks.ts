// The part of the check `kernel` that concerns standbys. A node without a pair needs no DRBD.
import { missingDrbdText } from '../../../common/pure/host/newest-kernel.ts';
import type { DoctorFinding } from '../../../proto/http/doctor-report.ts';
import { fail, on, type Observation } from './observation.ts';

export function judgeDrbd({ nodes }: Observation): DoctorFinding[] {
  return nodes.flatMap(({ name, hasPairs, standbyError, inspection: { value } }) => {
    if (hasPairs !== true || value === undefined) return [];
    if (standbyError)
      return on(name, fail(`the node cannot keep its volumes with a standby: ${standbyError}`, ''));
    const kernel = value.facts.kernelWithoutDrbd;
    if (kernel === '') return [];
    const { cause, remedy } = missingDrbdText(kernel);
    return on(name, fail(cause, remedy));
  });
}

export function describeKernels({ nodes }: Observation): string {
  const text = 'kernel modules and programs are present';
  if (nodes.length < 2 || nodes.every(({ standbyError }) => standbyError === undefined))
    return text;
  const able = nodes.filter(({ standbyError }) => standbyError === '');
  return `${text}; ${able.length} of ${nodes.length} nodes can hold a standby`;
}
