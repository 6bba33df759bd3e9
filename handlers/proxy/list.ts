import type { Guest } from '../../src/core/cluster.ts';
import { defineCommand, type ReadContext } from '../../src/core/command.ts';
import type { WebSite } from '../../src/core/nodes.ts';
import { count } from '../../src/core/text/format.ts';
import { attempt } from '../parts/guests.ts';
import { addressOf, webProxy } from './parts/web-proxy.ts';

export const proxyList = defineCommand({
  name: 'proxy list',
  summary: 'The web sites on the reverse proxy: the container of each, and which may not work',
  examples: ['proxy list'],
  options: {},
  action: 'proxy.list',
  aliases: ['proxy'],
  risk: 'read',
  async answer(_options, context) {
    const { rules, seen, label } = await webProxy(context, 'The web sites were not listed');
    const guests = await context.reader.guests();
    const shown = await Promise.all(seen.sites.map((site) => isShown(site, guests, context)));
    const sites = seen.sites.filter((_, at) => shown[at]);
    const rows = await Promise.all(sites.map((site) => rowOf(site, guests, rules.template.https, context)));
    const bad = rows.filter(({ trouble }) => trouble !== undefined);
    const others = [...Map.groupBy(seen.names, ({ file }) => file)].map(
      ([file, names]) => `${names.map(({ name }) => name).join(', ')}: ${file}`,
    );
    const all = count(rows.length, 'web site');
    return {
      title:
        bad.length > 0
          ? `${bad.length} of ${all} may NOT work: proxy ${label}`
          : `${rows.length === 0 ? 'No web site published by Bascule' : all}: proxy ${label}`,
      tone: bad.length > 0 ? 'warning' : 'plain',
      ...(bad[0]?.trouble ? { lines: [`Next: ${bad[0].trouble}`] } : {}),
      ...(rows.length > 0
        ? {
            table: {
              columns: ['Domain', 'State', 'Guest', 'Port'],
              rows: [...bad, ...rows.filter((row) => !bad.includes(row))].map(({ cells }) => cells),
            },
          }
        : {}),
      ...(others.length > 0 ? { details: ['Made by others, and never changed by Bascule:', ...others] } : {}),
      footer: `${context.root}proxy add publishes another one`,
    };
  },
});

/** The sites of hidden guests are hidden too. Only a free number surely has no guest, and its site needs removing. */
const isShown = async ({ guest }: WebSite, guests: readonly Guest[], { reader }: ReadContext): Promise<boolean> =>
  guests.some(({ vmid }) => vmid === guest) || reader.vmidFree(guest);

interface Row {
  readonly cells: readonly string[];
  /** What helps. */
  readonly trouble?: string;
}

async function rowOf(
  { domain, guest: vmid, owner, port, address, https }: WebSite,
  guests: readonly Guest[],
  wantsHttps: boolean,
  { reader, root }: ReadContext,
): Promise<Row> {
  const guest = guests.find((each) => each.vmid === vmid);
  const row = (state: string, trouble?: string): Row => ({
    cells: [domain, state, `${vmid} ${guest?.name ?? '?'}`, String(port)],
    ...(trouble === undefined ? {} : { trouble }),
  });
  const again = `${root}proxy remove domain:${domain}, then publish it again`;
  const gone = `${root}proxy remove domain:${domain}`;
  if (!guest) return row('its guest is not found', `if ${vmid} is gone: ${gone}`);
  const detail = await attempt(() => reader.guestDetail(guest));
  // Numbers and addresses are given again: the domain would show somebody else's work.
  if ('value' in detail && detail.value.mac !== owner) return row('ANOTHER guest has this number now', gone);
  if (guest.status !== 'running') return row(`guest ${guest.status}`, `${root}ct start vmid:${vmid}`);
  const now = 'value' in detail ? addressOf(detail.value) : address;
  if (now !== address) return row(`leads to ${address}, but the guest has ${now ?? 'no fixed address'}`, again);
  if (wantsHttps && !https) return row('without https', again);
  return row(https ? 'https' : 'http');
}
