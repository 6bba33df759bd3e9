import { defineCommand } from '../../src/core/command.ts';
import { graph } from '../parts/graphs.ts';
import { showGuest } from '../parts/guests.ts';
import { vm } from '../parts/options.ts';

export const vmShow = defineCommand({
  name: 'vm show',
  summary: 'One VM: state, size, addresses, disks, HA, replication, backup',
  examples: ['vm show 200', 'vm show 200 graph:week'],
  options: { vmid: vm, graph },
  positional: ['vmid'],
  action: 'vm.show',
  aliases: ['qm config {vmid}', 'qm status {vmid}', 'qm show {vmid}'],
  risk: 'read',
  private: true,
  answer: ({ vmid, graph: period }, context) => showGuest('qemu', vmid, period, context),
});
