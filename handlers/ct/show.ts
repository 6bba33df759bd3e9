import { defineCommand } from '../../src/core/commands/command.ts';
import { graphOption } from '../cards/graphs.ts';
import { lastSeenGuestCard } from '../cluster/last-seen/cards.ts';
import { findByAddress, orAddress } from '../guest/by-address.ts';
import { showGuest } from '../guest/list-and-show.ts';
import { ctOption } from '../options/index.ts';

export const ctShow = defineCommand({
  name: 'ct show',
  summary: 'One container: state, size, addresses, disks, backups and other copies',
  examples: ['ct show 103', 'ct show 103 graph:week'],
  options: { vmid: orAddress(ctOption), graph: graphOption },
  positional: ['vmid'],
  action: 'ct.show',
  aliases: ['pct config {vmid}', 'pct status {vmid}', 'pct show {vmid}'],
  risk: 'read',
  private: true,
  answer: ({ vmid, graph: period }, context) => showGuest('lxc', vmid, period, context),
  findByAddress,
  answerFromMemory: ({ vmid }, seen, context) => lastSeenGuestCard(seen.findGuest(vmid, 'lxc'), seen, context),
});
