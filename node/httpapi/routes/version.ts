import { isJsonObject, type JsonRecord, type JsonValue } from '../../../common/pure/text/json.ts';
import type { EngineCalls } from '../engine-calls.ts';
import type { ApiParts, ProductInfo } from '../parts.ts';
import { jsonReply } from '../reply.ts';
import { apiMinorMin, apiVersionText, oldestMinor } from '../versions.ts';
import { apiEngineMs } from '../limits.ts';
import { type Route, untimedRoute } from '../call.ts';

/**
 * `/version`: the engine's response with Shoal as the first component. If the engine is down,
 * Shoal's own information.
 */
export function versionRoutes({ product }: ApiParts, engine: EngineCalls): readonly Route[] {
  return [
    untimedRoute('GET', '/version', 'monitor', async (call) => {
      const answer = await engine.tryJson(call, apiEngineMs);
      const offered = apiVersionText(engine.offeredMinor());
      const known = 'value' in answer && isJsonObject(answer.value) ? answer.value : undefined;
      return jsonReply(200, mergeVersion(product, known, offered));
    }),
  ];
}

function mergeVersion(
  product: ProductInfo,
  engine: Readonly<Record<string, JsonValue>> | undefined,
  offered: string,
): JsonRecord {
  const components = engine?.['Components'];
  const minimum = engine?.['MinAPIVersion'];
  return {
    ...(engine ?? ownVersion(product)),
    Platform: { Name: `Shoal ${product.version}` },
    Components: [
      shoalComponent(product, offered),
      ...(Array.isArray(components) ? (components as readonly JsonValue[]) : []),
    ],
    ApiVersion: offered,
    MinAPIVersion: apiVersionText(oldestMinor(typeof minimum === 'string' ? minimum : '')),
  };
}

function ownVersion(product: ProductInfo): JsonRecord {
  return {
    Version: product.version,
    GitCommit: product.gitCommit,
    GoVersion: '',
    Os: 'linux',
    Arch: product.arch,
    KernelVersion: product.kernelVersion,
    BuildTime: product.buildTime,
  };
}

function shoalComponent(product: ProductInfo, offered: string): JsonRecord {
  return {
    Name: 'Shoal',
    Version: product.version,
    Details: {
      ApiVersion: offered,
      Arch: product.arch,
      BuildTime: product.buildTime,
      Experimental: 'false',
      GitCommit: product.gitCommit,
      KernelVersion: product.kernelVersion,
      MinAPIVersion: apiVersionText(apiMinorMin),
      NodeVersion: product.nodeVersion,
      Os: 'linux',
    },
  };
}
