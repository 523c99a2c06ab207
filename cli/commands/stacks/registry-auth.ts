import { loginRegistryOf } from '../../../common/pure/images/registry-auth.ts';
import type { ReleaseRequest } from '../../../proto/http/release-request.ts';
import type { Recipe } from '../../compose/build/recipes.ts';
import { textAt } from '../../render/json-fields.ts';
import type { DockerHost } from '../images/build/host.ts';

/** `--with-registry-auth`: gives each service whose image is not built the client's login for its own registry. */
export async function withLogins(
  docker: DockerHost,
  { Services, built }: Pick<ReleaseRequest, 'Services'> & { readonly built: readonly Recipe[] },
  signal: AbortSignal,
): Promise<ReleaseRequest['Services']> {
  const registries = Services.map(({ Spec }) => {
    const image = textAt(Spec, 'TaskTemplate', 'ContainerSpec', 'Image');
    return built.some(({ tags }) => tags.includes(image)) ? undefined : loginRegistryOf(image);
  });
  const logins = new Map<string | undefined, string | undefined>();
  for (const registry of new Set(registries))
    if (registry !== undefined) logins.set(registry, await docker.login(registry, signal));
  return Services.map((one, index) => ({ ...one, RegistryAuth: logins.get(registries[index]) }));
}
