/** How many of the new hosts of `cluster up` become managers. */
import { counted } from '../../../common/pure/text/phrases.ts';
import { CliError } from '../context.ts';
import type { Member } from './membership.ts';
import type { Host } from './survey.ts';

/** From this many nodes on, a cluster gets five managers. */
const largeClusterNodes = 20;

function deadManagers(members: readonly Member[]): readonly Member[] {
  return members.filter(
    ({ manager, state }) =>
      manager !== undefined && manager.reachability !== 'reachable' && state !== 'ready',
  );
}

/** Members keep their roles. By default, new hosts become managers only if that leaves an odd number. */
export function countNewManagers(
  members: readonly Member[],
  freshCount: number,
  wanted: number | undefined,
): number {
  const present = members.filter(({ manager }) => manager !== undefined).length;
  const nodes = members.length + freshCount;
  if (wanted === undefined)
    return Math.max(0, oddUpTo(Math.min(usualManagers(nodes), present + freshCount)) - present);
  const refusal = (cause: string): CliError =>
    new CliError(`--managers ${wanted} ${cause}\nnothing was changed`);
  if (wanted > nodes) throw refusal(`is more than the number of nodes, ${nodes}`);
  if (wanted < present - deadManagers(members).length || wanted > present + freshCount)
    throw refusal(
      `needs a node to change its role. Do that with "shoal node ${wanted < present ? 'demote' : 'promote'}"`,
    );
  return Math.max(0, wanted - present);
}

/** How many managers the cluster has lost: those that are dead and have no replacement yet, or the one whose removal has left an even number. */
export function countVacancies(members: readonly Member[], wanted: number | undefined): number {
  const present = members.filter(({ manager }) => manager !== undefined).length;
  const dead = deadManagers(members).length;
  if (present === 0) return 0;
  return Math.max(0, (wanted ?? oddUpTo(dead === 0 ? present + 1 : present)) - (present - dead));
}

export function removalAdvice(members: readonly Member[]): readonly string[] {
  return deadManagers(members).map(
    ({ id, hostname }) =>
      `the manager ${hostname || id} is down, and counts against the quorum until it returns or you run "shoal cluster rm ${id}"`,
  );
}

function oddUpTo(count: number): number {
  return count - (1 - (count % 2));
}

function usualManagers(nodes: number): number {
  return nodes >= largeClusterNodes ? 5 : nodes >= 3 ? 3 : 1;
}

/** Says how a cluster that has grown gets as many managers as a new one of its size. */
export function promotionAdvice(
  members: readonly Member[],
  fresh: readonly Host[],
  newManagers: readonly Host[],
): readonly string[] {
  const count = members.filter(({ manager }) => manager !== undefined).length + newManagers.length;
  const usual = usualManagers(members.length + fresh.length);
  const workers = [
    ...members.filter(({ manager, state }) => manager === undefined && state === 'ready'),
    ...fresh.filter((host) => !newManagers.includes(host)),
  ];
  if (count >= usual || count + workers.length < usual) return [];
  const names = workers.slice(0, usual - count).map(({ hostname }) => hostname);
  return [
    `the cluster will have ${counted(count, 'manager')}. To get ${usual}, which tolerate more failures, run "shoal node promote ${names.join(' ')}" afterwards`,
  ];
}
