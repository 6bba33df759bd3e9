import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { Card, CardText } from '../../../src/core/chat/card.ts';
import type { PlanPreview } from '../../../src/core/commands/command.ts';
import type { GuestType, Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { GUEST_TOOL, GUEST_WORD } from '../../../src/core/pve/type-words.ts';
import { ID_MAP_LINE, summarizeRawLineKeys } from '../../../src/core/recovery/needs-root.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { dangersOf, previewCard, resultCard } from '../../cards/change-cards.ts';
import type { CopyIntent } from './intent.ts';
import { emptyDisksLines, nodePathsNotRestoredLines } from './left-out.ts';
import { putBackRawLinesCommand } from './root-commands.ts';

type CopyPlan = Plan<CopyIntent>;

export function restoredGuestType({ steps }: Pick<Plan, 'steps'>): GuestType {
  const probes = steps.map(({ probe }) => probe);
  return probes.find((probe) => probe.kind === 'guest-restored' || probe.kind === 'guest-replaced')?.type ?? 'lxc';
}

const isVm = (plan: CopyPlan): boolean => restoredGuestType(plan) === 'qemu';

/** Shows the raw lines themselves, below the danger that names their keys. */
export function rawLinesBlock(lines: readonly string[] = []): Pick<Card, 'code'> {
  if (lines.length === 0) return {};
  return { code: [lines.join('\n')] };
}

export function restoredCopyPreview(plan: CopyPlan): PlanPreview {
  const { backup, gone, guest, network, rawLines, start, storage } = plan.intent;
  let origin = `${guest} itself is not touched.`;
  if (gone)
    origin = `This cluster has no ${guest} now. Its backup becomes a new ${GUEST_WORD[restoredGuestType(plan)]}.`;
  const dangers = dangersOf('caution', [...missingFromCopyLines(plan), ...tiedLines(plan)]);
  const details = [
    `Backup ${backup}`,
    `The copy’s disks are on ${storage}. It does not start with its node, and HA and replication leave it out`,
    copyAddressLine(restoredGuestType(plan), plan.intent),
  ];
  return {
    ...previewCard(plan, [origin, startLine(start, network)], { dangers, details, states: { start } }),
    ...rawLinesBlock(rawLines),
  };
}

/** A connected copy has a danger that says so, and this line does not repeat it. */
function startLine(start: boolean, network: boolean | undefined): string {
  if (network) return start ? 'The copy is started.' : 'The copy is not started.';
  return start ? 'The copy is started, without network.' : 'The copy is not started and has no network.';
}

/** Names what the backup does not hold, and what the run takes away. */
export function missingFromCopyLines(plan: CopyPlan): readonly string[] {
  const { folders, removed = [] } = plan.intent;
  const type = restoredGuestType(plan);
  const names = removed.map((key) => (key === 'hookscript' ? 'its hook script' : key));
  const lines = [...emptyDisksLines(type, plan.intent), ...nodePathsNotRestoredLines(type, folders)];
  if (names.length > 0) lines.push(`Left out, since it belongs to the node: ${names.join(', ')}`);
  return lines;
}

/** Hook scripts and devices come along where no program on the node takes them away. */
function tiedLines(plan: CopyPlan): readonly CardText[] {
  const { gone, node, tied, vmid } = plan.intent;
  if (tied.length === 0) return [];
  const line = `${GUEST_TOOL[restoredGuestType(plan)]} set ${vmid} --delete ${tied.join(',')}`;
  const otherwise = gone ? `uses them on ${node}` : 'shares them with the original';
  return [cardText`Before you start the copy, run this on ${node}: ${asCode(line)}. Otherwise it ${otherwise}.`];
}

export function connectCopyLine(plan: Plan<{ readonly vmid: number }>): CardText {
  const given = changesOfPlan(plan).find((change) => change.kind === 'create')?.given ?? {};
  const others = Object.keys(given).filter((key) => /^net[1-9]/.test(key));
  const more = others.length > 0 ? `. That is for net0: repeat it with card:${others.join(' and card:')}` : '';
  return cardText`The copy has no network. To connect it: ${commandText('set', { vmid: plan.intent.vmid, network: 'yes' })}${more}`;
}

export function copyAddressLine(type: GuestType, { address, gone, network }: Partial<CopyIntent>): string {
  const before = network ? 'before you start it' : 'before you connect it';
  if (type === 'qemu' && gone) return `The VM still has its old address: check that nothing else uses that ${before}`;
  if (type === 'qemu' && address) return 'Cloud-init sets the copy to DHCP. An address that was set inside it stays';
  if (type === 'qemu') return `The copy may still have the address of the original: change that ${before}`;
  if (address) return `The copy’s address is ${address}, with a new MAC`;
  return 'The copy has a new MAC and no address from Proxmox, so add address: when you connect it. One that is set inside it is still the old one';
}

export function restoredCopyResult(plan: CopyPlan, run: RunRecord): Card {
  const { backup, gone, guest, jobs = [], name, network, node, rawLines = [], start, vmid } = plan.intent;
  const { missingDisk, needsRawLines } = plan.intent;
  const toPutBack = rawLines.filter((line) => !ID_MAP_LINE.test(line));
  const hasIdMap = toPutBack.length < rawLines.length;

  const lines: CardText[] = [];
  if (gone) lines.push(`The guest was restored from a backup of ${guest}, which this cluster no longer has.`);
  else lines.push(`This is a copy of ${guest}, which was not touched.`);
  lines.push(...missingFromCopyLines(plan));
  let next = nextStep(plan);
  if (toPutBack.length > 0) {
    const shared = gone ? '' : ' The copy then shares what they name with the original.';
    lines.push(`Not restored: ${summarizeRawLineKeys(toPutBack)}. The line below puts them back.${shared}`);
    next = cardText`${needsRawLines ? 'before you start it' : 'if it needs them'}, type that line as root on ${node}. Then: ${next}`;
  }
  if (hasIdMap) {
    lines.push(
      'Not restored: lxc.idmap. Do not add it: files would get wrong owners. Only pct restore as root keeps it.',
    );
  }
  lines.push(...tiedLines(plan));
  if (network) lines.push('The copy is connected to the network.');
  else lines.push(connectCopyLine(plan));
  lines.push(cardText`Next: ${next}`);

  const details = [`Backup ${backup}`, copyAddressLine(restoredGuestType(plan), plan.intent)];
  if (jobs.length > 0) {
    details.push(
      `Backup job ${jobs.join(', ')} backs up the copy as well, as long as it exists. To prevent that, exclude it in Proxmox`,
    );
  }

  const state = start ? 'runs' : 'is stopped';
  const effect = gone ? 'Restored' : `Copy restored, ${guest} unchanged`;
  let card: Card = { ...resultCard(`${effect}: ${vmid} ${name} ${state} on ${node}`, run, lines), details };
  if (missingDisk || needsRawLines) card = { ...card, tone: 'warning' };
  if (toPutBack.length === 0) return card;
  return { ...card, code: [putBackRawLinesCommand(vmid, backup, { withoutIdMap: hasIdMap })] };
}

function nextStep(plan: CopyPlan): CardText {
  const { gone, guest, network, node, start, vmid } = plan.intent;
  if (!isVm(plan))
    return start
      ? cardText`to look inside, run this on ${node}: ${asCode(`pct enter ${vmid}`)}`
      : commandText('ct start', { vmid });
  if (start) return `open the console of ${vmid} on ${node} in Proxmox`;
  if (!network || gone) return commandText('vm start', { vmid });
  return `start it only while ${guest} is off, since inside both may have one address. Or tick Disconnect in Proxmox first.`;
}
