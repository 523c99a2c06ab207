import { readFileSync } from 'node:fs';

import { Refusal } from './nftables.ts';

/**
 * What `nft -a -s list table ip docker-bridges` printed beside Engine 29.7.2, before Shoal added its rules.
 * @param bridges whether that engine or Engine 20.10 created the bridges of Shoal
 */
export function recordedEngineTable(bridges: 'new' | 'old'): string {
  const path = `../../../testdata/engine-29/nftables-${bridges}-bridges.txt`;
  return readFileSync(new URL(path, import.meta.url), 'utf8');
}

/** Applies a script of `insert rule` and `delete rule` commands to a listing. */
export function editEngineTable(listing: string, script: string): string {
  const lines = listing.split('\n');
  for (const command of script.trim().split('\n')) {
    const [verb, , , , chain, ...words] = command.split(' ');
    const rule = words.join(' ');
    const start = lines.findIndex((line) => line.startsWith(`\tchain ${chain ?? ''} {`));
    const index = verb === 'insert' ? start + 2 : lines.findIndex((line) => line.endsWith(rule));
    if (start < 0 || index < start) throw new Refusal('No such file or directory');
    if (verb === 'insert') lines.splice(index, 0, `\t\t${rule} # handle ${9000 + lines.length}`);
    else lines.splice(index, 1);
  }
  return lines.join('\n');
}
