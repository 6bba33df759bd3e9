import { type ApiRow, type RouteCall, requireGuestOnNode } from './call.ts';
import { propertyValue } from './formats.ts';

/** GET …/lxc/ID/interfaces: the addresses inside a running container, here derived from its configuration. */
export function listContainerInterfaces(call: RouteCall): ApiRow[] | null {
  const guest = requireGuestOnNode(call, 'lxc');
  if (!guest.running) return null;
  const rows = [interfaceRow('lo', '00:00:00:00:00:00', '127.0.0.1/8', '::1/128')];
  for (const [key, value] of Object.entries(guest.config)) {
    if (/^net\d+$/.test(key)) rows.push(networkCardRow(String(value)));
  }
  return rows;
}

function networkCardRow(line: string): ApiRow {
  const name = propertyValue(line, 'name') ?? 'eth0';
  const hwaddr = (propertyValue(line, 'hwaddr') ?? '').toLowerCase();
  const ip = propertyValue(line, 'ip');
  const staticAddress = ip?.includes('/') ? ip : undefined;
  return interfaceRow(name, hwaddr, staticAddress);
}

function interfaceRow(name: string, hwaddr: string, inet?: string, inet6?: string): ApiRow {
  const addresses: ApiRow[] = [];
  if (inet) addresses.push(addressRow(inet, 'inet'));
  if (inet6) addresses.push(addressRow(inet6, 'inet6'));
  return { name, hwaddr, 'hardware-address': hwaddr, inet, inet6, 'ip-addresses': addresses };
}

function addressRow(cidr: string, type: string): ApiRow {
  const [address, prefix] = cidr.split('/');
  return { 'ip-address': address, 'ip-address-type': type, prefix };
}
