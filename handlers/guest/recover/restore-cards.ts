import { nextStep } from '../../../src/core/alerts/advice.ts';
import type { GuestName } from '../../../src/core/alerts/news.ts';
import { STORAGE_FULL } from '../../../src/core/backups/restore-room.ts';
import { roundUpToMinute } from '../../../src/core/basics/time-units.ts';
import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import { STARTED_AT_HOME_ROW, STOPPED_RESTORE_ROW } from '../../../src/core/operations/guest/recovery-calls.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { inDetails } from '../../../src/core/text/folded.ts';
import { formatDuration } from '../../../src/core/text/format.ts';
import { quoted, vmidAndName } from '../../../src/core/text/parts.ts';
import type { RecoverIntent } from './intent.ts';
import { BACKUP_AGE } from './plan-restore.ts';

/** What the cards of `recover` say about guests that come from a backup. */

type Recovery = Plan<RecoverIntent>;

export const isFromBackup = ({ intent }: Recovery): boolean => intent.backup !== undefined;

const rowOf = ({ steps }: RunRecord, name: string) => steps.find((row) => row.name === name);
export const guestOf = ({ target }: Plan): GuestName => ({ vmid: Number(target.id), name: target.name });
const labelOf = (plan: Recovery) => vmidAndName(guestOf(plan));

/** What somebody saw of a node holds only for that moment, so a form asks for it again. */
export const proofOption = ({ intent }: Recovery): CommandOffer['options'] =>
  intent.seenAt === undefined ? {} : { seen: '' };

/** Waiting may be the better choice, so the plan of a restore begins with what each way costs. */
export function describeChoice(plan: Recovery): string | undefined {
  if (!isFromBackup(plan)) return undefined;
  const age = plan.observations.find(({ label }) => label === BACKUP_AGE)?.value ?? 'a backup';
  const cost = `Recovering now goes back to ${age}, and takes about ${formatDuration(secondsOf([plan]))}.`;
  return [describeWaiting(plan), cost].filter(Boolean).join(' ');
}

export function describeWaiting({ intent: { from, lostPool } }: Recovery, areSeveral = false): string | undefined {
  const down = areSeveral ? 'the guests stay down' : 'the guest stays down';
  if (lostPool === 'empty') return undefined;
  if (lostPool === 'failed') return `If the pool can be repaired, waiting loses no data, but ${down}.`;
  return `Waiting for ${from} loses no data, but ${down}.`;
}

/** The restores share the source of their backups, so they take as long together as in turn. */
const secondsOf = (restores: readonly Recovery[]): number =>
  roundUpToMinute(restores.reduce((sum, { expectedSeconds = 0 }) => sum + expectedSeconds, 0));

export const describeDuration = (restores: readonly Recovery[]): string =>
  `Recovering now takes about ${formatDuration(secondsOf(restores))}.`;

export function resultLines(plan: Recovery): CardText[] {
  const { intent, observations, risks } = plan;
  const lines: CardText[] = risks
    .filter(({ code }) => code === 'older-copy' || code === 'may-not-boot')
    .map(({ says }) => says);
  if (intent.replication.length > 0) lines.push('Replication stays disabled.');
  if (isFromBackup(plan)) lines.push(...restoredLines(plan));
  return [...lines, ...observations.filter(({ isInResult }) => isInResult).map(({ value }) => `${value}.`)];
}

export const restoreDetails = ({ intent: { from } }: Recovery): readonly string[] => [
  `Nothing is deleted: ${from} keeps the old configuration and disks, and no longer starts the guest.`,
  'A restored guest keeps its number, name, network, tags and pool, and is backed up as before. Its other settings and its firewall rules are those of the backup, which holds no snapshots.',
  `Wait instead if ${from} can be back about as soon, or for a database or mail server, whose two histories cannot be merged.`,
];

export function restoredLines(plan: Recovery): readonly CardText[] {
  const { from, ignoredInHa, lacks, lostPool } = plan.intent;
  const kept = lostPool === 'empty' ? [] : [`${from} keeps the old disks, and no longer starts from them.`];
  if (ignoredInHa) kept.push('HA ignores it while those exist.');
  if (!lacks) return kept;
  const vmid = plan.target.id;
  const stays = `It stays off, also at the next boot, since it lacks ${lacks.join(', ')}.`;
  if (lostPool === 'empty') return [...kept, stays];
  const back = lostPool ? `the pool of ${from} is repaired` : `${from} is back`;
  const says = cardText`once ${back}, go back to its own disks: ${commandText('recover', { vmid, target: from })}`;
  return [...kept, stays, nextStep({ id: 'back-to-own-disks', says, needs: [] })];
}

/** Says where a guest is whose run has ended half way. */
export function whereaboutsLines(plan: Recovery, run: RunRecord): readonly CardText[] {
  const { from, to } = plan.intent;
  const label = labelOf(plan);
  const [aside, restore] = [rowOf(run, 'aside'), rowOf(run, 'restore')];
  const leftover = restore?.state === 'undone' ? [`Its restored disks stay on ${to}, and were never used.`] : [];
  if (rowOf(run, STARTED_AT_HOME_ROW)?.state === 'done')
    return [`${label} runs on ${from} again, from its own disks.`, ...leftover];
  if (!isFromBackup(plan) || aside?.state === 'in-doubt' || aside?.state === 'intent') return [];
  if (plan.intent.movedTo && aside?.state !== 'undone' && aside?.state !== 'done')
    return [`${label} is still on ${plan.intent.movedTo}, without its disks.`];
  if (aside?.state !== 'done') return [`${label} belongs to ${from} as before, with its own disks.`, ...leftover];
  const setAside = `its own configuration is set aside on ${from}`;
  const vmid = plan.target.id;
  const goBack = commandText('recover', { vmid, target: from });
  if (restore?.state === 'done')
    return [
      `${label} is restored on ${to}, and ${setAside}.`,
      cardText`Unless it runs, start it: ${commandText('start', { vmid })}`,
      inDetails(cardText`Once ${from} is back, this returns to its own disks: ${goBack}`),
    ];
  return [
    `${label} is not restored, and ${setAside}, so that node does not start it.`,
    cardText`Once ${from} is back, this returns to its own disks: ${goBack}`,
  ];
}

/** The restore or its start has failed by itself, and the guest is back on its node. Another backup may work. */
export function failedRestoreCard(plan: Recovery, run: RunRecord): CardWithOffers | undefined {
  const failed = run.steps.find(
    ({ name, sent, state }) => /^(restore|start)$/.test(name) && state === 'failed' && sent > 0,
  );
  if (!failed || rowOf(run, 'aside')?.state !== 'undone' || rowOf(run, STOPPED_RESTORE_ROW)) return undefined;
  const { older } = plan.intent;
  const { command, target } = plan;
  const title = `${failed.name === 'start' ? 'Start' : 'Restore'} FAILED: ${labelOf(plan)} on ${plan.intent.to}`;
  const lines = [...failed.note.split('\n').map((line) => [quoted(line)]), ...run.left, ...whereaboutsLines(plan, run)];
  if (rowOf(run, STARTED_AT_HOME_ROW)?.state === 'done') return { title, tone: 'bad', lines };
  const options = { vmid: target.id, ...proofOption(plan) };
  const retry = { label: `Retry ${target.id}`, command, options };
  if (failed.result === STORAGE_FULL) {
    const says = cardText`make room on ${plan.intent.to} and recover ${target.id} again, or choose another node with ${asCode('target:')}`;
    return {
      title,
      tone: 'bad',
      lines: [...lines, nextStep({ id: 'recover-again', says, needs: [] })],
      offers: [retry],
    };
  }
  const orOlder = older
    ? cardText`, or try the backup before it with ${asCode(`from:${older}`)}`
    : '. It has no older backup';
  const says = cardText`fix the cause and recover ${target.id} again${orOlder}`;
  return {
    title,
    tone: 'bad',
    lines: [...lines, nextStep({ id: 'recover-again', says, needs: [] })],
    offers: older
      ? [{ label: `Older backup of ${target.id}`, command, options: { ...options, from: older } }, retry]
      : [retry],
  };
}
