import { defineCommand } from '../src/core/commands/command.ts';
import { CLONE_GUEST } from '../src/core/operations/guest/clone.ts';
import { CREATE_SNAPSHOT } from '../src/core/operations/snapshots.ts';
import { cardText, commandText } from '../src/core/text/card-text.ts';
import { previewCard, resultCard } from './cards/change-cards.ts';
import { CLONE_OPTIONS, planClone } from './guest/clone/plan.ts';
import { connectCopyLine, copyAddressLine } from './guest/restore/copy-cards.ts';

export const guestClone = defineCommand({
  name: 'clone',
  summary: 'Make a full copy of a container, VM or template, stopped and without network',
  examples: ['clone 117 upgrade-test', 'clone 200 docker-test newid:210 storage:local-zfs'],
  options: CLONE_OPTIONS,
  positional: ['vmid', 'hostname'],
  aliases: ['pct clone {vmid} {newid} --hostname {hostname}', 'qm clone {vmid} {newid} --name {hostname}'],
  action: 'guest.clone',
  byHand: CLONE_GUEST.byHand,
  privileges: [...CLONE_GUEST.privileges, ...CREATE_SNAPSHOT.privileges],
  risk: 'disruptive',
  version: 1,
  plan: planClone,
  preview(plan) {
    const { guest, runs, type } = plan.intent;
    const lines = ['The copy is not started, not even at boot, and has no network.'];
    if (runs) lines.push(`${guest} keeps running, so the copy lacks what is not yet written to disk.`);
    if (runs && type === 'lxc') lines.push('A snapshot is made for the clone, and deleted afterwards.');
    const kept = 'The copy has the same tags and pool. It has no protection, HA or replication';
    return previewCard(plan, lines, { details: [kept, copyAddressLine(type, plan.intent)] });
  },
  result(plan, run) {
    const { guest, name, node, type, vmid } = plan.intent;
    return resultCard(`Cloned ${guest}: ${vmid} ${name} is stopped on ${node}`, run, [
      ...plan.risks.filter(({ code }) => code === 'tied-to-node').map(({ says }) => says),
      `${copyAddressLine(type, plan.intent)}.`,
      connectCopyLine(plan),
      cardText`Next: ${commandText(type === 'lxc' ? 'ct start' : 'vm start', { vmid })}`,
    ]);
  },
});
