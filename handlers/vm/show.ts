import { defineCommand } from '../../src/core/commands/command.ts';
import { graphOption } from '../cards/graphs.ts';
import { lastSeenGuestCard } from '../cluster/last-seen/cards.ts';
import { findByAddress, orAddress } from '../guest/by-address.ts';
import { showGuest } from '../guest/list-and-show.ts';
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
  private: true,
  answer: ({ vmid, graph: period }, context) => showGuest('qemu', vmid, period, context),
  findByAddress,
  answerFromMemory: ({ vmid }, seen, context) => lastSeenGuestCard(seen.findGuest(vmid, 'qemu'), seen, context),
});
