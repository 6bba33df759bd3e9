import type { CardText, CardTime } from '../../src/core/chat/card.ts';
import { defineCommand } from '../../src/core/commands/command.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import { type Plan, parseStamp } from '../../src/core/plans/plan.ts';
import type { RunRecord } from '../../src/core/plans/request.ts';
import { formatSetTime } from '../../src/core/plans/set-time.ts';
import { asCode, cardText, commandText } from '../../src/core/text/card-text.ts';
import { capitalize, countOf, formatWholeDuration } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { fullDateMoment, fullDateOfStamp } from '../cards/full-date.ts';
import {
  accessExpiresOption,
  choiceOption,
  guestOption,
  meOrPersonOption,
  optional,
  untilTimeOption,
  yesNoOption,
} from '../options/index.ts';
import { githubLoginOption } from '../person/link/plan.ts';
import { NO_JUMP_HOST_CONFIGURED } from './accounts/preconditions.ts';
import { githubLinkWarnings } from './grants/first-access.ts';
import type { GrantIntent } from './grants/intent.ts';
import { sshLoginLine, sshTarget } from './grants/login-command.ts';
import { planGrant } from './grants/plan-grant.ts';
import { planQueuedGrant } from './grants/plan-queued-grant.ts';
import { GRANT_QUEUE_SCHEDULE } from './grants/queue.ts';
import { LOGIN_IN_DOUBT } from './grants/readiness.ts';
import { describeEndOfAccess } from './grants/time-limit.ts';
import { loginSentence, statedEnd } from './grants/wording.ts';

const stopped = choiceOption(['refuse', 'wait'], {
  summary: 'If the guest does not run: refuse (default), or wait until it does',
  example: 'stopped:wait',
});

export const sshGrant = defineCommand({
  name: 'ssh grant',
  summary: 'Give a person SSH access to a container or VM with their GitHub keys, for a limited time',
  examples: [
    'ssh grant person:@alice vmid:103',
    'ssh grant person:@bob vmid:103 github:bob-hub',
    'ssh grant person:@alice vmid:103 for:2d sudo:yes stopped:wait',
    'ssh grant @alice pool:staging',
  ],
  options: {
    person: meOrPersonOption,
    vmid: guestOption,
    github: optional(githubLoginOption, 'Their login on GitHub, if they are not linked to one yet'),
    for: optional(accessExpiresOption, 'How long it lasts, from the approval, or never; default: as the config says'),
    until: optional(untilTimeOption),
    sudo: optional(yesNoOption('sudo', 'Whether they may become root there; default: no')),
    stopped: optional(stopped),
    jump: optional(yesNoOption('jump', 'Access via the jump host; default: yes')),
  },
  positional: ['person', 'vmid'],
  refuseOption(name) {
    const why = 'A person has the same account name in every guest';
    const next = cardText`to choose it: ${asCode('{root}person add person:… github:… name:…')}. To say who gets access, use person:`;
    if (['user', 'username', 'account'].includes(name)) throwRefusal('conflict', { why, next });
  },
  action: 'ssh.grant',
  risk: 'disruptive',
  needsSsh: { verbs: ['ct.keys.set'] },
  severalGuests: true,
  version: 1,
  plan(wanted, context) {
    if (context.asker.schedule === GRANT_QUEUE_SCHEDULE) return planQueuedGrant(wanted, context);
    return planGrant(wanted, context);
  },
  preview,
  result,
  endedBy: 'ssh revoke',
  grantees: (plan) => (plan.intent.moot || plan.intent.waits ? [] : [{ person: plan.intent.person, plan }]),
});

/** The guest's own rules may give sudo that was not asked for. The danger then says where it comes from. */
const hasSudo = ({ intent, risks }: Plan<GrantIntent>): boolean =>
  intent.sudo || risks.some(({ code }) => code === 'sudo');

function preview(plan: Plan<GrantIntent>) {
  const { intent } = plan;
  const { keys } = intent;
  if (intent.moot) return previewCard(plan, [`Nothing is changed in the guest: ${intent.moot}.`]);
  const login = loginSentence(intent, keys.length, hasSudo(plan) ? '' : ', without sudo');
  const end = `The access is given ${describePlannedEnd(plan)}.`;
  const titleSaysEnd = !intent.waits && intent.until === undefined;
  const { dangers, details = [] } = githubLinkWarnings(plan);
  return previewCard(plan, [login, ...(titleSaysEnd ? [] : [end]), ...missingJumpLines(intent)], {
    dangers,
    expected: ['sudo', 'installs', 'starts-sshd', ...(titleSaysEnd ? (['no-expiry'] as const) : [])],
    states: { ...statedEnd(intent), github: intent.login, sudo: hasSudo(plan), stopped: intent.waits && 'wait' },
    details: [
      ...details,
      ...(titleSaysEnd ? [end] : []),
      ...jumpLines(intent),
      ...portLines(intent),
      describeAccountSetup(intent),
      // The fingerprints are whole, for people who compare them.
      ...keys.map((key) => `+ ${key}`),
    ],
  });
}

const portLines = ({ port }: GrantIntent): readonly string[] =>
  port === undefined ? [] : [`The guest’s SSH server uses port ${port}.`];

function describeAccountSetup({ account, waits }: GrantIntent): string {
  if (account === 'new') return 'The account is created, without a password.';
  if (waits) return 'The account is created if there is none.';
  return 'The account exists already.';
}

function describePlannedEnd({ at, intent }: Plan<GrantIntent>): string {
  const { until, lease, zone = 'UTC' } = intent;
  if (until !== undefined) return `until ${fullDateOfStamp(until, zone)}`;
  if (lease === undefined) return 'with no end';
  return `for ${formatWholeDuration(lease)} from ${at ? formatSetTime(at) : 'the approval'}`;
}

const hasEnd = ({ until, lease }: GrantIntent): boolean => until !== undefined || lease !== undefined;

function jumpLines(intent: GrantIntent): readonly string[] {
  const { address, jump, port } = intent;
  if (jump === undefined) return [];
  const route = `The login goes via jump host ${jump}, which gives access only to ${address === undefined ? 'the guest' : sshTarget(address, port)}`;
  return [hasEnd(intent) ? `${route}, and for the same time.` : `${route}.`];
}

/** A site that has no jump host has chosen so, and is not told again. */
function missingJumpLines({ jump, noJump = NO_JUMP_HOST_CONFIGURED }: GrantIntent): readonly string[] {
  if (jump !== undefined || noJump === NO_JUMP_HOST_CONFIGURED) return [];
  return [`Without a jump host: ${noJump}.`];
}

function result(plan: Plan<GrantIntent>, run: RunRecord) {
  const { intent } = plan;
  const { name, guest, user, address, port, through } = intent;
  const end = describeApprovedEnd(plan, run);
  const options = { person: intent.person, vmid: plan.target.id };
  const noEnd = cardText`The access has no end. To remove it: ${commandText('ssh revoke', options)}`;
  const offers = run.over ? [] : [{ label: 'Remove access', command: 'ssh revoke', options }];
  if (intent.moot)
    return resultCard(`SSH access NOT granted: ${name} to ${guest}`, run, [`${capitalize(intent.moot)}.`]);
  if (intent.waits) {
    const card = resultCard(`SSH access approved: ${name} to ${guest}, once it runs`, run, [
      hasEnd(intent) ? cardText`The access ends ${end}, no matter when the guest starts.` : noEnd,
      'Nothing has been changed in the guest yet.',
    ]);
    return { ...card, offers };
  }
  const lines: CardText[] = [
    hasEnd(intent) ? cardText`The access ends ${end}. Sessions that are open by then stay open.` : noEnd,
  ];
  if (intent.links) lines.push(`${name} is linked to ${intent.login} on GitHub now.`);
  lines.push(...missingJumpLines(intent));
  const noAddress = 'The guest’s address is unknown, so there is no ssh command. Check its network from its console.';
  if (intent.address === undefined) lines.unshift(noAddress, ...portLines(intent));
  for (const { label, value, isInResult } of plan.observations)
    if (isInResult) lines.push(cardText`${label}: ${value}.`);
  const doubts = plan.risks.filter(({ code }) => code === LOGIN_IN_DOUBT).map(({ says }) => says);
  const outcome = doubts.length > 0 ? 'SSH keys written, login UNCERTAIN' : 'SSH access granted';
  const card = resultCard(`${outcome}: ${name} to ${guest}`, run, [...doubts, ...lines]);
  const keys = countOf(intent.keys.length, 'key');
  return {
    ...card,
    offers,
    tone: doubts.length > 0 || intent.address === undefined ? ('warning' as const) : card.tone,
    code: address === undefined ? [] : [sshLoginLine(user, address, port, through)],
    details: [`Account ${intent.user}${hasSudo(plan) ? ' with sudo' : ''}, ${keys}`, ...sshConfigLines(plan)],
  };
}

function describeApprovedEnd({ intent }: Plan<GrantIntent>, run: RunRecord): string | CardTime {
  const { until, lease = 0, zone = 'UTC' } = intent;
  if (until !== undefined) return fullDateMoment(parseStamp(until), zone);
  return describeEndOfAccess(lease, run, zone);
}

/** With a jump host, a block in ~/.ssh/config makes the ssh command shorter. */
function sshConfigLines({ intent, target }: Plan<GrantIntent>): readonly string[] {
  const { user, address, port, through } = intent;
  const name = target.name || target.id;
  if (address === undefined || through === undefined) return [];
  const block = [`Host ${name}`, `  HostName ${address}`, `  User ${user}`, `  ProxyJump ${through}`];
  if (port !== undefined) block.push(`  Port ${port}`);
  return ['For ~/.ssh/config:', ...block];
}
