import { refused } from '../../../common/pure/errors.ts';
import { whyTooSmall } from '../../../common/pure/standby/standby-size.ts';
import { adoptionOf } from '../../volumes/rules/adoption.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { reservedBytes, type Sizes } from '../rules/wanted.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { askNodes } from '../../volumes/api/survey.ts';
import type { NodeAccess } from '../../leader/node-step.ts';

/** Names the plain volumes whose data does not fit their size. One that cannot be measured in time is left to its conversion. */
export async function oversizedVolumes(
  nodes: NodeAccess,
  sizes: Sizes,
): Promise<readonly string[]> {
  const { view, signal } = nodes;
  const check = async ([name, bytes]: readonly [string, number]): Promise<string[]> => {
    const row = volumeRow(view, name);
    const found = row ? { node: homeNode(view, row) } : adoptionOf(view, name);
    const node = 'node' in found ? found.node : undefined;
    if (node === undefined || reservedBytes(view, name) > 0) return [];
    const answers = await askNodes(nodes, [node], { names: [name], measure: true }, signal);
    const answer = answers.get(node.id);
    const usage = typeof answer === 'object' ? answer[0]?.usage : undefined;
    const why = usage && whyTooSmall(bytes, usage.sizeBytes);
    return why ? [`volume ${name} cannot get a standby: ${why}`] : [];
  };
  return (await Promise.all([...sizes].map(check))).flat();
}

/** @throws ShoalError `failedPrecondition` */
export async function checkDataFits(nodes: NodeAccess, sizes: Sizes): Promise<void> {
  const [first] = await oversizedVolumes(nodes, sizes);
  if (first !== undefined) throw refused(first);
}
