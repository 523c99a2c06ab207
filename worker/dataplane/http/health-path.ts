import { NodeHealth } from '../../../proto/gen/node.ts';
import { healthTexts } from '../node-health.ts';
import { LocalResponse } from './local-response.ts';
import { pathOf } from './request-path.ts';

/** The path at which the proxy answers a load balancer's health check, for any host and method. */
const healthPath = '/.well-known/shoal/health';

/** @param target a request's path and query */
export function isHealthPath(target: string): boolean {
  return target.startsWith(healthPath) && pathOf(target) === healthPath;
}

export function healthResponse(health: NodeHealth): LocalResponse {
  const status = health === NodeHealth.serving ? 200 : 503;
  return new LocalResponse(status, `${healthTexts[health]}\n`, 'Cache-Control: no-store\r\n');
}
