import { MARKER, type NodeCall, type PlannedStep } from '../../../src/core/plan.ts';
import { nodeStep, nodeUndo } from '../../../src/core/pve/node-operations.ts';

/** What is done in the proxy, by the program on its node. */

export interface ProxyPlace {
  readonly cluster: string;
  readonly node: string;
  readonly vmid: number;
  readonly mac?: string | undefined;
}

export interface NewSite {
  readonly domain: string;
  readonly guest: number;
  /** Its MAC address. */
  readonly owner: string;
  readonly address: string;
  readonly port: number;
  readonly template: { readonly text: string; readonly https: boolean };
}

function call({ cluster, node, vmid, mac }: ProxyPlace, verb: string, args: NodeCall['args'], seconds: number) {
  return { cluster, node, verb, args: { vmid, ...(mac ? { mac } : {}), ...args }, seconds } satisfies NodeCall;
}

/** With a marker only what that run published. */
export const removeCall = (place: ProxyPlace, domain: string, marker: string): NodeCall =>
  call(place, 'proxy.remove', { domain, marker }, 120);

/** Such a call cannot be rehearsed, since the certificate is not there yet. */
export const needsCertificate = ({ args }: NodeCall): boolean => args['https'] === true;

/** Over http first, since that is how the certificate is got; then with https. */
export function publishSteps(place: ProxyPlace, site: NewSite): readonly PlannedStep[] {
  const { domain, guest, owner, address, port, template } = site;
  const write = (https: boolean): NodeCall => ({
    ...call(
      place,
      'proxy.site',
      { domain, marker: MARKER, guest, owner, address, port, template: template.text, https },
      120,
    ),
    asIs: ['template'],
  });
  const first = nodeStep(write(false), {
    name: 'site',
    says: `Adding ${domain} to nginx`,
    undo: [nodeUndo(removeCall(place, domain, MARKER), `Removing ${domain} from nginx`)],
  });
  if (!template.https) return [first];
  const certificate = nodeStep(call(place, 'proxy.certificate', { domain }, 300), {
    name: 'certificate',
    says: `Getting a certificate for ${domain}`,
  });
  const https = nodeStep(write(true), { name: 'https', says: `Switching ${domain} to https` });
  return [first, { ...certificate, goesWith: 'site' }, { ...https, goesWith: 'site' }];
}
