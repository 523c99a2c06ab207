import type { ClusterVolume } from '../../proto/http/volumes.ts';

const namedCopies = 4;
const homeNotes = {
  ready: '',
  down: ', which is down',
  removed: ', which was removed',
  missing: ', which has no copy',
  outdated: ', whose copy is outdated',
} as const;

/** Where the volume lives, what is being done to it, and where its other copies are. */
export function volumeFacts({ Home, Operation, Copies }: ClusterVolume): readonly string[] {
  const isBusy = Operation?.State === 'preparing' || Operation?.State === 'stopping';
  const others = Copies.filter(({ State }) => State !== 'home');
  return [
    Home && `home on ${Home.Node}${homeNotes[Home.State]}`,
    isBusy && `${Operation.Kind}${Operation.To && ` to ${Operation.To}`} in progress`,
    ...others.slice(0, namedCopies).map(({ State, Node }) => `${State} copy on ${Node}`),
    others.length > namedCopies && `${others.length - namedCopies} more`,
  ].filter((fact) => typeof fact === 'string');
}
