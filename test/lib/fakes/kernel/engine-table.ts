/** The match of the rule that `"bridge-accept-fwmark": "0x1000/0x1000"` adds, as `nft` lists it. */
export const shoalMarkMatch = '& 0x00001000 == 0x00001000';

/** The forwarding rules for docker0 of Engine 29's nftables backend, as `nft -s list table` prints them. */
export function engineTableListing(markMatch?: string): string {
  const rules = [
    'ct state established,related counter accept',
    ...(markMatch ? [`meta mark ${markMatch} counter accept comment "ALLOW FW MARK"`] : []),
    'iifname "docker0" counter accept comment "ICC"',
    'counter drop comment "UNPUBLISHED PORT DROP"',
  ];
  const chain = `\tchain filter-forward-in__docker0 {\n\t\t${rules.join('\n\t\t')}\n\t}`;
  return `table ip docker-bridges {\n${chain}\n}\n`;
}
