import type { RouteSettings } from '../../../proto/gen/specs.ts';
import type { JsonFields } from '../../../proto/http/json-fields.ts';

/** Reads the settings that a request changes. A missing field keeps its value. */
export function readRouteSettings(fields: JsonFields): Partial<RouteSettings> {
  return {
    ...(fields.has('HTTPPort') && { httpPort: fields.count32('HTTPPort') }),
    ...(fields.has('HTTPSPort') && { httpsPort: fields.count32('HTTPSPort') }),
    ...(fields.has('TrustedProxies') && { trustedProxies: fields.texts('TrustedProxies') }),
    ...(fields.has('AccessLog') && { accessLog: fields.flag('AccessLog') }),
  };
}

export function writeRouteSettings(settings: RouteSettings): object {
  return {
    HTTPPort: settings.httpPort,
    HTTPSPort: settings.httpsPort,
    TrustedProxies: settings.trustedProxies,
    AccessLog: settings.accessLog,
  };
}
