import { proxyKinds } from '../../../common/pure/stacks/proxy-marks.ts';
import { isGranted, type StackScope } from '../../../common/pure/access/stack-scope.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';

/** Records the proxies that an image of a stack token's choice may not configure. The record stays for as long as the image does. */
export function withBarredProxies(
  spec: ServiceSpec,
  scope: StackScope | undefined,
  current: ServiceSpec | undefined,
): ServiceSpec {
  const isSameImage = current?.task?.container?.image === spec.task?.container?.image;
  const kept = isSameImage ? current?.barredProxies : undefined;
  if (scope !== undefined)
    return {
      ...spec,
      barredProxies: (kept ?? proxyKinds).filter((kind) => !isGranted(scope, 'proxy', kind)),
    };
  // A release admits its planned specs again, without the token.
  return spec.barredProxies.length > 0 ? spec : { ...spec, barredProxies: kept ?? [] };
}
