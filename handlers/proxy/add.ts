import { domainToUnicode } from 'node:url';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { isNodeCall, type Plan } from '../../src/core/plan.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { notReserved, reachable } from '../parts/checks.ts';
import { refusedAs } from '../parts/guests.ts';
import { ct, domain, port } from '../parts/options.ts';
import { mustBeFree, reached, takenOver } from './parts/site-checks.ts';
import { needsCertificate, publishSteps } from './parts/steps.ts';
import { running, webProxy } from './parts/web-proxy.ts';

type PublishIntent = {
  readonly domain: string;
  readonly vmid: number;
  readonly address: string;
  readonly port: number;
  readonly proxy: string;
  readonly node: string;
  readonly https: boolean;
  /** Its SHA-256. */
  readonly template: string;
};

export const proxyAdd = defineCommand({
  name: 'proxy add',
  summary: 'Publish a web site of a container under a domain, with a certificate',
  examples: ['proxy add wiki.example.org 117 8080'],
  options: { domain, vmid: ct, port },
  positional: ['domain', 'vmid', 'port'],
  action: 'proxy.add',
  risk: 'disruptive',
  version: 1,
  plan,
  preview: (plan) =>
    previewCard(plan, [
      `Everybody who can reach the proxy can then open port ${plan.intent.port} of ${plan.target.id} ${plan.target.name}.`,
      `nginx in ${plan.intent.proxy} gets one new file. Its other sites go on without a break.`,
    ]),
  result: (plan, run) =>
    resultCard(`Published: ${siteUrl(plan)} is ${plan.target.id} ${plan.target.name}`, run, [
      ...(plan.intent.https ? ['Its certificate renews by itself.'] : ['It has no certificate.']),
      `To remove it again: {root}proxy remove domain:${plan.intent.domain}`,
    ]),
});

const siteUrl = ({ intent }: Plan<PublishIntent>): string => `${intent.https ? 'https' : 'http'}://${intent.domain}`;

interface Wanted {
  readonly domain: string;
  readonly vmid: string;
  readonly port: number;
}

async function plan(
  { domain: name, vmid, port: number }: Wanted,
  context: PlanContext,
): Promise<PlanBody<PublishIntent>> {
  const { reader, nodes } = context;
  const what = `${name} was not published`;
  const guest = await reader.findGuest(vmid, 'lxc');
  const label = `${guest.vmid} ${guest.name}`;
  const proxy = await webProxy(context, what);
  if (guest.vmid === proxy.guest.vmid)
    fail('bad-input', { what, why: `${label} is the proxy itself`, next: 'name the container that has the web site' });
  mustBeFree(name, proxy, await reader.guests(), what);
  const site = `site/${reader.name}/${name}`;
  notReserved(context, site, name, what, 'choose another domain, or wait until that request is closed');
  const guards = [await reachable(guest, context, what)];
  running(guest, label, what);
  const [detail, its] = await Promise.all([reader.guestDetail(guest), reader.guestDetail(proxy.guest)]);
  const { address, owner, leads } = await reached({ domain: name, port: number, guest: detail }, proxy, nodes, what);
  const place = { cluster: reader.name, node: proxy.guest.node, vmid: proxy.guest.vmid, mac: its.mac };
  const { template } = proxy.rules;
  const steps = publishSteps(place, { domain: name, guest: guest.vmid, owner, address, port: number, template });
  for (const { call } of steps)
    if (isNodeCall(call) && !needsCertificate(call)) await refusedAs(what, () => nodes.dryRun(call));
  const written = domainToUnicode(name);
  return {
    target: guestTarget(guest, { identity: owner, protected: detail.protection }),
    title: `Publish ${name}: port ${number} of CT ${label}`,
    intent: {
      ...{ domain: name, vmid: guest.vmid, address, port: number, proxy: proxy.label, node: proxy.guest.node },
      ...{ https: template.https, template: template.sha256 },
    },
    guards: [
      ...guards,
      { code: `open:${address}:${number}`, says: `port ${number} of ${label} answers` },
      { code: `site-free:${name}`, says: `no other site has the name ${name}` },
    ],
    observations: [
      ...(written === name ? [] : [{ label: 'Domain', value: written }]),
      { label: 'DNS', value: leads },
      { label: 'Web site', value: `${address}:${number}` },
      { label: 'Certificate', value: template.https ? "from Let's Encrypt" : 'none, as the template says' },
    ],
    risks: takenOver(name, proxy),
    steps,
    reserves: [site],
    locks: [`guest/${reader.name}/${proxy.guest.vmid}`],
  };
}
