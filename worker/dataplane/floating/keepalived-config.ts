// The files of the keepalived instance of one floating address.
import { lowestPriority } from './election.ts';
import { floatingLabel, type Placement } from './placement.ts';

export interface InstancePlan extends Placement {
  readonly address: string;
  readonly routerId: number;
  readonly peers: readonly string[];
}

/**
 * A standby takes over after three missed advertisements. The file `elected` also changes when this node outlasts a second
 * holder, which may have pointed the provider at itself.
 */
export function keepalivedConfig(plan: InstancePlan, directory: string, shell: string): string {
  const { address, device } = plan;
  // Without a peer keepalived would use multicast. Packets to the floating address stay on its holder.
  const peers = plan.peers.length > 0 ? plan.peers : [address];
  return `global_defs {
  router_id shoal
  vrrp_version 3
  script_user root
  enable_script_security
  vrrp_higher_prio_send_advert true
}
track_file health {
  file ${directory}/priority
}
vrrp_script lease {
  script "${shell} ${directory}/lease.sh"
  interval 2
  timeout 10
}
vrrp_instance shoal-${address} {
  state BACKUP
  interface ${device}
  virtual_router_id ${plan.routerId}
  priority 1
  advert_int 0.5
  garp_master_delay 1
  garp_master_refresh 5
  unicast_src_ip ${plan.source}
  check_unicast_src
  unicast_peer {
    ${peers.join('\n    ')}
  }
  virtual_ipaddress {
    ${address}/32 dev ${device} label ${floatingLabel(device)}
  }
  track_file {
    health weight 1
  }
  track_script {
    lease
  }
  notify_master "${shell} ${directory}/elected.sh"
  notify_master_rx_lower_pri "${shell} ${directory}/elected.sh"
}
`;
}

/**
 * Once the daemon's lease has expired, the node keeps the address only until another wants it, and never takes it. Its
 * peers may have removed it, and their silence would look like a dead holder.
 */
export function leaseScript({ address, device }: InstancePlan, directory: string): string {
  return `cd ${directory} || exit 1
read -r expiry <lease
read -r now rest </proc/uptime
[ "\${now%.*}" -lt "$expiry" ] && exit 0
echo ${lowestPriority} >expired && mv expired priority
[ -n "$(ip -o address show dev ${device} to ${address}/32)" ]
`;
}

export function electedScript(directory: string): string {
  return `cd ${directory} && cat /proc/uptime >"elected.$$" && mv "elected.$$" elected\n`;
}
