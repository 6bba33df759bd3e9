import { defineCommand } from '../../src/core/commands/command.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import {
  optional,
  portOption,
  siteGuestOption,
  siteNamesOption,
  siteTemplateOption,
  upstreamAddressOption,
} from '../options/index.ts';
import { type PublishIntent, planPublishing } from './sites/publish.ts';
import { repointPreview, repointResult } from './sites/repoint-cards.ts';
import { takeSiteWords } from './sites/typed-words.ts';

export const proxyAdd = defineCommand({
  name: 'proxy add',
  summary: 'Publish a web site of a guest or an address with a certificate, or point a published one elsewhere',
  examples: ['proxy add wiki.example.org 117 8080', 'proxy add example.org,www.example.org 117 80 template:password'],
  options: {
    domain: siteNamesOption,
    vmid: optional(siteGuestOption),
    port: portOption,
    address: optional(upstreamAddressOption),
    template: optional(siteTemplateOption),
  },
  positional: ['domain', 'vmid', 'port'],
  takeWords: takeSiteWords,
  action: 'proxy.add',
  risk: 'disruptive',
  needsSsh: { verbs: ['proxy.site'] },
  version: 1,
  plan: planPublishing,
  preview: (plan) => {
    if (plan.intent.before) return repointPreview(plan, plan.intent.before);
    return previewCard(plan, [], {
      dangers: [
        {
          code: 'opens-access',
          says: `Everybody who can reach the proxy${plan.intent.password ? ' and has the password' : ''} can then open port ${plan.intent.port} of ${upstreamLabel(plan)}.`,
        },
      ],
      details: [`nginx in ${plan.intent.proxy} gets one new file. Its other sites are not interrupted.`],
    });
  },
  result: (plan, run) => {
    if (plan.intent.before) return repointResult(plan, plan.intent.before, run);
    const { aliases, domain, https, ownCertificate, password } = plan.intent;
    const lines = [describeRenewal(plan.intent)];
    if (aliases) lines.push(`Also under ${aliases.join(', ')}.`);
    if (password) lines.push('The site asks for a password, which is kept in the proxy.');
    const url = `${https || ownCertificate ? 'https' : 'http'}://${domain}`;
    return resultCard(`Published: ${url} is ${upstreamLabel(plan)}`, run, [
      ...lines,
      cardText`To remove it again: ${commandText('proxy remove', { domain })}`,
    ]);
  },
});

const upstreamLabel = ({ intent, target }: Plan<PublishIntent>): string =>
  intent.vmid === null ? intent.address : `${target.id} ${target.name}`;

function describeRenewal({ https, ownCertificate }: PublishIntent): string {
  if (https) return 'The site’s certificate renews by itself.';
  return ownCertificate ? 'Bascule does not renew the certificate of its template.' : 'The site has no certificate.';
}
