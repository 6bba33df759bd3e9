import { ONE_GUEST } from '../../src/core/alerts/subjects.ts';
import { defineCommand } from '../../src/core/commands/command.ts';
import { graphOption } from '../cards/graphs.ts';
import { findByAddress, orAddress } from '../guest/by-address.ts';
import { showGuest, showLastSeenGuest } from '../guest/list-and-show.ts';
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
  answersFor: ONE_GUEST,
  private: true,
  answer: ({ vmid, graph: period }, context) => showGuest('lxc', vmid, period, context),
  findByAddress,
  answerFromMemory: ({ vmid }, seen, context) => showLastSeenGuest('lxc', vmid, seen, context),
});
