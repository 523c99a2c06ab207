// The classic image store names an image by the digest of its config, and the containerd image store by that of its manifest or index.
import { isShoalError } from '../../pure/errors.ts';
import { decodeUtf8 } from '../../pure/text/utf8.ts';
import { JsonFields } from '../../pure/text/json-fields.ts';
import { parseUntrustedJson } from '../../pure/text/json.ts';

/** Size of a config, a manifest or an index, and the manifests of one index. */
export const maxDocumentBytes = 8_388_608;
const maxManifests = 256;

/** Checks that an archive holds the image with a given id, by the digests of its JSON documents. An engine checks the layers against the config. */
export class ImageIdentity {
  readonly imageId: string;
  readonly #digest: (bytes: Uint8Array) => string;
  /** The digest of each config, by the name of its entry. */
  readonly #configs = new Map<string, string>();
  /** The digests that each manifest or index names, by its own digest. */
  readonly #children = new Map<string, readonly string[]>();

  constructor(imageId: string, digest: (bytes: Uint8Array) => string) {
    this.imageId = imageId;
    this.#digest = digest;
  }

  /** Takes an entry's content, which may be a layer. */
  add(name: string, content: Uint8Array): void {
    if (!/^\s*\{/.test(String.fromCodePoint(...content.subarray(0, 64)))) return;
    try {
      const document = new JsonFields(parseUntrustedJson(decodeUtf8(content)));
      if (document.child('rootfs') !== undefined) {
        this.#configs.set(name, this.#digest(content));
        return;
      }
      const named = [document.child('config'), ...document.children('manifests')];
      const digests = named.slice(0, maxManifests).map((one) => one?.text('digest') ?? '');
      this.#children.set(this.#digest(content), digests.filter(isDigest));
    } catch (error) {
      if (!isShoalError(error)) throw error;
    }
  }

  /** True if the id is the digest of this entry. */
  isConfig(name: string): boolean {
    return this.#configs.get(name) === this.imageId;
  }

  /** True if the id is the digest of a manifest or an index that leads to this entry. */
  leadsTo(name: string): boolean {
    const reached = new Set([this.imageId]);
    for (const digest of reached)
      for (const child of this.#children.get(digest) ?? []) reached.add(child);
    return reached.has(this.#configs.get(name) ?? '');
  }
}

export function isDigest(text: string): boolean {
  return /^sha256:[0-9a-f]{64}$/.test(text);
}
