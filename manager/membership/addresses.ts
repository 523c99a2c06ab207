/**
 * Returns a manager's Raft address, which uses the port after its cluster port.
 * @param address the manager's cluster address, host:port.
 */
export function consensusAddress(address: string): string {
  const at = address.lastIndexOf(':') + 1;
  return `${address.slice(0, at)}${Number(address.slice(at)) + 1}`;
}
