import type { UnitMemory } from '../../../proto/gen/diagnosis.ts';
import type { DoctorFinding } from '../../../proto/http/doctor-report.ts';
import { eachNode, warn, type Observation, type CheckResult } from './observation.ts';

const mebibyte = 1024 * 1024;
/** The least protection that must be left for a unit's code. */
const codeBytes = 16 * mebibyte;
const effect = 'so a container that leaks memory can take the node down';

/** Checks that `MemoryMin` keeps the code of the daemon and the engine in memory. */
export function judgeMemory(seen: Observation): DoctorFinding[] {
  return eachNode(seen, ({ unitMemory }) => verdictsOf(unitMemory));
}

function verdictsOf(units: readonly UnitMemory[]): CheckResult[] {
  const weak = units.filter(({ minBytes, fixedBytes }) => minBytes < fixedBytes + codeBytes);
  const wanted = (one: UnitMemory): number => (weak.includes(one) ? ampleBytes(one) : one.minBytes);
  const sliceBytes = units.reduce((sum, one) => sum + wanted(one), 0);
  const isSliceWeak = units.some(
    ({ sliceMinBytes }) => sliceMinBytes < Math.min(sliceBytes, Number.MAX_SAFE_INTEGER),
  );
  const commands = [
    ...weak.map((one) => setMin(one.unit, wanted(one))),
    ...(isSliceWeak ? [setMin('system.slice', sliceBytes)] : []),
  ];
  if (commands.length === 0) return [];
  const faults = weak.map(({ unit, minBytes }) =>
    minBytes === 0 ? `${unit} has no MemoryMin` : `${unit} has outgrown its MemoryMin`,
  );
  const fault = faults.join(', ') || 'the MemoryMin of system.slice does not cover its units';
  return [warn(`${fault}, ${effect}`, `run "${commands.join('; ')}"`)];
}

/** Rounded, so that the findings of several nodes can be grouped. Node.js has more code than the engine's programs. */
function ampleBytes({ unit, fixedBytes }: UnitMemory): number {
  const step = 32 * mebibyte;
  return (Math.ceil(fixedBytes / step) + (unit.startsWith('shoal') ? 4 : 2)) * step;
}

function setMin(unit: string, bytes: number): string {
  return `systemctl set-property ${unit} MemoryMin=${Math.ceil(bytes / mebibyte)}M`;
}
