import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import type { PlannedStandby } from '../../../../proto/http/standbys.ts';

/** One line of a plan. */
export function standbyLine(planned: PlannedStandby): string {
  const { Volume, Action, Home, Standby, Size, Stops, State } = planned;
  const where = `volume ${Volume} on ${Home}, standby on ${Standby}`;
  const size = `${humanBytes(Size)} on each`;
  const verb = Stops.length === 1 ? 'stops' : 'stop';
  const stop = Stops.length > 0 ? `, and ${Stops.join(', ')} ${verb} for the last pass` : '';
  return {
    create: `+ ${where}: reserves ${size}`,
    convert: `~ ${where}: reserves ${size}; its data is copied${stop}`,
    grow: `~ ${where}: grows to ${size}; no downtime`,
    keep: `= ${where}: ${size}, ${State}`,
    remove: `- ${where}: becomes a plain volume; its data is copied${stop}`,
    verify: `= ${where}: compares ${size}; no downtime`,
    promote: `~ volume ${Volume}: the copy on ${Home} counts, and the one on ${Standby} is given up`,
  }[Action];
}
