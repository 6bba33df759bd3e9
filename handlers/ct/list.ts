import { GUESTS } from '../../src/core/alerts/subjects.ts';
import { defineCommand } from '../../src/core/commands/command.ts';
import { guestFilterOptions, listGuests, listLastSeenGuests } from '../guest/list-and-show.ts';

export const ctList = defineCommand({
  name: 'ct list',
  summary: 'The containers you may see, where they are and whether they run',
  examples: ['ct list', 'ct list node:ovh1', 'ct list tag:prod status:stopped'],
  options: guestFilterOptions,
  positional: ['node'],
  action: 'ct.list',
  aliases: ['ct', 'ct ls', 'cts', 'lxc', 'lxc ls', 'pct list'],
  risk: 'read',
  answersFor: GUESTS,
  everyCluster: 'rows',
  answer: (filter, context) => listGuests('lxc', filter, context),
  answerFromMemory: (filter, seen, context) => listLastSeenGuests('lxc', filter, seen, context),
});
