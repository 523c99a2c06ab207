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
    const { ID, Kind, Cause, Remedy } = problem;
    const fail = (cause: string) => cluster.fail('C11', cause, `${ID}: ${Cause} (${Remedy})`);
    let root = problem;
    for (let left = byId.size; root?.CausedBy && left > 0; left -= 1)
      root = byId.get(root.CausedBy);
    if (root === undefined || root.CausedBy) fail('a link that leads nowhere');
    // With a volume's home dead, the first advice is the command that continues from older data.
    const continues =
      Kind === 'volume-home-unavailable' && /^run .* to continue from /.test(Remedy);
    if (!continues && givesUpData.test(Remedy.split(/[,;.] /)[0]))
      fail('the first advice gives up data');
    if (/"shoal [^"]*\|/.test(Remedy)) fail('a command that cannot be pasted');
    const home = /is on (\S+), which is down$/.exec(Cause)?.[1];
    const isHome = ({ Subject }: Problem) => Subject.Type === 'node' && Subject.Name === home;
    if (Kind === 'volume-home-unavailable' && home && !problems?.some(isHome))
      fail('an effect without its cause');
  }
  return problems;
}
