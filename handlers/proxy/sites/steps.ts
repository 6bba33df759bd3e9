import { nodeProgramStep, nodeProgramUndo } from '../../../src/core/operations/node-verb.ts';
import { type NodeCall, type PlannedStep, RUN_MARKER } from '../../../src/core/plans/plan.ts';
import { nodeCall } from '../../../src/core/verbs/call.ts';

/** Proxy/Sites.pm of the node program does these steps. If one fails, nginx keeps its previous configuration. */

export interface ProxyLocation {
  readonly cluster: string;
  readonly node: string;
  readonly vmid: number;
  readonly mac?: string | undefined;
}

export interface NewSite {
  readonly domain: string;
  readonly aliases: readonly string[];
  /** The guest and its MAC address. A site that leads to a plain address has neither. */
  readonly behind: { readonly guest: number; readonly owner: string } | undefined;
  readonly address: string;
  readonly port: number;
  readonly template: { readonly text: string; readonly https: boolean };
}

const containerArgs = ({ vmid, mac }: ProxyLocation) => (mac ? { vmid, mac } : { vmid });

/** The marker makes it remove only what that run published. */
export const removeSiteCall = (proxy: ProxyLocation, domain: string, marker: string) =>
  nodeCall(proxy, 'proxy.remove', { ...containerArgs(proxy), domain, marker });

/** Such a call has no dry run, since the certificate is not there yet. */
export const needsCertificate = (call: NodeCall): boolean => call.verb === 'proxy.site' && call.args.https;

/** An empty list is left out, as in stored plans, whose approvals depend on it. */
const nameArgs = (proxy: ProxyLocation, { domain, aliases }: NewSite) => ({
  ...containerArgs(proxy),
  domain,
  aliases: aliases.length > 0 ? aliases : undefined,
});

function writeSiteCall(proxy: ProxyLocation, site: NewSite, marker: string, https: boolean) {
  const { behind, address, port, template } = site;
  const settings = { ...nameArgs(proxy, site), marker, ...behind, address, port, template: template.text };
  return nodeCall(proxy, 'proxy.site', { ...settings, https });
}

/** The node program overwrites a site's file only for the marker that it has, so the site keeps that of its first run. */
export const rewriteSiteCall = (proxy: ProxyLocation, site: NewSite, marker: string) =>
  writeSiteCall(proxy, site, marker, site.template.https);

export function repointSiteStep(proxy: ProxyLocation, before: NewSite, after: NewSite, marker: string): PlannedStep {
  const says = ({ domain, address, port }: NewSite) => `Pointing ${domain} to ${address}:${port}`;
  return nodeProgramStep(rewriteSiteCall(proxy, after, marker), {
    name: 'site',
    says: says(after),
    undo: [nodeProgramUndo(rewriteSiteCall(proxy, before, marker), `${says(before)} again`)],
  });
}

/** The site is published over http first, since that is how the certificate is fetched, and then over https. */
export function publishSiteSteps(proxy: ProxyLocation, site: NewSite): readonly PlannedStep[] {
  const { domain, template } = site;
  const write = (https: boolean) => writeSiteCall(proxy, site, RUN_MARKER, https);
  const http = nodeProgramStep(write(false), {
    name: 'site',
    says: `Adding ${domain} to nginx`,
    undo: [nodeProgramUndo(removeSiteCall(proxy, domain, RUN_MARKER), `Removing ${domain} from nginx`)],
  });
  if (!template.https) return [http];
  const certificate = nodeProgramStep(nodeCall(proxy, 'proxy.certificate', nameArgs(proxy, site)), {
    name: 'certificate',
    says: `Getting a certificate for ${domain}`,
  });
  const https = nodeProgramStep(write(true), { name: 'https', says: `Switching ${domain} to https` });
  return [http, { ...certificate, goesWith: 'site' }, { ...https, goesWith: 'site' }];
}
