import type { EngineApi } from '../../../common/ports/engine-api.ts';
import { ShoalError } from '../../../common/pure/errors.ts';

/** A container inherits its image's labels and variables, which only a node can read. @throws ShoalError if they configure a barred proxy */
export async function checkImageProxies(
  engine: EngineApi,
  image: string,
  barred: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (barred.length === 0) return;
  const kind = (await engine.inspectImage(image, signal)).Proxies?.find((one) =>
    barred.includes(one),
  );
  if (kind === undefined) return;
  throw new ShoalError(
    'engineRefused',
    `the image has a LABEL or ENV line for ${kind}, which can claim the host names of other stacks: remove it, or deploy with the grant proxy:${kind}`,
  );
}
