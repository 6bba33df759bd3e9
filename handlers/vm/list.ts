import { GUESTS } from '../../src/core/alerts/subjects.ts';
import { defineCommand } from '../../src/core/commands/command.ts';
import { guestFilterOptions, listGuests, listLastSeenGuests } from '../guest/list-and-show.ts';

export const vmList = defineCommand({
  name: 'vm list',
  summary: 'The VMs you may see, where they are and whether they run',
  examples: ['vm list', 'vm list node:ovh1', 'vm list tag:prod status:stopped'],
  options: guestFilterOptions,
  positional: ['node'],
  action: 'vm.list',
  aliases: ['vm', 'vm ls', 'vms', 'qm list'],
  risk: 'read',
  answersFor: GUESTS,
  everyCluster: 'rows',
  answer: (filter, context) => listGuests('qemu', filter, context),
  answerFromMemory: (filter, seen, context) => listLastSeenGuests('qemu', filter, seen, context),
});
