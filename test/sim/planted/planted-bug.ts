import type { FaultKind, SimOptions } from '../runner/options.ts';
import type { PlantedParts } from './planted-parts.ts';

/** A deliberately buggy component, and the invariants that may detect it. */
export interface PlantedBug {
  readonly name: string;
  readonly invariants: readonly string[];
  /** The faults that must be injected for the bug to show. */
  readonly faults?: readonly FaultKind[];
  /** Other simulation options that the bug needs in order to show. */
  readonly changes?: Partial<SimOptions>;
  readonly parts: () => PlantedParts;
}
