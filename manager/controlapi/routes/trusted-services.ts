import { refuseInput } from '../../../common/pure/errors.ts';
import { predefinedNetworkIds } from '../../../common/pure/net/network-kinds.ts';
import { attachmentsOf } from '../../allocator/attachments.ts';
import { routeSettingsOf } from '../../specs/routes/routes.ts';
import type { StoreView } from '../../store/view.ts';
import { serviceNamed } from '../services/service.ts';

const maxTrustedServices = 32;

/**
 * Checks the services that become trusted proxies. One that is trusted already passes, even if it is removed for now.
 *
 * @throws ShoalError `invalidArgument`
 */
export function checkTrustedServices(view: StoreView, names: readonly string[]): void {
  if (names.length > maxTrustedServices)
    refuseInput(`at most ${maxTrustedServices} services can be trusted proxies`);
  const known = routeSettingsOf(view).trustedServices;
  for (const name of names.filter((one) => !known.includes(one))) {
    const subject = `invalid trusted proxy ${JSON.stringify(`service:${name.slice(0, 100)}`)}`;
    const spec = serviceNamed(view, name)?.current.spec;
    if (spec?.name !== name)
      refuseInput(
        `${subject}: there is no such service; give its name as "shoal service ls" shows it`,
      );
    if (spec.task?.networks.some(({ target }) => target === predefinedNetworkIds.host))
      refuseInput(
        `${subject}: it is on the host network, where every program of its node has its address; attach it to an overlay network instead`,
      );
    const attached = attachmentsOf(view, spec);
    if (attached.kind === 'missing' || attached.networks.length === 0)
      refuseInput(
        `${subject}: its tasks have no address of the cluster; attach it to an overlay network`,
      );
  }
}
