import type { Card, CardText } from '../../../src/core/card.ts';
import type { PlanPreview } from '../../../src/core/command.ts';
import type { Plan } from '../../../src/core/plan.ts';
import { describeSchedule } from '../../../src/core/pve/calendar-event.ts';
import type { RunRecord } from '../../../src/core/request.ts';
import { aside, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { countOf, formatMiB, formatWholeDuration } from '../../../src/core/text/format.ts';
import { toMs } from '../../../src/core/time-units.ts';
import { previewCard, resultCard } from '../../cards/change-cards.ts';
import { fullDateMoment } from '../../options/time-limits.ts';
import { sshLoginLine } from '../../ssh/grants/key-lines.ts';
import { nameSshNeeds } from '../../ssh/grants/prepare-step.ts';
import { LOGIN_IN_DOUBT } from '../../ssh/grants/readiness.ts';
import { grantAgainCommands, JUMP_LATER } from './access.ts';
import type { CtCreateIntent, InitialAccessIntent, RedundancyIntent } from './intent.ts';
import {
  addressInTitle,
  describeAddressOutcome,
  describePlannedAddresses,
  networkDetailLines,
} from './network-lines.ts';
import { missingReplicaLines } from './replication.ts';
import { loginSeenBy } from './ssh-readiness.ts';

/** These are the cards of `ct create`: the plan that people approve, and the result. */

type CreatePlan = Plan<CtCreateIntent>;

export function ctCreatePreview(plan: CreatePlan): PlanPreview {
  const { intent } = plan;
  let sizes = `${countOf(intent.cores, 'core')}, ${formatMiB(intent.memoryMiB)} memory, ${intent.diskGiB} GiB disk`;
  for (const { gib, path } of intent.mounts ?? []) sizes += `, ${gib} GiB at ${path}`;
  let summary = `${sizes}, ${describePlannedAddresses(intent)}`;
  if (!intent.start) summary += '. It is not started';
  const { lines, details } = describeAccess(plan);
  return previewCard(plan, [redundancyLine(plan), ...lines, ...setupLines(plan)], {
    summary,
    details: [...downloadLines(plan), ...details, ...configurationLines(plan)],
  });
}

/** Proxmox does not report the size of a template beforehand, so the line says what is usual. */
function downloadLines({ intent }: CreatePlan): readonly string[] {
  const from = intent.downloadFrom;
  if (!from) return [];
  const storage = intent.template.replace(/:.*/, '');
  return [
    `${intent.templateName} is downloaded first, from ${from} to ${storage}: mostly 100 to 200 MB, so it can take some minutes.`,
  ];
}

/** Says what is left if its node fails: `Replicated to ovh3 every 5 min. No backup job, no HA.` */
export function redundancyLine({ intent }: Plan<RedundancyIntent>): string {
  const { backupJobs, replicateTo, schedule } = intent;
  if (intent.needsNoReplica === 'single-node') {
    if (backupJobs === undefined) return 'Whether a job backs it up is unknown.';
    return backupJobs.length === 0 ? 'No backup job.' : `Backup job ${backupJobs.join(', ')}.`;
  }
  const sentences: string[] = [];
  if (replicateTo && schedule) sentences.push(`Replicated to ${replicateTo} ${describeSchedule(schedule)}.`);
  else if (intent.needsNoReplica) sentences.push('Its disk is on a shared storage.');
  if (backupJobs === undefined) sentences.push('No HA.');
  else if (backupJobs.length === 0) sentences.push('No backup job, no HA.');
  else sentences.push(`Backup job ${backupJobs.join(', ')}, no HA.`);
  return sentences.join(' ');
}

/** Only an expert checks these, so they go into the details. */
function configurationLines({ intent, target }: CreatePlan): readonly string[] {
  const tags = target.tags ?? [];
  const settings = [intent.unprivileged ? 'unprivileged' : 'PRIVILEGED'];
  if (intent.docker) settings.push('Docker allowed (nesting, keyctl)');
  if (intent.onboot) settings.push('starts with its node');
  settings.push(intent.protection ? 'protected' : 'NOT protected');
  if (tags.length > 0) settings.push(`tags ${tags.join(' ')}`);
  if (intent.pool) settings.push(`pool ${intent.pool}`);
  return [
    ...networkDetailLines(intent),
    `${intent.templateName} on ${intent.storage}, swap ${formatMiB(intent.swapMiB)}`,
    settings.join(', '),
  ];
}

/** Everybody reads who gets in. The fingerprints of their keys go into the details, for those who compare them. */
function describeAccess(plan: CreatePlan): { readonly lines: readonly string[]; readonly details: readonly string[] } {
  const access = plan.intent.access;
  if (!access) return { lines: [], details: ['No root password: people log in with SSH keys'] };
  const { people, sudo, leaseSeconds, jump } = access;
  const names = people.map(({ user }) => user).join(', ');
  let terms = leaseSeconds === null ? 'with NO END' : formatWholeDuration(leaseSeconds);
  if (sudo) terms += ', with sudo';
  if (jump) terms += ` via jump host ${jump.node}`;
  const details = people.flatMap(({ user, keys }) => keys.map((key) => `Key of ${user}: ${key}`));
  if (plan.intent.installs) details.push(`Installs ${nameSshNeeds(plan.intent.installs)}, if missing.`);
  return { lines: [`SSH access for ${names}: ${terms}.`], details };
}

/** The script is too long for the card. Its checksum says which it is, and people read it before they approve. */
function setupLines(plan: CreatePlan): readonly string[] {
  const setup = plan.intent.setup;
  if (!setup) return [];
  const { name, sha256, bytes, minutes } = setup;
  return [
    `Runs the script ${name} in it, for at most ${minutes} min. If it fails, the container is destroyed again.`,
    `To read it first: {root}approval show {run} (${bytes} bytes, SHA-256 ${sha256})`,
  ];
}

export function ctCreateResult(plan: CreatePlan, run: RunRecord): Card {
  const { intent } = plan;
  const { access, replicateTo, schedule } = intent;
  const details = [...networkDetailLines(intent, run)];
  if (replicateTo && schedule) {
    const job = intent.replicationJob ?? `${intent.vmid}-0`;
    details.push(
      `Replicated to ${replicateTo} ${describeSchedule(schedule)} (job ${job}); the first run copies everything`,
    );
  }
  const { ip, isLacking, lines } = describeAddressOutcome(intent, run);
  const { sshPort, doubts } = loginSeenBy(run);
  const misfits = [
    ...plan.risks
      .filter(({ code }) => code.endsWith('-fits-no-network') || code === LOGIN_IN_DOUBT)
      .map(({ says }) => says),
    ...doubts.map((why) => `The login may not work: ${why}.`),
  ];
  let card = resultCard(resultTitle(intent, run), run, [
    ...lines,
    ...misfits,
    ...resultLines(plan, run),
    ...jumpLaterLines(plan),
  ]);
  if (isLacking || misfits.length > 0) card = { ...card, tone: 'warning' };
  if (!access || ip === undefined) return { ...card, details };
  return {
    ...card,
    code: access.people.map(({ user }) => sshLoginLine(user, ip, sshPort, jumpHostOf(access))),
    details,
  };
}

function jumpLaterLines({ intent: { access, vmid }, risks }: CreatePlan): readonly CardText[] {
  if (!access || !risks.some(({ code }) => code === JUMP_LATER)) return [];
  return grantAgainCommands(access, vmid).map((command) => cardText`For access via the jump host: ${command}`);
}

function resultTitle(intent: CtCreateIntent, run: RunRecord): string {
  const { hostname, node, start, vmid } = intent;
  const ip = addressInTitle(intent, run);
  if (start) return `Created: CT ${vmid} ${hostname} runs on ${node}, ${ip}`;
  return `Created, not started: CT ${vmid} ${hostname} on ${node}, ${ip}`;
}

function resultLines(plan: CreatePlan, run: RunRecord): readonly CardText[] {
  const { access, backupJobs, node, setup, vmid, zone } = plan.intent;
  const lines: CardText[] = [];
  if (access) lines.push(accessLine(access, zone, run));
  if (setup) lines.push(`The script ${setup.name} ran in it; its output is in the thread.`);
  lines.push(...missingReplicaLines(plan));
  if (backupJobs?.length === 0)
    lines.push(cardText`No job backs it up${aside`: ${commandText('backup cover', { vmid })} adds it to one`}.`);
  if (!access)
    lines.push(
      cardText`Next: ${aside`${commandText('ssh grant', { person: '…', vmid })}, or `}on ${node}: pct enter ${vmid}`,
    );
  return lines;
}

function accessLine(
  { people, sudo, leaseSeconds }: InitialAccessIntent,
  zone: string,
  { approvedAt }: RunRecord,
): CardText {
  const names = people.map(({ user }) => user).join(', ');
  const withSudo = sudo ? ', with sudo' : '';
  if (leaseSeconds === null)
    return cardText`${names} can log in with no end${withSudo}, until ${commandText('ssh revoke')} removes that.`;
  let until: CardText = `for ${formatWholeDuration(leaseSeconds)} from the approval`;
  if (approvedAt !== undefined) until = cardText`until ${fullDateMoment(approvedAt + toMs(leaseSeconds), zone)}`;
  return cardText`${names} can log in ${until}${withSudo}. Open sessions are not closed then.`;
}

function jumpHostOf({ jump }: InitialAccessIntent): string | undefined {
  if (!jump) return undefined;
  const port = jump.port === 22 ? '' : `:${jump.port}`;
  return `${jump.account}@${jump.host}${port}`;
}
