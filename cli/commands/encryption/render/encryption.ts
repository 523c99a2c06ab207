import type { EncryptionStatus } from '../../../../proto/http/encryption.ts';
import { renderTable } from '../../../render/table.ts';
import { printable } from '../../../render/text.ts';

export function isWanted({ State }: EncryptionStatus): boolean {
  return State !== 'off' && State !== 'turning-off';
}

/** Completes "traffic between nodes is". */
export function stateText({ State, Step = '', Port }: EncryptionStatus): string {
  const texts = {
    off: 'not encrypted',
    on: `encrypted (WireGuard, ${String(Port)}/udp)`,
    degraded: 'encrypted, but not every node takes part',
    'turning-on': `switching to encrypted: ${Step}`,
    'turning-off': `switching to clear: ${Step}`,
  };
  return texts[State];
}

export function stateLine(status: EncryptionStatus): string {
  return `Traffic between nodes is ${printable(stateText(status))}.\n`;
}

/** Why the last switch went back, and what is wrong now, each with its remedy. */
export function troubleLines(status: EncryptionStatus): readonly string[] {
  const { Failure, Obstacle, Step } = status;
  const troubles = [
    [`encryption stays ${isWanted(status) ? 'on' : 'off'}`, Failure],
    [Step ? 'the switch waits, and continues once this is fixed' : 'encryption fails', Obstacle],
  ] as const;
  return troubles.flatMap(([opening, one]) =>
    one ? [`${opening}: ${printable(one.Cause)}`, `  ${printable(one.Remedy)}`] : [],
  );
}

/** The screen of `encryption status`. */
export function renderEncryption(status: EncryptionStatus): string {
  const nodes = renderTable(
    ['NODE', 'SENDS', 'ERROR'],
    status.Nodes.map(({ Name, Sends, Error = '' }) => [Name, Sends, Error]),
  );
  const trouble = troubleLines(status).map((line) => `${line}\n`);
  return [stateLine(status), nodes, trouble.join('')].filter(Boolean).join('\n');
}
