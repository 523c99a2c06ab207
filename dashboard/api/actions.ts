import type { Node, Service } from '../../proto/http/docker-objects.ts';
import { type Client, exactInteger } from './client.ts';

export async function scaleService(client: Client, id: string, replicas: number): Promise<void> {
  const { Spec, Version } = await client.getExact<Service>(`/services/${id}`);
  const Mode = { Replicated: { Replicas: replicas } };
  await client.post(`/services/${id}/update?version=${Version.Index}`, { ...Spec, Mode });
}

export async function restartService(client: Client, id: string): Promise<void> {
  const { Spec, Version } = await client.getExact<Service>(`/services/${id}`);
  const count = Spec.TaskTemplate.ForceUpdate ?? 0;
  const next = BigInt.asUintN(64, BigInt(typeof count === 'number' ? count : count.rawJSON) + 1n);
  const TaskTemplate = { ...Spec.TaskTemplate, ForceUpdate: exactInteger(next) };
  await client.post(`/services/${id}/update?version=${Version.Index}`, { ...Spec, TaskTemplate });
}

/** The manager's warnings about an image, with that image as the service stores it. */
export interface ImageWarnings {
  readonly image: string | undefined;
  readonly warnings: readonly string[];
}

/** Fails if the image has changed since `shown` was read. Other changes since then are kept. */
export async function changeImage(
  client: Client,
  shown: Service,
  Image: string,
): Promise<ImageWarnings> {
  const { Spec, Version } = await client.getExact<Service>(`/services/${shown.ID}`);
  const { ContainerSpec } = Spec.TaskTemplate;
  if (ContainerSpec?.Image !== shown.Spec.TaskTemplate.ContainerSpec?.Image)
    throw new Error(
      `the image has just changed to ${ContainerSpec?.Image}. Cancel, and open the dialog again to replace it.`,
    );
  const TaskTemplate = { ...Spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Image } };
  // `docker stack deploy` can keep the running image if this label equals the image of its file.
  const label = 'com.docker.stack.image';
  const Labels =
    Spec.Labels?.[label] === undefined ? Spec.Labels : { ...Spec.Labels, [label]: Image };
  const path = `/services/${shown.ID}/update?version=${Version.Index}&resolveImage=1`;
  const response = await client.post(path, { ...Spec, Labels, TaskTemplate });
  const { Warnings } = (await response.json()) as { readonly Warnings: readonly string[] | null };
  const stored = await client.get<Service>(`/services/${shown.ID}`);
  return { image: stored.Spec.TaskTemplate.ContainerSpec?.Image, warnings: Warnings ?? [] };
}

/** Fails if the service has changed since `service` was read, because the previous spec is then another. */
export async function rollBackService(
  client: Client,
  { ID, Version, Spec }: Service,
): Promise<void> {
  const query = `version=${Version.Index}&rollback=previous&registryAuthFrom=previous-spec`;
  await client.post(`/services/${ID}/update?${query}`, Spec);
}

export async function promoteService(client: Client, id: string): Promise<void> {
  await client.post(`/shoal/services/${id}/promote`, {});
}

export async function setAvailability(
  client: Client,
  id: string,
  Availability: 'active' | 'drain',
): Promise<void> {
  const { Spec, Version } = await client.get<Node>(`/nodes/${id}`);
  await client.post(`/nodes/${id}/update?version=${Version.Index}`, { ...Spec, Availability });
}
