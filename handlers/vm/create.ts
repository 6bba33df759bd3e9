import { defineCommand } from '../../src/core/command.ts';
import { inProxmox } from '../operations/by-hand/guests.ts';
import { CREATE_GUEST_PRIVILEGES, NEW_VM_PRIVILEGES } from '../operations/privileges.ts';
import { vmCreatePreview, vmCreateResult } from './create/cards.ts';
import { VM_CREATE_OPTIONS } from './create/options.ts';
import { planVmCreate } from './create/plan.ts';

export const vmCreate = defineCommand({
  name: 'vm create',
  summary: 'Create a VM from a cloud image or template of the config, with the GitHub keys of its owner',
  examples: [
    'vm create hostname:builder',
    'vm create builder ovh1 image:debian-13 memory:8G disk:50',
    'vm create hostname:scratch person:@alice address:dhcp replicate:no',
  ],
  options: VM_CREATE_OPTIONS,
  positional: ['hostname', 'node'],
  action: 'vm.create',
  byHand: inProxmox('create it', 'with Create VM, or with Clone on a template'),
  privileges: [...CREATE_GUEST_PRIVILEGES, ...NEW_VM_PRIVILEGES],
  risk: 'disruptive',
  version: 1,
  plan: planVmCreate,
  preview: vmCreatePreview,
  result: vmCreateResult,
});
