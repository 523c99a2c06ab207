// Compares the guards of two versions of a route.
import { equalBytes } from '../../../common/pure/text/bytes.ts';
import type { ProxyRoute } from '../../../proto/gen/node.ts';
import {
  encodeRouteGuards,
  encodeRouteRules,
  newRouteGuards,
  newRouteRules,
} from '../../../proto/gen/specs.ts';

/** True if both routes admit the same visitors, and remove and set the same request headers. Their limits may differ. */
export function hasSameAccess(one: ProxyRoute, other: ProxyRoute): boolean {
  return isSame(one, other, accessBytes) && isSame(one, other, headerBytes);
}

/** Like `hasSameAccess`, but the limits must be the same too. */
export function hasSameGuards(one: ProxyRoute, other: ProxyRoute): boolean {
  return isSame(one, other, guardBytes) && isSame(one, other, headerBytes);
}

function isSame(
  one: ProxyRoute,
  other: ProxyRoute,
  bytesOf: (route: ProxyRoute) => Uint8Array,
): boolean {
  return one === other || equalBytes(bytesOf(one), bytesOf(other));
}

function guardBytes({ guards }: ProxyRoute): Uint8Array {
  return encodeRouteGuards(guards ?? newRouteGuards());
}

function accessBytes({ guards }: ProxyRoute): Uint8Array {
  const { allow, authSecret, authSecretId, forwardAuth } = guards ?? newRouteGuards();
  return encodeRouteGuards(newRouteGuards({ allow, authSecret, authSecretId, forwardAuth }));
}

function headerBytes({ rules }: ProxyRoute): Uint8Array {
  const { identityHeaders, requestHeaders } = rules ?? newRouteRules();
  return encodeRouteRules(newRouteRules({ identityHeaders, requestHeaders }));
}
