import type { Card, Text } from '../../../src/core/card.ts';
import type { Plan } from '../../../src/core/plan.ts';
import { scheduleText } from '../../../src/core/pve/calendar-event.ts';
import type { RunRecord } from '../../../src/core/request.ts';
import { count, mebibytes, span } from '../../../src/core/text/format.ts';
import { said } from '../../../src/core/text/said.ts';
import { resultCard } from '../../parts/cards.ts';
import { endsAt } from '../../parts/time-limits.ts';
import type { AccessIntent, CreateIntent } from './create-intent.ts';

/** What people see of a new container, before and after. */

type CreatePlan = Plan<CreateIntent>;

export function newCtPreview(plan: CreatePlan): Card {
  const { intent, observations, risks } = plan;
  const size = [
    count(intent.cores, 'core'),
    `${mebibytes(intent.memoryMiB)} memory`,
    `${intent.diskGiB} GiB disk`,
    intent.address.split('/')[0],
  ];
  const { lines, details } = accessText(plan);
  return {
    title: plan.title,
    tone: risks.length > 0 ? 'warning' : 'plain',
    lines: [
      `${size.join(', ')}${intent.start ? '' : '. It is not started'}`,
      safetyText(plan),
      ...downloadLines(plan),
      ...lines,
      ...setupLines(plan),
    ],
    facts: observations,
    details: [...details, ...configuration(plan)],
  };
}

/** Its size is told by nobody beforehand; those of Proxmox are about that large. */
function downloadLines({ intent }: CreatePlan): readonly string[] {
  const from = intent.downloadFrom;
  if (!from) return [];
  const storage = intent.template.split(':')[0]!;
  return [
    `${intent.templateName} is downloaded first, from ${from} to ${storage}: mostly 100 to 200 MB, so it can take some minutes.`,
  ];
}

/** What is there when its node fails: `Replicated to ovh3 every 5 min. No backup job, no HA.` */
function safetyText({ intent }: CreatePlan): string {
  const { backupJobs, replicateTo, schedule } = intent;
  const copies =
    replicateTo && schedule ? `Replicated to ${replicateTo} ${scheduleText(schedule)}.` : 'NOT replicated.';
  if (backupJobs === undefined) return `${copies} No HA.`;
  return `${copies} ${backupJobs.length > 0 ? `Backup job ${backupJobs.join(', ')}` : 'No backup job'}, no HA.`;
}

/** What only an expert checks. */
function configuration(plan: CreatePlan): readonly string[] {
  const { intent, target } = plan;
  const tags = target.tags ?? [];
  return [
    `${intent.address} on ${intent.bridge}, gateway ${intent.gateway}`,
    `${intent.templateName} on ${intent.storage}, swap ${mebibytes(intent.swapMiB)}`,
    [
      intent.unprivileged ? 'unprivileged' : 'PRIVILEGED',
      ...(intent.docker ? ['Docker allowed (nesting, keyctl)'] : []),
      ...(intent.onboot ? ['starts with its node'] : []),
      intent.protection ? 'protected' : 'NOT protected',
      ...(tags.length > 0 ? [`tags ${tags.join(' ')}`] : []),
      ...(intent.pool ? [`pool ${intent.pool}`] : []),
    ].join(', '),
  ];
}

/** Who gets in, for everybody to read; the fingerprints of their keys, for who compares them. */
function accessText(plan: CreatePlan): { readonly lines: readonly string[]; readonly details: readonly string[] } {
  const access = plan.intent.access;
  if (!access) return { lines: [], details: ['No root password: people log in with SSH keys'] };
  const { people, sudo, leaseSeconds, jump } = access;
  const names = people.map(({ user }) => user).join(', ');
  const via = jump ? ` via jump host ${jump.node}` : ', WITHOUT a jump host';
  return {
    lines: [`SSH access for ${names}: ${span(leaseSeconds)}${sudo ? ', with sudo' : ''}${via}.`],
    details: people.flatMap(({ user, keys }) => keys.map((key) => `Key of ${user}: ${key}`)),
  };
}

/** Not the script itself, which is long: the sum says which it is, and people read it before they approve. */
function setupLines(plan: CreatePlan): readonly string[] {
  const setup = plan.intent.setup;
  if (!setup) return [];
  const { name, sha256, bytes, minutes } = setup;
  return [
    `Runs the script ${name} in it, for at most ${minutes} min. If it fails, the container is destroyed again.`,
    `To read it first: {root}approval show {run} (${bytes} bytes, SHA-256 ${sha256})`,
  ];
}

export function newCtResult(plan: CreatePlan, run: RunRecord): Card {
  const { intent } = plan;
  const { access, replicateTo, schedule, setup, start } = intent;
  const ip = intent.address.split('/')[0]!;
  const name = `CT ${intent.vmid} ${intent.hostname}`;
  return {
    ...resultCard(
      start
        ? `Created: ${name} runs on ${intent.node}, ${ip}`
        : `Created, not started: ${name} on ${intent.node}, ${ip}`,
      run,
      [
        ...(access ? [accessLine(access, intent.zone, run)] : []),
        ...(setup ? [`The script ${setup.name} ran in it; its output is in the thread.`] : []),
        ...(replicateTo ? [] : [`It is not replicated: only ${intent.node} has it.`]),
        ...(intent.backupJobs?.length === 0
          ? [`No job backs it up: {root}backup cover vmid:${intent.vmid} adds it to one.`]
          : []),
        ...(access
          ? []
          : [`Next: {root}ssh grant person:… vmid:${intent.vmid}, or on ${intent.node}: pct enter ${intent.vmid}`]),
      ],
    ),
    ...(access ? { code: access.people.map(({ user }) => loginLine(user, access, intent.address)) } : {}),
    details: [
      `${intent.address} on ${intent.bridge}, gateway ${intent.gateway}`,
      ...(replicateTo && schedule
        ? [
            `Replicated to ${replicateTo} ${scheduleText(schedule)} (job ${intent.replicationJob ?? `${intent.vmid}-0`}); the first run copies everything`,
          ]
        : []),
    ],
  };
}

function accessLine({ people, sudo, leaseSeconds }: AccessIntent, zone: string, { approvedAt }: RunRecord): Text {
  const names = people.map(({ user }) => user).join(', ');
  const until =
    approvedAt === undefined
      ? `for ${span(leaseSeconds)} from the approval`
      : said`until ${endsAt(approvedAt + leaseSeconds * 1000, zone)}`;
  return said`${names} can log in ${until}${sudo ? ', with sudo' : ''}. Open sessions are not closed then.`;
}

function loginLine(user: string, { jump }: AccessIntent, cidr: string): string {
  const ip = cidr.split('/')[0]!;
  if (!jump) return `ssh ${user}@${ip}`;
  return `ssh -J ${jump.account}@${jump.host}${jump.port === 22 ? '' : `:${jump.port}`} ${user}@${ip}`;
}
