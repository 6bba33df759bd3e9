import type { Card, CardText } from '../../../src/core/chat/card.ts';
import type { PlanPreview } from '../../../src/core/commands/command.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { describeSchedule } from '../../../src/core/pve/calendar-event.ts';
import { asCode, aside, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { formatMiB } from '../../../src/core/text/format.ts';
import { previewCard, resultCard } from '../../cards/change-cards.ts';
import { fullDateOfStamp } from '../../cards/full-date.ts';
import { sizesBesideTitle } from '../../cards/new-guest-sizes.ts';
import { describePeriod } from '../../options/period.ts';
import { wrongPersonDanger } from '../../person/link/wrong-person.ts';
import { proxyJumpArgument, sshLoginLine } from '../../ssh/grants/login-command.ts';
import { nameSshNeeds } from '../../ssh/grants/prepare-step.ts';
import { LOGIN_IN_DOUBT } from '../../ssh/grants/readiness.ts';
import { describeEndOfAccess } from '../../ssh/grants/time-limit.ts';
import { statedEnd } from '../../ssh/grants/wording.ts';
import { grantAgainCommands, JUMP_LATER } from './access.ts';
import type { CtCreateIntent, InitialAccessIntent, RedundancyIntent } from './intent.ts';
import { mountDetailLines, mountPlanLines } from './mount.ts';
import {
  addressInTitle,
  describeAddressOutcome,
  describePlannedAddresses,
  networkDetailLines,
} from './network-lines.ts';
import { missingReplicaLines } from './replication.ts';
import { loginSeenBy } from './ssh-readiness.ts';

type CreatePlan = Plan<CtCreateIntent>;

export function ctCreatePreview(plan: CreatePlan): PlanPreview {
  const { intent } = plan;
  // Details has its build too.
  const template = intent.templateName.replace(/_[\d.-]+_amd64$/, '');
  const parts = [template, ...sizesBesideTitle(intent, plan.title)];
  for (const { gib, path } of intent.mounts ?? []) parts.push(`${gib} GiB at ${path}`);
  if (intent.bindMount) parts.push(`${intent.bindMount.source} at ${intent.bindMount.path}`);
  let summary = [...parts, describePlannedAddresses(intent)].join(', ');
  if (!intent.start) summary += '. The container will not be started';
  const { lines, details } = describeAccess(plan);
  const links = intent.access?.links;
  return previewCard(
    plan,
    [redundancyLine(plan), ...mountPlanLines(intent), ...dockerLines(intent), ...lines, ...setupLines(plan)],
    {
      summary,
      expected: ['sudo'],
      states: { ...statedOptions(intent), template: [template, template.replace(/-standard$/, '')] },
      ...(links && { dangers: [wrongPersonDanger(links, links.login)] }),
      details: [...downloadLines(plan), ...details, ...mountDetailLines(intent), ...configurationLines(plan)],
    },
  );
}

function statedOptions(intent: CtCreateIntent): PlanPreview['states'] {
  const { access, cores, docker, vlan, zone } = intent;
  const ofAccess = access && {
    ...statedEnd({ lease: access.leaseSeconds, until: access.until, zone }),
    person: ['@', ''].map((mark) => access.people.map(({ id }) => mark + id).join(',')),
    github: access.links?.login,
    sudo: access.sudo || undefined,
  };
  const sizes = { cores, memory: intent.memoryMiB, disk: intent.diskGiB };
  const address = intent.address.replace(/\/.*/, '');
  const named = { setup: intent.setup?.name, replicate: intent.replicateTo, backup: intent.backupJob, address, vlan };
  return { ...ofAccess, ...sizes, ...named, docker: docker || undefined, start: intent.start ? undefined : false };
}

/** Proxmox does not report the size of a template beforehand, so the line says what is usual. */
function downloadLines({ intent }: CreatePlan): readonly string[] {
  const from = intent.downloadFrom;
  if (!from) return [];
  const storage = intent.template.replace(/:.*/, '');
  return [
    `${intent.templateName} is downloaded first, from ${from} to ${storage}: usually 100 to 200 MB, which can take a few minutes.`,
  ];
}

/** Says what is left if its node fails. */
export function redundancyLine({ intent }: Plan<RedundancyIntent>): string {
  const { backupJobs, bindMount, needsNoReplica, replicateTo, schedule } = intent;
  const backup = `The guest ${describeBackupJobs(backupJobs)}`;
  if (needsNoReplica === 'single-node') return `${backup}.`;
  const sentences = [`${backup}, and does not fail over by itself.`];
  if (replicateTo && schedule)
    sentences.push(
      `Its ${bindMount ? 'disks are' : 'data is'} replicated to ${replicateTo} ${describeSchedule(schedule)}.`,
    );
  else if (needsNoReplica) sentences.push('Its disk is on a shared storage.');
  return sentences.join(' ');
}

function describeBackupJobs(jobs: RedundancyIntent['backupJobs']): string {
  if (jobs === undefined) return 'is not known to have a backup job';
  return jobs.length === 0 ? 'has no backup job' : `is in backup job ${jobs.join(', ')}`;
}

/** Docker gives the container more rights on its node, so whoever approves must see it. */
const dockerLines = ({ docker }: CtCreateIntent): readonly string[] =>
  docker ? ['The container may run Docker (nesting and keyctl).'] : [];

/** Only an expert checks these, so they go into the details. */
function configurationLines({ intent, target }: CreatePlan): readonly string[] {
  const tags = target.tags ?? [];
  const settings = intent.unprivileged ? ['unprivileged'] : [];
  if (intent.onboot) settings.push('starts with its node');
  settings.push(intent.protection ? 'protected' : 'not protected');
  if (tags.length > 0) settings.push(`tags ${tags.join(' ')}`);
  if (intent.pool) settings.push(`pool ${intent.pool}`);
  return [
    ...networkDetailLines(intent),
    `${intent.templateName} on ${intent.storage}, swap ${formatMiB(intent.swapMiB)}`,
    settings.join(', '),
  ];
}

const noLoginLines = ({ intent }: CreatePlan): readonly string[] =>
  intent.noLogin ? [`The container comes without SSH access. ${intent.noLogin}.`] : [];

/** Everybody reads who gets in. The fingerprints of their keys go into the details, for those who compare them. */
function describeAccess(plan: CreatePlan): { readonly lines: readonly string[]; readonly details: readonly string[] } {
  const access = plan.intent.access;
  if (!access) return { lines: noLoginLines(plan), details: ['No root password: people log in with SSH keys'] };
  const { people, leaseSeconds, until, jump } = access;
  const names = people.map(({ id, user }) => (id === user ? user : `${id} (as ${user})`)).join(', ');
  let terms = describePeriod({ seconds: leaseSeconds ?? Number.POSITIVE_INFINITY, until }, plan.intent.zone);
  if (jump) terms += `, via jump host ${jump.node}`;
  const details = people.flatMap(({ user, keys }) => keys.map((key) => `Key of ${user}: ${key}`));
  if (plan.intent.installs) details.push(`Installs ${nameSshNeeds(plan.intent.installs)}, if missing.`);
  return { lines: [`${names} will have SSH access ${terms}.`], details };
}

/** The script is too long for the card. Its checksum says which it is, and people read it before they approve. */
function setupLines(plan: CreatePlan): readonly CardText[] {
  const setup = plan.intent.setup;
  if (!setup) return [];
  const { name, sha256, bytes, minutes } = setup;
  return [
    `The script ${name} runs in the container for at most ${minutes} min. If the script fails, the container is destroyed again.`,
    cardText`To read it first: ${asCode('{root}approval show {run}')} (${bytes} bytes, SHA-256 ${sha256})`,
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
    code: access.people.map(({ user }) => sshLoginLine(user, ip, sshPort, proxyJumpArgument(access.jump))),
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
  const { access, backupJobs, bindMount, node, setup, vmid, zone } = plan.intent;
  const lines: CardText[] = [...noLoginLines(plan)];
  if (access) lines.push(accessLine(access, zone, run));
  if (setup)
    lines.push(`The script ${setup.name} ran in the container. To read its output, press Show output in the thread.`);
  if (bindMount)
    lines.push(
      `${bindMount.path} is ${bindMount.source} of ${node}, and is in no snapshot, replica or backup of the container.`,
    );
  lines.push(...missingReplicaLines(plan));
  if (backupJobs?.length === 0)
    lines.push(
      cardText`No backup job covers this guest${aside`: ${commandText('backup cover', { vmid })} adds it to one`}.`,
    );
  // A requester has no shell on the node.
  if (plan.intent.noLogin)
    lines.push(
      cardText`Next: ${aside`${commandText('ssh grant', { person: 'me', vmid })}, or `}ask an admin for a login`,
    );
  else if (!access)
    lines.push(
      cardText`Next: ${aside`${commandText('ssh grant', { person: '…', vmid })}, or `}on ${node}: ${asCode(`pct enter ${vmid}`)}`,
    );
  return lines;
}

function accessLine(
  { people, sudo, leaseSeconds, until }: InitialAccessIntent,
  zone: string,
  run: RunRecord,
): CardText {
  const names = people.map(({ user }) => user).join(', ');
  const withSudo = sudo ? ', with sudo' : '';
  const end = leaseSeconds ? describeEndOfAccess(leaseSeconds, run, zone) : until && fullDateOfStamp(until, zone);
  if (!end)
    return cardText`${names} can log in with no end${withSudo}, until ${commandText('ssh revoke')} removes that.`;
  return cardText`${names} can log in until ${end}${withSudo}. Sessions that are open by then stay open.`;
}
