// A service that its project declares, but that is not deployed, reserves no name. Another stack's service may then answer for it.
import { asId } from '../../common/pure/ids.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { namesOn, networksOf } from '../specs/host-sharing.ts';
import type { StoreView } from '../store/view.ts';
import { stackOf } from '../specs/stack.ts';

interface Project {
  readonly stack: string;
  /** The names in the Compose file of the services that are not deployed. */
  readonly missing: readonly string[];
  readonly callers: readonly ServiceSpec[];
}

/** One entry for each missing service whose name leads the callers out of their stack. */
export function borrowedNames(
  view: StoreView,
  { stack, missing, callers }: Project,
): readonly { readonly name: string; readonly cause: string; readonly remedy: string }[] {
  const networks = [...new Set(callers.flatMap(networksOf))];
  return missing.flatMap((name) => {
    const isTaken = (id: string): boolean =>
      view
        .services()
        .some(
          ({ current: { spec } }) =>
            stackOf(spec) !== stack && namesOn(spec, id).includes(name.toLowerCase()),
        );
    const network = view.network(asId<'network'>(networks.find(isTaken) ?? ''))?.spec.name;
    if (network === undefined) return [];
    return {
      name,
      cause: `the service ${name} of the stack ${stack} is not deployed, so that name leads to another stack's service on the network ${network}`,
      remedy: `run "shoal compose up -d ${name}", or remove the service from the project if you mean the other one`,
    };
  });
}
