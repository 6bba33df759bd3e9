import type { Guest, GuestDetail } from '../../../src/core/cluster.ts';
import { fail } from '../../../src/core/failure.ts';
import type { NodeReader } from '../../../src/core/nodes.ts';
import type { Risk } from '../../../src/core/plan.ts';
import { refusedAs } from '../../parts/guests.ts';
import { addressOf, type WebProxy } from './web-proxy.ts';

/** What must hold before a web site is published. */

interface Wanted {
  readonly domain: string;
  readonly port: number;
  readonly guest: GuestDetail;
}

/** Where nginx finds the web site, and where its domain leads. Throws when either would fail. */
export async function reached(
  { domain, port, guest }: Wanted,
  proxy: WebProxy,
  nodes: NodeReader,
  what: string,
): Promise<{ readonly address: string; readonly owner: string; readonly leads: string }> {
  const label = `${guest.vmid} ${guest.name}`;
  const address = addressOf(guest);
  const owner = guest.mac;
  if (address === undefined || owner === undefined)
    return fail('conflict', {
      what,
      why: `${label} has no fixed IPv4 address, so nginx cannot find it`,
      next: `give it one in Proxmox: ${label}, Network`,
    });
  const asked = { vmid: proxy.guest.vmid, domain, address, port };
  const { open, addresses } = await refusedAs(what, () => nodes.reached(proxy.guest.node, asked));
  if (!open)
    fail('conflict', {
      what,
      why: `Port ${port} of ${label} does not answer the proxy, at ${address}`,
      next: 'start the web site there, let it listen on all addresses, or give the right port',
    });
  return { address, owner, leads: leadsHere(domain, addresses, proxy, what) };
}

/** Neither a site of ours nor one that somebody else made. */
export function mustBeFree(name: string, { seen, label }: WebProxy, guests: readonly Guest[], what: string): void {
  const ours = seen.sites.find((site) => site.domain === name);
  if (ours && !guests.some(({ vmid }) => vmid === ours.guest))
    fail('conflict', {
      what,
      why: 'It is published already, for a guest that is gone or that you may not see',
      next: `choose another domain, or if that guest is gone: {root}proxy remove domain:${name}`,
    });
  if (ours)
    fail('conflict', {
      what,
      why: `It is published already, for port ${ours.port} of guest ${ours.guest}`,
      next: `if it shall lead elsewhere, remove it first: {root}proxy remove domain:${name}`,
    });
  const other = seen.names.find((each) => each.name === name || each.name === `.${name}`);
  if (other)
    fail('conflict', {
      what,
      why: `Another site of the proxy has this name, in ${other.file}`,
      next: `choose another domain, or remove the name from that file in ${label}`,
    });
}

/** Throws when the certificate, and everybody, would look for the site somewhere else. */
function leadsHere(name: string, addresses: readonly string[], { rules }: WebProxy, what: string): string {
  const [first] = rules.addresses;
  const record = first === undefined ? 'the public address of the proxy' : first;
  if (addresses.length === 0)
    fail('not-found', {
      what,
      why: `DNS knows no address of ${name}`,
      next: `add a DNS record that leads to ${record}, then wait some minutes`,
    });
  if (first === undefined) return `${addresses.join(', ')}; whether that is the proxy was not checked`;
  const elsewhere = addresses.filter((address) => !rules.addresses.includes(address));
  if (elsewhere.length > 0)
    fail('conflict', {
      what,
      why: `${name} leads to ${elsewhere.join(' and ')}, which is not the proxy`,
      next: `correct its DNS records: they must lead to ${rules.addresses.join(' or ')}, and nowhere else`,
    });
  return `leads to the proxy, ${addresses.join(', ')}`;
}

/** nginx prefers a whole name to a wildcard, so a site with one loses this name. */
export function takenOver(name: string, { seen }: WebProxy): readonly Risk[] {
  const rest = name.slice(name.indexOf('.'));
  const wild = seen.names.find(
    (each) =>
      /^\*?\./.test(each.name) && (rest === each.name.replace('*', '') || rest.endsWith(each.name.replace('*', ''))),
  );
  if (!wild) return [];
  const says = `Until now, ${wild.name} in ${wild.file} answers for ${name}. The new site takes over.`;
  return [{ code: 'takes-over-site', says }];
}
