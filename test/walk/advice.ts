import type { Problem } from '../../proto/http/problems.ts';
import type { WalkCluster } from './cluster.ts';

const givesUpData =
  /--from (?:empty|stale)|--force-new-cluster|cluster rm|volume rm|standby promote/;

/** Reads the problems, and checks invariant C11. Undefined if the cluster does not answer. */
export async function checkedProblems(
  cluster: WalkCluster,
): Promise<readonly Problem[] | undefined> {
  const problems: readonly Problem[] | undefined = await cluster.get('/shoal/problems');
  const byId = new Map(problems?.map((one) => [one.ID, one]));
  for (const problem of problems ?? []) {
    const { ID, Kind, Cause, Remedy, CausedBy } = problem;
    const fail = (cause: string) => cluster.fail('C11', cause, `${ID}: ${Cause} (${Remedy})`);
    let root = problem;
    for (let left = byId.size; root?.CausedBy && left > 0; left -= 1)
      root = byId.get(root.CausedBy);
    if (root === undefined || root.CausedBy) fail('a link that leads nowhere');
    if (givesUpData.test(Remedy.split(/[,;.] /)[0])) fail('the first advice gives up data');
    if (/"shoal [^"]*\|/.test(Remedy)) fail('a command that cannot be pasted');
    if (Kind === 'volume-home-unavailable' && Cause.endsWith('which is down') && !CausedBy)
      fail('an effect without its cause');
  }
  return problems;
}
