import type { ApiCall, PlannedStep } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { type GuestRef, guestLabel } from '../../src/core/pve/guest-label.ts';
import type { CloudImage } from '../../src/core/vm-rules.ts';
import { removeCreatedGuest } from './create-destroy-steps.ts';
import { sizeParameter } from './resize-steps.ts';

/** These steps make a VM (qemu-server 8.4 and 9.2, pve-storage 8.3 and 9.1, source). */

type Settings = Readonly<Record<string, string>>;

const SHA256_LENGTH = 64;

const checksumAlgorithmOf = ({ checksum }: CloudImage) => (checksum.length === SHA256_LENGTH ? 'sha256' : 'sha512');

/**
 * This step is in every plan, also where the file is there: Proxmox then compares the checksum of that file, and
 * downloads nothing. So a repeat is harmless too. A download with another checksum is deleted by Proxmox.
 */
export function verifyImageStep(node: string, storage: string, file: string, image: CloudImage): PlannedStep<ApiCall> {
  const volid = `${storage}:import/${file}`;
  return {
    name: 'image',
    says: `Getting ${volid} on ${node} and checking its checksum`,
    call: {
      method: 'POST',
      path: apiPath('nodes', node, 'storage', storage, 'download-url'),
      params: {
        content: 'import',
        filename: file,
        url: image.url,
        checksum: image.checksum,
        'checksum-algorithm': checksumAlgorithmOf(image),
      },
    },
    probe: { kind: 'image-verified', node, volid },
    repeat: 'refused',
    stays: `image ${volid} on ${node}: the next VM can use it`,
  };
}

/** `settings` are those that the VM has when the plan is through. Proxmox refuses a second VM with that vmid. */
export function createVmStep(vm: GuestRef, params: ApiCall['params'], settings: Settings): PlannedStep<ApiCall> {
  const { node, vmid } = vm;
  return {
    name: 'create',
    says: `Creating ${guestLabel(vm)} on ${node}`,
    call: { method: 'POST', path: apiPath('nodes', node, 'qemu'), params: { vmid, ...params } },
    probe: { kind: 'vm-created', node, vmid, settings },
    repeat: 'refused',
    undo: removeCreatedGuest(vm),
    byHand: cleanupLines(node, vmid, String(params['scsi0']).replace(/:.*/, '')),
  };
}

/** Without `full` the VM would depend on its template for good. A killed clone stays locked beside its template. */
export function cloneVmStep(
  vm: GuestRef,
  template: { readonly node: string; readonly vmid: number },
  params: ApiCall['params'],
  settings: Settings,
): PlannedStep<ApiCall> {
  const { name, node, vmid } = vm;
  let cloneParams: ApiCall['params'] = { newid: vmid, name, full: 1, ...params };
  let byHand = cleanupLines(template.node, vmid, String(params['storage']));
  if (node !== template.node) {
    cloneParams = { ...cloneParams, target: node };
    byHand = [...byHand, `if it has arrived on ${node}, type these for that node`];
  }
  return {
    name: 'create',
    says: `Cloning template ${template.vmid} to ${guestLabel(vm)} on ${node}`,
    call: {
      method: 'POST',
      path: apiPath('nodes', template.node, 'qemu', template.vmid, 'clone'),
      params: cloneParams,
    },
    probe: { kind: 'vm-created', node, vmid, settings, template: { node: template.node, vmid: template.vmid } },
    repeat: 'refused',
    undo: removeCreatedGuest(vm),
    byHand,
  };
}

/**
 * No token can clear a lock. A disk that was being written is in no configuration yet, so the last line lists it.
 * `qm rescan` would also enter the disks that an earlier guest with that number has left, and they would be destroyed.
 */
function cleanupLines(node: string, vmid: number, storage: string): readonly string[] {
  return [
    `qm unlock ${vmid}`,
    `qm stop ${vmid}`,
    `qm set ${vmid} --protection 0`,
    `qm destroy ${vmid} --purge 1`,
    `pvesm list ${storage} --vmid ${vmid}`,
  ].map((command) => `ssh root@${node} ${command}`);
}

/**
 * Replaces what a clone has inherited, before its first start. The keys carry the marker of the run, so the probe cannot
 * mistake those of the template for them.
 */
export function configureCloneStep(vm: GuestRef, values: Settings, removed: readonly string[]): PlannedStep<ApiCall> {
  const { node, type, vmid } = vm;
  const params = removed.length > 0 ? { ...values, delete: removed.join(',') } : values;
  const probed = Object.entries(values).filter(([key]) => ['ciuser', 'ipconfig0', 'sshkeys'].includes(key));
  const unset = removed.map((key) => [key, ''] as const);
  return {
    name: 'settings',
    says: `Giving ${guestLabel(vm)} its own address, keys and settings`,
    call: { method: 'PUT', path: apiPath('nodes', node, type, vmid, 'config'), params },
    probe: { kind: 'guest-settings', node, type, vmid, values: Object.fromEntries([...probed, ...unset]) },
    repeat: 'refused',
    goesWith: 'create',
    own: true,
  };
}

/** The size is absolute, and Proxmox accepts the one that a VM's disk has already. */
export function growNewDiskStep(vm: GuestRef, disk: string, gib: number): PlannedStep<ApiCall> {
  const { node, type, vmid } = vm;
  const bytes = gib * 1024 ** 3;
  return {
    name: 'disk',
    says: `Growing ${disk} of ${guestLabel(vm)} to ${gib} GiB`,
    call: {
      method: 'PUT',
      path: apiPath('nodes', node, type, vmid, 'resize'),
      params: { disk, size: sizeParameter(bytes) },
    },
    probe: { kind: 'new-disk-size', node, type, vmid, disk, bytes },
    repeat: 'refused',
    goesWith: 'create',
    own: true,
  };
}
