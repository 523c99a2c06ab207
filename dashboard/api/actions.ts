import type { ReleaseStart, RollbackRequest } from '../../proto/http/stacks.ts';
import type { Client } from './client.ts';
import type { Node, Service } from './docker-objects.ts';

export async function scaleService(client: Client, id: string, replicas: number): Promise<void> {
  const { Spec, Version } = await client.getExact<Service>(`/services/${id}`);
  const Mode = { Replicated: { Replicas: replicas } };
  await client.post(`/services/${id}/update?version=${Version.Index}`, { ...Spec, Mode });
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

export async function rollBackStack(
  client: Client,
  name: string,
  request: RollbackRequest,
): Promise<ReleaseStart> {
  const response = await client.post(`/shoal/stacks/${encodeURIComponent(name)}/rollback`, request);
  return (await response.json()) as ReleaseStart;
}

export async function setAvailability(
  client: Client,
  id: string,
  Availability: 'active' | 'drain',
): Promise<void> {
  const { Spec, Version } = await client.get<Node>(`/nodes/${id}`);
  await client.post(`/nodes/${id}/update?version=${Version.Index}`, { ...Spec, Availability });
}
