import { nodeProgramStep, nodeProgramUndo } from '../../../src/core/operations/node-verb.ts';
import { type NodeCall, type PlannedStep, RUN_MARKER } from '../../../src/core/plan.ts';
import { nodeCall } from '../../../src/core/verbs/call.ts';

/** The node program does these steps inside the proxy's container. */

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

/** The site is published over http first, since that is how the certificate is fetched, and then over https. */
export function publishSiteSteps(proxy: ProxyLocation, site: NewSite): readonly PlannedStep[] {
  const { domain, aliases, behind, address, port, template } = site;
  // Programs before 1.7.0 know no aliases, not even an empty list.
  const names = { ...containerArgs(proxy), domain, aliases: aliases.length > 0 ? aliases : undefined };
  const settings = { ...names, marker: RUN_MARKER, ...behind, address, port, template: template.text };
  const write = (https: boolean) => nodeCall(proxy, 'proxy.site', { ...settings, https });
  const http = nodeProgramStep(write(false), {
    name: 'site',
    says: `Adding ${domain} to nginx`,
    undo: [nodeProgramUndo(removeSiteCall(proxy, domain, RUN_MARKER), `Removing ${domain} from nginx`)],
  });
  if (!template.https) return [http];
  const certificate = nodeProgramStep(nodeCall(proxy, 'proxy.certificate', names), {
    name: 'certificate',
    says: `Getting a certificate for ${domain}`,
  });
  const https = nodeProgramStep(write(true), { name: 'https', says: `Switching ${domain} to https` });
  return [http, { ...certificate, goesWith: 'site' }, { ...https, goesWith: 'site' }];
}
