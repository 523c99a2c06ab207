import { capitalize } from '../../common/pure/text/phrases.ts';
import type { Problem } from '../../proto/http/problems.ts';
import {
  isOperating,
  operationName,
  standbyStateText,
  type ClusterVolume,
  type VolumeStandbyInfo,
} from '../../proto/http/volumes.ts';
import type { Live } from '../api/use-live.ts';
import { bytes } from './format.ts';
import { type Health, kindWords, problemHealth } from './health.ts';

const namedCopies = 4;
const homeNotes = {
  ready: '',
  down: ', which is down',
  removed: ', which was removed',
  missing: ', which has no copy',
  outdated: ', whose copy is outdated',
} as const;

/** Where the volume lives, what is being done to it, and where its other copies are. */
export function volumeFacts({
  Home,
  Standby,
  Operation,
  Copies,
}: ClusterVolume): readonly string[] {
  const isBusy = Operation?.State === 'preparing' || Operation?.State === 'stopping';
  const others = Copies.filter(({ State }) => State !== 'home');
  return [
    Home && `home on ${Home.Node}${homeNotes[Home.State]}`,
    Standby && `standby on ${Standby.Node} (${standbyStateText(Standby)})`,
    isBusy && `${operationName(Operation)}${Operation.To && ` to ${Operation.To}`} in progress`,
    ...others.slice(0, namedCopies).map(({ State, Node }) => `${State} copy on ${Node}`),
    others.length > namedCopies && `${others.length - namedCopies} more`,
  ].filter((fact) => typeof fact === 'string');
}

const operationVerbs = {
  move: 'Moving',
  conversion: 'Converting',
  restore: 'Restoring',
  import: 'Importing',
  backup: 'Backing up',
} as const;

/** The operation in progress, or else the kind of the volume's problem, or else whether a service uses it. */
export function volumeHealth(volume: ClusterVolume, problem: Problem | undefined): Health {
  if (volume.Operation && isOperating(volume))
    return {
      tone: 'busy',
      label: volume.Operation.Awaits ? 'waiting' : operationVerbs[operationName(volume.Operation)],
    };
  if (problem !== undefined) {
    const words = kindWords(problem).replace(/^volume /, '');
    return { ...problemHealth(problem), label: capitalize(words) };
  }
  return volume.Services.length > 0
    ? { tone: 'good', label: 'In use' }
    : { tone: 'idle', label: 'Unused' };
}

const standbyTones = {
  creating: 'busy',
  'in-sync': 'good',
  behind: 'warn',
  resyncing: 'busy',
  waiting: 'bad',
  removing: 'busy',
} as const;

export function standbyHealth(standby: VolumeStandbyInfo): Health {
  const label = capitalize(standbyStateText(standby).replace('-', ' '));
  const doubt = { trusted: undefined, unverified: 'warn', different: 'bad' } as const;
  const tone = standby.State === 'waiting' ? undefined : doubt[standby.Check.State];
  return { tone: tone ?? standbyTones[standby.State], label };
}

/** Moves and backups emit no events, so pages poll: often while one is in progress. */
export function volumePollMs(isBusy: boolean): number {
  return isBusy ? 1000 : 10_000;
}

/** A measured size, or why there is none. */
export function sizeText(size: number | undefined, measured: Live<unknown>): string {
  if (size !== undefined) return bytes(size);
  return measured.data === undefined && measured.error === undefined ? 'measuring…' : 'unknown';
}
