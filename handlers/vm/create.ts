import { defineCommand } from '../../src/core/commands/command.ts';
import { DOWNLOAD_IMAGE } from '../../src/core/operations/downloads.ts';
import { CREATE_VM } from '../../src/core/operations/guest/create-vm.ts';
import { POWER_GUEST } from '../../src/core/operations/guest/power.ts';
import { PRIVILEGES_IF_REPLICATED } from '../../src/core/operations/privileges.ts';
import { refuseSettingOfProxmox } from '../guest/settings/other-settings.ts';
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
  refuseOption: refuseSettingOfProxmox,
  action: 'vm.create',
  byHand: CREATE_VM.byHand,
  privileges: [
    ...CREATE_VM.privileges,
    ...POWER_GUEST.privileges,
    ...PRIVILEGES_IF_REPLICATED,
    ...DOWNLOAD_IMAGE.privileges,
  ],
  risk: 'disruptive',
  version: 1,
  plan: planVmCreate,
  preview: vmCreatePreview,
  grantees: (plan) => [{ person: plan.intent.owner.id, plan }],
  result: vmCreateResult,
});
