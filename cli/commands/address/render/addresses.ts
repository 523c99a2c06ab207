import { shortList } from '../../../../common/pure/text/phrases.ts';
import type { AddressNode, FloatingAddressInfo } from '../../../../proto/http/addresses.ts';
import { renderList } from '../../../render/format.ts';

/** Such as `10.0.0.50 on web1 (standby: web2, web3)`. */
export function addressLine({ Address, Nodes }: FloatingAddressInfo): string {
  const names = (state: AddressNode['State']): string =>
    shortList(Nodes.filter(({ State }) => State === state).map(({ Name }) => Name));
  return `${Address} on ${names('holder') || 'no node'} (standby: ${names('standby') || 'none'})`;
}

export function renderAddresses(
  addresses: readonly FloatingAddressInfo[],
  format?: string,
): string {
  const rows = addresses.flatMap(({ Address, Provider, Nodes }) =>
    Nodes.map(({ Name, State, Reason }) => [
      Provider && format === undefined ? `${Address} (provider)` : Address,
      Name,
      State,
      Reason,
    ]),
  );
  return renderList(['Address', 'Node', 'State', 'Reason'], rows, format);
}
