import { worded } from '../../../src/core/alerts/advice.ts';
import { endsAs } from '../../../src/core/alerts/news.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import type { CtUser } from '../../../src/core/node-program/nodes.ts';
import { ACCESS_SCHEDULES } from '../../../src/core/people/access-schedules.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { cardText, commandText, untyped } from '../../../src/core/text/card-text.ts';
import { countOf, linesAtMost } from '../../../src/core/text/format.ts';
import { guestPart } from '../../../src/core/text/parts.ts';
import { type AccessFinding, toKnownFinding } from '../../ssh/grants/compare.ts';
import { nameKeys } from '../../ssh/grants/key-lines.ts';
import type { AccessMemory, AccessProblem, GuestAccessCheck } from '../../ssh/grants/memories.ts';
import { offersToMend } from '../../ssh/grants/mend.ts';
import { perhapsRevokedLines } from '../../ssh/grants/perhaps-revoked.ts';
import { personNames } from './closing.ts';
import type { Closing } from './judge.ts';

/** What stays wrong in a guest is one quiet alert. What the bot has closed is a notice, where people need to know. */

const MAX_LINES = 8;
const MAX_BUTTONS = 5;

const MEANINGS = {
  open: 'Access has ended, but may still work',
  unknown: 'Can log in without a grant',
  wrong: 'Other keys, end or sudo than granted',
  lost: 'Granted, but missing',
  unseen: 'Keys may not work',
};

type Wording = Omit<AccessProblem, 'showAt'>;

const nameGuest = ({ vmid, type, name }: Guest) => ({ vmid, type, name });

export async function problemOf(
  guest: Guest,
  findings: readonly AccessFinding[],
  whyNotClosed: string | undefined,
  context: ScheduleContext,
): Promise<Wording> {
  const nameOf = await personNames(context);
  const meanings = Object.entries(MEANINGS).flatMap(([kind, meaning]) => {
    const people = findings.flatMap((found) => (found.kind === kind && (found.grant?.person ?? found.holder)) || []);
    return people.length > 0 ? `${meaning}: ${[...new Set(people)].map(nameOf).join(', ')}.` : [];
  });
  const details = findings.map(({ says }) => `${says}.`);
  const failure = whyNotClosed ? `The bot could not close it, and tries again: ${whyNotClosed}`.split('\n') : [];
  return {
    guest: nameGuest(guest),
    headline: findings.some(({ kind }) => kind === 'open')
      ? 'Ended SSH access NOT closed'
      : 'SSH access NOT as granted',
    findings: findings.slice(0, MAX_LINES * MAX_LINES).map(toKnownFinding),
    lines: [
      ...meanings,
      ...linesAtMost(details, MAX_LINES),
      ...failure,
      ...(await perhapsRevokedLines(findings, context)),
    ],
    offers: (await offersToMend(findings, context)).slice(0, MAX_BUTTONS),
  };
}

export function unreadProblem(guest: Guest, why: string, hasEnd: boolean): Wording {
  const risk = hasEnd
    ? 'A grant has ended, but its sudo and keys that were added by hand may still work.'
    : 'If it was rolled back, restored or failed over, removed keys may work again.';
  const headline = hasEnd ? 'Ended SSH access NOT closed' : 'SSH access NOT checked after a start';
  return { guest: nameGuest(guest), headline, findings: [], lines: [...why.split('\n'), risk], offers: [] };
}

export async function showAlerts(memory: AccessMemory, context: ScheduleContext): Promise<void> {
  const problems = Object.values(memory.guests).flatMap(({ problem }) => problem ?? []);
  await context.showAlerts({
    kinds: { bad: 'ssh-access-wrong', ok: 'ssh-access-ok' },
    problems: problems.filter(({ showAt }) => showAt <= context.clock.now()).map(alertOf),
    endOf({ guest = { vmid: 0 } }) {
      const isChecked = memory.guests[guest.vmid]?.start !== undefined;
      const title = cardText`SSH access to ${guestPart(guest)}${isChecked ? ' is as granted' : ''}`;
      return { ...endsAs(isChecked), ...worded(title, isChecked ? [] : ['The guest is gone.']) };
    },
  });
  for (const key of memory.notices ?? []) {
    const lines = [cardText`If the access is still open, it is an alert now: ${commandText('alert list')}`];
    await context.postNotice({ key, card: { title: 'Outdated: a warning about SSH access', tone: 'plain', lines } });
  }
  delete memory.notices;
}

function alertOf({ guest, headline, findings, lines, offers }: AccessProblem) {
  const who = commandText('ssh who', { vmid: guest.vmid });
  let says = cardText`fix that. The alert ends once the guest is read, as by ${who}`;
  if (offers.length > 0) says = cardText`fix it with the buttons. ${who} shows all access.`;
  const title = cardText`${headline}: ${guestPart(guest, guestLabel(guest))}`;
  return {
    ...worded(title, lines.map(untyped), { id: 'fix-access', says, needs: [] }),
    ...({ incident: `ssh-access/${guest.vmid}`, severity: 'warning', isQuiet: true, guest } as const),
    offers: offers.map((offer) => ({ ...offer, plansSlowly: true as const })),
    parts: findings.map(({ id }) => id),
  };
}

type Asked = NonNullable<GuestAccessCheck['asked']>;

/** Notes what is to be posted once these closings are seen to have worked. */
export function describeClosings(
  closings: readonly Closing[],
  users: readonly CtUser[],
): Pick<Asked, 'cameBack' | 'disabled'> {
  const cameBack = closings.filter(({ by }) => by === ACCESS_SCHEDULES.afterStart).map(({ person }) => person);
  const disabled = closings.flatMap(({ user, locks }) => {
    const account = locks ? users.find(({ name }) => name === user) : undefined;
    const keys = account?.keys.filter(({ ours }) => !ours) ?? [];
    if (keys.length === 0) return [];
    return `The lock of ${user} also disables ${countOf(keys.length, 'key')} added by hand: ${nameKeys(keys)}.`;
  });
  return { cameBack: [...new Set(cameBack)], disabled };
}

export async function postClosed(guest: Guest, { at, requests, cameBack, disabled }: Asked, context: ScheduleContext) {
  if (cameBack.length + disabled.length === 0) return;
  const names = cameBack.map(await personNames(context)).join(', ');
  const origin = [
    `Keys, sudo or an open account of ${names} had come with a rollback, restore, failover or copy.`,
    'Sessions that were opened meanwhile stay open.',
  ];
  await context.postNotice({
    key: `access-closed/${guest.vmid}/${at}`,
    card: {
      title: `Ended SSH access closed${cameBack.length > 0 ? ' again' : ''}: ${guestLabel(guest)}`,
      tone: 'plain',
      lines: [...(cameBack.length > 0 ? origin : []), ...disabled.map(untyped)],
      details: [`Request ${requests.join(', ')}`],
      footer: context.cluster,
    },
  });
}
