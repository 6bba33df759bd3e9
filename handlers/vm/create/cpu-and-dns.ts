import type { DnsSettings } from '../../../src/core/cluster/networks.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { VmSource } from './source.ts';

const BELOW_V3 = /^(?:kvm64|qemu64|x86-64-v2(?:-AES)?)$/;
/** This matches `Rocky-10-GenericCloud`, `CentOS-Stream-GenericCloud-x86_64-10-latest`, `OL10U0` and `alma10`. */
const ENTERPRISE_LINUX_10 = /(?:^|[^a-z])(?:rhel|rocky|alma|centos|oracle|ol(?=\d))(?:x86_64|[a-z_-])*10(?!\d)/i;

/** RHEL 10 and its rebuilds do not boot below x86-64-v3, apart from AlmaLinux's build for v2. Only names tell them. */
export function chooseCpuType(source: VmSource, configured: string): string {
  if (source.kind !== 'image' || !BELOW_V3.test(configured)) return configured;
  const file = source.image.url.replace(/.*\//, '');
  const needsV3 = ENTERPRISE_LINUX_10.test(`${source.name} ${file}`) && !file.includes('x86_64_v2');
  return needsV3 ? 'x86-64-v3' : configured;
}

/**
 * A VM without DNS settings gets those of its node at each start. On a node with others, cloud-init then takes it for a
 * new machine, and makes new host keys (qemu-server 9.2, source). So those of its first node are written into it.
 */
export async function chooseVmDns(node: string, { defaults, everything }: PlanContext): Promise<DnsSettings> {
  const { nameserver, searchdomain } = defaults.ct;
  if (nameserver && searchdomain) return { nameserver, searchdomain };
  const ofNode = await everything.nodeDns(node);
  // Proxmox joins the whole text to the VM's name. A node lists all its domains since pve-manager 9.2.35 (source).
  const firstDomain = ofNode.searchdomain?.match(/\S+/)?.[0];
  return { nameserver: nameserver || ofNode.nameserver, searchdomain: searchdomain || firstDomain };
}
