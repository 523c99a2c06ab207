import type { AcmeChange, RouteSettingsChange } from '../../../proto/ports/route-api.ts';
import { limits } from '../../../common/pure/limits.ts';
import { directoryOf } from '../../../manager/https/acme-settings.ts';
import { newAcmeSettings, type RouteSettings } from '../../../proto/gen/specs.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { RouteConfig, RouteConfigChange } from '../../../proto/http/routes.ts';
import { trustedList, parseTrustedList } from '../../../common/pure/routes/trusted-proxies.ts';

/** Reads the settings that a request changes. A missing field keeps its value. */
export function readRouteSettings(
  fields: JsonFields<keyof RouteConfigChange>,
): RouteSettingsChange {
  return {
    ...(fields.has('HTTPPort') && { httpPort: fields.count32('HTTPPort') }),
    ...(fields.has('HTTPSPort') && { httpsPort: fields.count32('HTTPSPort') }),
    ...(fields.has('TrustedProxies') && parseTrustedList(fields.texts('TrustedProxies'))),
    ...(fields.has('ProxyProtocolFrom') && {
      proxyProtocolFrom: fields.texts('ProxyProtocolFrom'),
    }),
    ...(fields.has('ClientConnections') && {
      clientConnections: fields.count32('ClientConnections'),
    }),
    ...(fields.has('AccessLog') && { accessLog: fields.flag('AccessLog') }),
    acme: readAcmeChange(fields),
  };
}

function readAcmeChange(fields: JsonFields<keyof RouteConfigChange>): AcmeChange {
  return {
    ...(fields.has('ACMEDirectory') && { directory: fields.text('ACMEDirectory') }),
    ...(fields.has('ACMEAcceptTerms') && { acceptsTerms: fields.flag('ACMEAcceptTerms') }),
    ...(fields.has('ACMEContact') && { contact: fields.text('ACMEContact') }),
    ...(fields.has('ACMETrustedCA') && { trustedCaPem: fields.text('ACMETrustedCA') }),
    retry: fields.flag('ACMERetry'),
  };
}

export function writeRouteSettings(settings: RouteSettings): RouteConfig {
  const { acme = newAcmeSettings() } = settings;
  return {
    HTTPPort: settings.httpPort,
    HTTPSPort: settings.httpsPort,
    TrustedProxies: trustedList(settings),
    ProxyProtocolFrom: settings.proxyProtocolFrom,
    ClientConnections: settings.clientConnections || limits.httpClientConnections,
    ClientConnectionsAuto: settings.clientConnections === 0,
    AccessLog: settings.accessLog,
    ACMEDirectory: acme.directory,
    ACMEDirectoryInUse: directoryOf(acme),
    ACMEAcceptTerms: acme.acceptsTerms,
    ACMEContact: acme.contact,
    ACMETrustedCA: acme.trustedCaPem,
  };
}
