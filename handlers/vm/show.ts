import { ONE_GUEST } from '../../src/core/alerts/subjects.ts';
import { defineCommand } from '../../src/core/commands/command.ts';
import { graphOption } from '../cards/graphs.ts';
import { findByAddress, orAddress } from '../guest/by-address.ts';
import { showGuest, showLastSeenGuest } from '../guest/list-and-show.ts';
import { vmOption } from '../options/index.ts';

export const vmShow = defineCommand({
  name: 'vm show',
  summary: 'One VM: state, size, addresses, disks, backups and other copies',
  examples: ['vm show 200', 'vm show 200 graph:week'],
  options: { vmid: orAddress(vmOption), graph: graphOption },
  positional: ['vmid'],
  action: 'vm.show',
  aliases: ['qm config {vmid}', 'qm status {vmid}', 'qm show {vmid}'],
  risk: 'read',
  answersFor: ONE_GUEST,
  private: true,
  answer: ({ vmid, graph: period }, context) => showGuest('qemu', vmid, period, context),
  findByAddress,
  answerFromMemory: ({ vmid }, seen, context) => showLastSeenGuest('qemu', vmid, seen, context),
});
