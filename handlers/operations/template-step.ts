import type { OfferedTemplate } from '../../src/core/cluster.ts';
import type { ApiCall, PlannedStep } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';

/**
 * Proxmox verifies the checksum of a download, and skips a file that is already there and correct (VE 9.2, source). So a
 * repeat is harmless. The template stays for the next container.
 */
export function downloadTemplateStep(
  node: string,
  storage: string,
  { file, from, name }: OfferedTemplate,
): PlannedStep<ApiCall> {
  return {
    name: 'template',
    says: `Downloading ${name} from ${from} to ${storage} on ${node}`,
    call: { method: 'POST', path: apiPath('nodes', node, 'aplinfo'), params: { storage, template: file } },
    probe: { kind: 'template-there', node, volid: `${storage}:vztmpl/${file}` },
    repeat: 'refused',
    stays: `template ${name} on ${storage}: the next container can use it`,
  };
}
