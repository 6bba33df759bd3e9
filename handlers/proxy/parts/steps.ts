import { MARKER, type NodeCall, type PlannedStep } from '../../../src/core/plan.ts';
import { nodeStep, nodeUndo } from '../../../src/core/pve/node-operations.ts';
import { MINUTE } from '../../../src/core/time-units.ts';

/** The node program does these steps inside the proxy's container. */

export interface ProxyPlace {
  readonly cluster: string;
  readonly node: string;
  readonly vmid: number;
  readonly mac?: string | undefined;
}

export interface NewSite {
  readonly domain: string;
  readonly guest: number;
  /** The MAC address of the guest. */
  readonly owner: string;
  readonly address: string;
  readonly port: number;
  readonly template: { readonly text: string; readonly https: boolean };
}

function proxyCall(
  { cluster, node, vmid, mac }: ProxyPlace,
  verb: string,
  args: NodeCall['args'],
  seconds: number,
): NodeCall {
  const container: NodeCall['args'] = mac ? { vmid, mac } : { vmid };
  return { cluster, node, verb, args: { ...container, ...args }, seconds };
}

/** The marker makes it remove only what that run published. */
export const removeCall = (proxy: ProxyPlace, domain: string, marker: string): NodeCall =>
  proxyCall(proxy, 'proxy.remove', { domain, marker }, 2 * MINUTE);

/** Such a call has no dry run, since the certificate is not there yet. */
export const needsCertificate = ({ args }: NodeCall): boolean => args['https'] === true;

/** The site is published over http first, since that is how the certificate is fetched, and then over https. */
export function publishSteps(proxy: ProxyPlace, site: NewSite): readonly PlannedStep[] {
  const { domain, guest, owner, address, port, template } = site;
  const write = (https: boolean): NodeCall => ({
    ...proxyCall(
      proxy,
      'proxy.site',
      { domain, marker: MARKER, guest, owner, address, port, template: template.text, https },
      2 * MINUTE,
    ),
    asIs: ['template'],
  });
  const http = nodeStep(write(false), {
    name: 'site',
    says: `Adding ${domain} to nginx`,
    undo: [nodeUndo(removeCall(proxy, domain, MARKER), `Removing ${domain} from nginx`)],
  });
  if (!template.https) return [http];
  const certificate = nodeStep(proxyCall(proxy, 'proxy.certificate', { domain }, 5 * MINUTE), {
    name: 'certificate',
    says: `Getting a certificate for ${domain}`,
  });
  const https = nodeStep(write(true), { name: 'https', says: `Switching ${domain} to https` });
  return [http, { ...certificate, goesWith: 'site' }, { ...https, goesWith: 'site' }];
}
