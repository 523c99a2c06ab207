import { canonicalTag, digestOf } from './image-reference.ts';

/** Returns a test of whether an engine could resolve one of `references` to an image. In doubt it says yes. */
export function imageUseTest(
  references: Iterable<string>,
): (image: { readonly id: string; readonly names: readonly string[] }) => boolean {
  const all = [...new Set(references)];
  const keys = new Set(all.map(keyOf));
  const idPrefixes = all.flatMap((one) => /^(?:sha256:)?([0-9a-f]+)$/.exec(one)?.[1] ?? []);
  return ({ id, names }) =>
    keys.has(id) ||
    names.some((name) => keys.has(keyOf(name))) ||
    idPrefixes.some((prefix) => id.startsWith(`sha256:${prefix}`));
}

function keyOf(reference: string): string {
  return digestOf(reference) || canonicalTag(reference);
}
