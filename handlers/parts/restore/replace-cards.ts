import type { Card } from '../../../src/core/card.ts';
import type { Answered } from '../../../src/core/command.ts';
import type { Plan } from '../../../src/core/plan.ts';
import type { RunRecord } from '../../../src/core/request.ts';
import { previewCard, resultCard } from '../cards.ts';
import { putBackLine } from './as-root.ts';
import { linesBlock, restoredType } from './cards.ts';
import type { InPlaceIntent } from './intent.ts';
import { emptyDisksLines, keysOf } from './left-out.ts';
import { copyLines, copyOffers } from './old-copies.ts';

/** What people see of a restore under the old number, before and after. */

export function replacePreview(plan: Plan<InPlaceIntent>): Card {
  const { back, backup, guest, newerLines = [], rawLines = [], safety, start } = plan.intent;
  const begins = start ? 'It is started at the end.' : 'It is not started.';
  const first = safety
    ? `First all its disks are backed up to ${safety}. Without that backup nothing is replaced.`
    : 'It has no disks now, so there is nothing to back up first.';
  const lines = back
    ? [`This cluster has no ${guest} now. It gets its old number, name and address back.`, begins]
    : [
        first,
        begins,
        ...(safety ? ['If the restore fails, the card says how to bring it back from the new backup.'] : []),
      ];
  const settings =
    rawLines.length > 0 ? 'Its other settings and its firewall rules are' : 'Settings and firewall rules are also';
  return {
    ...previewCard(plan, [...lines, ...copyLines(plan)]),
    ...linesBlock([...rawLines, ...newerLines]),
    details: [`Backup ${backup}`, `${settings} those of the backup; HA and pool stay`],
  };
}

export function replaceResult(plan: Plan<InPlaceIntent>, run: RunRecord): Answered {
  const { back, backup, empty, name, node, start, vmid } = plan.intent;
  const type = restoredType(plan);
  const offers = copyOffers(plan);
  const safety = safetyBackupOf(plan, run);
  const { lines, code } = putBack(plan.intent, safety);
  const lacks = [...lines, ...emptyDisksLines(type, empty)];
  const noun = type === 'lxc' ? 'ct' : 'vm';
  return {
    ...resultCard(`Restored: ${vmid} ${name} ${start ? 'runs' : 'is stopped'} on ${node}`, run, [
      back ? 'It has its old number, name and address.' : 'It has the data of that backup.',
      ...lacks,
      ...(safety
        ? [`Its state before is in ${safety}, which is kept until you remove its protection in Proxmox.`]
        : []),
      ...copyLines(plan),
      ...(code
        ? [`Next: type the line below as root on ${node}, then {root}ct ${start ? 'reboot' : 'start'} vmid:${vmid}`]
        : []),
      ...(code || start ? [] : [`Next: {root}${noun} start vmid:${vmid}`]),
    ]),
    ...(lacks.length > 0 ? { tone: 'warning' } : {}),
    ...(code ? { code: [code] } : {}),
    details: [`Backup ${backup}`],
    ...(offers.length > 0 ? { offers } : {}),
  };
}

function safetyBackupOf({ steps }: Plan<InPlaceIntent>, run: RunRecord): string | undefined {
  const step = steps.find(({ probe }) => probe.kind === 'backup-made');
  const made = run.steps.find(({ name }) => name === step?.name)?.result;
  return typeof made === 'string' ? made : undefined;
}

/** The lines of one backup are put back, since those of two may contradict each other. */
function putBack({ backup, newerLines = [], rawLines = [], vmid }: InPlaceIntent, safety: string | undefined) {
  const lines = rawLines.length > 0 ? [`NOT restored: ${keysOf(rawLines)}. The line below puts them back.`] : [];
  if (newerLines.length > 0) {
    const way = rawLines.length > 0 ? 'For them, name the new backup in that line' : 'The line below puts them back';
    lines.push(`LOST, since they were added after that backup: ${keysOf(newerLines)}.${safety ? ` ${way}.` : ''}`);
  }
  const source = rawLines.length > 0 ? backup : safety;
  return { lines, code: lines.length > 0 && source ? putBackLine(vmid, source) : undefined };
}
