import {
  describeSubject,
  type HungRead,
  heldWorkers,
  MAX_HELD_WORKERS,
  storageOfSubject,
} from '../../src/core/cluster/hung-reads.ts';
import { defineCommand } from '../../src/core/commands/command.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { capitalize } from '../../src/core/text/format.ts';
import { nodeOption, optional, yesNoOption } from '../options/index.ts';

const namesOf = (reads: readonly HungRead[]): string =>
  reads.map(({ subject }) => describeSubject(subject).name).join(' and ');

/** adapters/proxmox/worker-gate.ts decides whether another try is safe. */
export const alertRecheck = defineCommand({
  name: 'alert recheck',
  summary: 'Ask a node again about a pool or storage that did not answer',
  examples: ['alert recheck node:ovh1'],
  options: {
    node: nodeOption,
    force: optional(
      yesNoOption('force', 'You have seen that the hang is over: ask even if no worker seems to be left'),
    ),
  },
  positional: ['node'],
  action: 'alert.ack',
  risk: 'control',
  async actOnAlerts({ node, force = false }, { recheck, root }) {
    const { before, after } = await recheck(node, force);
    if (before.length === 0) return { title: `Nothing to check again: no read hangs on ${node}`, tone: 'plain' };
    if (after.length === 0) {
      const lines = ['Commands can use it again, and monitoring reads it within a few minutes.'];
      return { title: `${capitalize(namesOf(before))} on ${node}: no longer hanging`, tone: 'good', lines };
    }
    const names = namesOf(after);
    if (force && heldWorkers(after, node) > MAX_HELD_WORKERS) {
      const lines = [
        `The last try ran out of time too, and may hold the last worker of pvedaemon. Then logins and changes on ${node} fail until the hang is over.`,
        `Next: log in to ${node} over SSH or at its console, read dmesg, and end the hang.`,
      ];
      return { title: `Still HANGS on ${node}: ${names}`, tone: 'bad', lines };
    }
    if (after.every(({ subject, wasAway }) => wasAway && storageOfSubject(subject))) {
      const lines = [
        'Proxmox has reported it as not available, so another question would only hang too.',
        'Next: bring the storage back, or disable it in Proxmox. Bascule notices either by itself.',
      ];
      return { title: `Still NOT READ on ${node}: ${names}`, tone: 'warning', lines };
    }
    const checks = after.map(({ subject }) => describeSubject(subject).check).join('; ');
    const forced = asCode(`${root}alert recheck node:${node} force:yes`);
    return {
      title: `Still NOT READ on ${node}: ${names}`,
      tone: 'warning',
      lines: [
        `Each question that hangs keeps one of the three workers of pvedaemon. With none left, nobody can log in to ${node} or stop a guest there, so Bascule does not risk the last one.`,
        'It asks again by itself once it finds the workers free.',
        cardText`Next: end the hang, and confirm that on ${node} with ${asCode(checks)}. Only then: ${forced}`,
      ],
    };
  },
});
