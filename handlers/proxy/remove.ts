import type { Guest } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { WebSite } from '../../src/core/nodes.ts';
import { nodeStep } from '../../src/core/pve/node-operations.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { refusedAs } from '../parts/guests.ts';
import { domain } from '../parts/options.ts';
import { removeCall } from './parts/steps.ts';
import { type WebProxy, webProxy } from './parts/web-proxy.ts';

type RemoveIntent = {
  readonly domain: string;
  readonly vmid: number;
  readonly port: number;
  readonly proxy: string;
  readonly node: string;
};

export const proxyRemove = defineCommand({
  name: 'proxy remove',
  summary: 'Remove a web site from the reverse proxy; its container goes on running',
  examples: ['proxy remove wiki.example.org'],
  options: { domain },
  positional: ['domain'],
  action: 'proxy.remove',
  risk: 'disruptive',
  version: 1,
  plan,
  preview: (plan) =>
    previewCard(plan, [
      `${plan.intent.domain} can no longer be opened. Guest ${plan.intent.vmid} is not changed.`,
      'Its certificate is deleted. To have it back, publish it again.',
    ]),
  result: (plan, run) =>
    resultCard(`Removed from the proxy: ${plan.intent.domain}`, run, [
      `Guest ${plan.intent.vmid} was not changed. The DNS records of the domain still lead to the proxy.`,
    ]),
});

async function plan(
  { domain: name }: { readonly domain: string },
  context: PlanContext,
): Promise<PlanBody<RemoveIntent>> {
  const { reader, nodes } = context;
  const what = `${name} was not removed`;
  const proxy = await webProxy(context, what);
  const site = proxy.seen.sites.find((each) => each.domain === name) ?? unknown(name, proxy, what);
  const guest = await guestOf(site, proxy, context, what);
  const { mac } = await reader.guestDetail(proxy.guest);
  const place = { cluster: reader.name, node: proxy.guest.node, vmid: proxy.guest.vmid, mac };
  const call = removeCall(place, name, site.marker);
  await refusedAs(what, () => nodes.dryRun(call));
  return {
    target: guestTarget(guest),
    title: `Remove ${name} from the proxy`,
    intent: { domain: name, vmid: site.guest, port: site.port, proxy: proxy.label, node: proxy.guest.node },
    guards: [{ code: `site:${name}`, says: `${name} is published` }],
    observations: [{ label: 'Leads to', value: `port ${site.port} of guest ${site.guest}, ${site.address}` }],
    risks: site.edited
      ? [{ code: 'edited-by-hand', says: 'Somebody has changed its file by hand. That change is lost.' }]
      : [],
    steps: [nodeStep(call, { name: 'remove', says: `Removing ${name} from the proxy` })],
    reserves: [],
    locks: [`guest/${reader.name}/${proxy.guest.vmid}`],
  };
}

/** Whose site it is; the proxy when that guest is gone. One that is hidden from the asker cannot lose its site to them. */
async function guestOf(
  site: WebSite,
  proxy: WebProxy,
  { reader, everything }: PlanContext,
  what: string,
): Promise<Guest> {
  const its = ({ vmid }: Guest): boolean => vmid === site.guest;
  const found = (await reader.guests()).find(its);
  if (found) return found;
  return (await everything.guests()).some(its) ? unknown(site.domain, proxy, what) : proxy.guest;
}

function unknown(name: string, { seen, label }: WebProxy, what: string): never {
  const other = seen.names.find((each) => each.name === name);
  if (other)
    fail('forbidden', {
      what,
      why: `It is in ${other.file}, which Bascule did not make`,
      next: `remove it there by hand, in ${label}`,
    });
  return fail('not-found', {
    what,
    why: 'There is no such web site that you may remove',
    next: 'see which there are: {root}proxy list',
  });
}
