import { hasCredentials, loginRegistryOf } from '../../../common/pure/images/registry-auth.ts';
import { newFetchImageRequest, type FetchImageRequest } from '../../../proto/gen/images.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';
import { pinnedImage } from './image-pin.ts';

/** The service's own login wins over the cluster's, as for its tasks. */
export function fetchRequestOf(view: StoreView, spec: ServiceSpec): FetchImageRequest {
  const image = pinnedImage(view, spec);
  const { registryAuth: own = '', pushedImage = false } = spec.task?.container ?? {};
  const hasNoUse = pushedImage || hasCredentials(own);
  const [login] = hasNoUse ? [] : view.named(Table.registryLogins, loginRegistryOf(image));
  return newFetchImageRequest({ image, pushedImage, registryAuth: login?.spec.auth ?? own });
}

export function imageOf(spec: ServiceSpec): string {
  return spec.task?.container?.image ?? '';
}
