import type { RequestContext } from '../../common/ports/api-call.ts';
import type { FloatingAddressInfo } from '../http/addresses.ts';

/** The cluster's floating addresses. */
export interface AddressApi {
  list(context: RequestContext): Promise<readonly FloatingAddressInfo[]>;
  /** Stores the address once the nodes have found it free. It does not wait for a holder. Idempotent. */
  add(context: RequestContext, address: string, provider: boolean): Promise<void>;
  remove(context: RequestContext, address: string): Promise<void>;
}
