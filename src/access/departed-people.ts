import { z } from 'zod';
import type { Config } from '../config/schema.ts';
import type { CardText } from '../core/chat/card.ts';
import type { Chat, Platform } from '../core/chat/chat.ts';
import type { Clock } from '../core/clock.ts';
import { Failed, type PlainFailure, plainFailure } from '../core/failure.ts';
import { type OwnedVm, STEPS_FOR_OWNED_VM } from '../core/people/owned-vms.ts';
import { parseStamp } from '../core/plans/plan.ts';
import type { DoctorFinding } from '../core/site/doctor-finding.ts';
import {
  GRANT_RECORDS,
  type Grant,
  grantSchema,
  type KeptRecords,
  QUEUED_GRANT_RECORDS,
  REMOVAL_RECORDS,
  readRecords,
} from '../core/store/kept-records.ts';
import type { Store } from '../core/store/store.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { capitalize } from '../core/text/format.ts';
import { guestPart, joinText } from '../core/text/parts.ts';
import { type ChatMembership, readSeen, type SeenInChat } from './departures.ts';
import type { People } from './people.ts';

interface DepartureParts {
  readonly config: Pick<Config, 'people'>;
  /** The VMs of all clusters that have an owner. */
  readonly ownedVms?: readonly OwnedVm[];
  readonly people: People;
  readonly chats: readonly Pick<Chat, 'platform' | 'hasLeft'>[];
  readonly kept: Pick<KeptRecords, 'entries'>;
  readonly store?: Pick<Store, 'request' | 'requests' | 'setting'>;
  readonly clock: Pick<Clock, 'now'>;
  /** It gets the answers about everybody for whom all chats have answered. */
  readonly onAnswers?: (answers: readonly ChatMembership[]) => Promise<void>;
}

const queuedSchema = z.object({ kind: z.string(), grant: grantSchema });

/** Asks the chats about everybody who is listed, has SSH access or owns a VM. `people` learns whom cards should no longer ask. */
export async function examinePeople(parts: DepartureParts): Promise<DoctorFinding[]> {
  const { clock, kept, people } = parts;
  const queued = await readRecords(kept, QUEUED_GRANT_RECORDS, queuedSchema);
  const grants = [
    ...(await readRecords(kept, GRANT_RECORDS, grantSchema)),
    ...queued.filter(({ kind }) => kind === 'grant').map(({ grant }) => grant),
  ].filter(({ until }) => until === undefined || parseStamp(until) > clock.now());
  const byPerson = Map.groupBy(grants, ({ person }) => people.currentId(person));
  const readMemory = async () => (parts.store ? await readSeen(parts.store) : {});
  const before = await readMemory();
  const unremoved = Object.keys(before).filter((id) => before[id]?.needsRemoval);
  const byOwner = Map.groupBy(parts.ownedVms ?? [], ({ person }) => people.currentId(person));
  const listed = people.listed.map((person) => person.id);
  const asked: Examined[] = [];
  for (const id of new Set([...byPerson.keys(), ...listed, ...unremoved, ...byOwner.keys()])) {
    const held = byPerson.get(id) ?? [];
    const needsRemoval = held.length > 0 || (await stillNeedsRemoval(id, before[id], parts));
    const vms = byOwner.get(id) ?? [];
    asked.push({ id, grants: held, vms, needsRemoval, ...(await askChats(id, parts)) });
  }
  await parts.onAnswers?.(
    asked.flatMap(({ membership, needsRemoval }) => (membership ? { ...membership, needsRemoval } : [])),
  );
  const after = await readMemory();
  return Promise.all(asked.map((one) => examinePerson(one, after[one.id], parts)));
}

interface Examined extends ChatAnswers {
  readonly id: string;
  readonly grants: readonly Grant[];
  readonly vms: readonly OwnedVm[];
  readonly needsRemoval: boolean;
}

/** The end of their grants leaves their sessions, and keys that they put elsewhere. Only `person remove` searches for those. */
async function stillNeedsRemoval(id: string, seen: SeenInChat | undefined, { people, store }: DepartureParts) {
  if (!seen?.needsRemoval || people.removed.has(id)) return false;
  const removals = await store?.requests({ commands: ['person remove'], states: ['done'], endedSince: seen.leftAt });
  return !removals?.some(({ plan }) => plan.target.id === id);
}

async function examinePerson(
  { id, grants, vms, needsRemoval, left, failure }: Examined,
  seen: SeenInChat | undefined,
  parts: DepartureParts,
): Promise<DoctorFinding> {
  const { chats, config, people } = parts;
  const about = `access of ${id}`;
  const entry = config.people[id];
  // Somebody who is taken out of the config, or whose chat was replaced, keeps their grants. No chat can be asked.
  const platforms = Object.keys(people.accountsOf(id)) as Platform[];
  const isDropped = !entry && !chats.some(({ platform }) => platforms.includes(platform));
  if (left.length === 0 && failure) return { about, state: 'unknown', says: failure.why, remedy: failure.next };
  const isGone = left.length > 0 || isDropped;
  if (!isGone && vms.length > 0 && people.removed.has(id))
    return ownerFinding(about, 'Removed from Bascule', people.nameOf(id), vms);
  if (!isGone) return { about, state: 'ok', says: 'no chat says that they have left' };
  const roles = entry?.roles.filter((role) => role !== 'viewer' && !people.removed.has(id)) ?? [];
  const hasSsh = grants.length > 0;
  const name = people.nameOf(id);
  const where = (isDropped ? platforms : left).map(capitalize).join(' or ') || 'the config';
  if (!needsRemoval && roles.length === 0) {
    if (vms.length > 0) return ownerFinding(about, `No longer in ${where}`, name, vms);
    return { about, state: (await wasRemovedWholly(id, parts)) ? 'ok' : 'off', says: 'they have no role or grant' };
  }

  let evidence = `the team has no active ${where} account for`;
  if (isDropped)
    evidence =
      platforms.length > 0 ? `the bot no longer uses ${where}, the only chat of` : 'the config no longer lists';
  const held = roles.map((role) => `the role ${role}`);
  if (hasSsh) held.unshift(grants.some(({ sudo }) => sudo) ? 'SSH access with sudo' : 'SSH access');
  else if (needsRemoval) held.unshift('what their ended grants have left: sessions, or keys that they added by hand');
  const steps: CardText[] = entry ? [`delete people.${id} from the config and restart the bot`] : [];
  if (needsRemoval) steps.unshift(cardText`run ${asCode(`{root}person remove person:${id}`)}`);
  return {
    about,
    state: 'warning',
    says: `${evidence} ${name}, who ${needsRemoval && !hasSsh ? 'may still have' : 'still has'} ${held.join(' and ')}`,
    remedy: cardText`if ${name} has left the team, ${joinText(steps, ', then ')}`,
    alert: {
      title: `No longer in ${where}: ${name} ${stillHas(hasSsh, needsRemoval)}`,
      lines: [
        ...(hasSsh && seen?.isDoubtful ? [WHY_NOTHING_ENDED] : []),
        ...(vms.length > 0 ? [cardText`${ownedVmsSentence(vms)} There, ${STEPS_FOR_OWNED_VM}.`] : []),
      ],
      parts: vms.map(({ label }) => label),
      over: `${name} is back, or all their known access was removed`,
      severity: 'warning',
      offers: needsRemoval ? [{ label: 'Remove all access', command: 'person remove', options: { person: id } }] : [],
    },
  };
}

function ownedVmsSentence(vms: readonly OwnedVm[]): CardText {
  const names = vms.map((vm) => [guestPart(vm, vm.label)]);
  return cardText`Bascule cannot take away their root access to ${joinText(names, ', ')}.`;
}

/** Only VMs are left. The bot may be unable to look into them, so a person says when they are done. */
function ownerFinding(about: string, headline: string, name: string, vms: readonly OwnedVm[]): DoctorFinding {
  return {
    about,
    state: 'warning',
    says: `${name} owns a VM that Bascule has created`,
    remedy: `${STEPS_FOR_OWNED_VM}. Deleting that line marks a VM as done, and the button marks all`,
    alert: {
      title: `${headline}: ${name} still has root in a VM`,
      over: `${name} is back, or all their known access was removed`,
      severity: 'warning',
      parts: vms.map(({ label }) => label),
      lines: [ownedVmsSentence(vms)],
      isClosedByHand: true,
    },
  };
}

const WHY_NOTHING_ENDED =
  'Bascule has not ended their grants, since the chat may be wrong: most people were gone at once, or the account in the config had just changed.';

function stillHas(hasGrant: boolean, needsRemoval: boolean): string {
  if (hasGrant) return 'still has SSH access';
  return needsRemoval ? 'may still have SSH access' : 'still has a role';
}

/** Only `person remove` searches the guests for keys that were added by hand, so only it can end the alert green. */
async function wasRemovedWholly(id: string, { kept, store }: DepartureParts): Promise<boolean> {
  const run = (await kept.entries(REMOVAL_RECORDS)).find(({ key }) => key === id)?.run;
  const request = run === undefined ? undefined : await store?.request(run);
  const { left, unchecked, unread } = (request?.plan.intent ?? {}) as Record<string, readonly string[] | undefined>;
  return request?.state === 'done' && left?.length === 0 && !unchecked && !unread;
}

interface ChatAnswers {
  readonly left: readonly Platform[];
  readonly failure: PlainFailure | undefined;
  readonly membership?: ChatMembership;
}

async function askChats(id: string, { chats, people }: DepartureParts): Promise<ChatAnswers> {
  const accounts: string[] = [];
  const left: Platform[] = [];
  let failure: PlainFailure | undefined;
  for (const chat of chats) {
    const account = people.accountsOf(id)[chat.platform];
    if (account === undefined) continue;
    accounts.push(`${chat.platform}:${account}`);
    if (!chat.hasLeft) continue;
    try {
      people.noteMembership(chat.platform, account, await chat.hasLeft(account));
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      failure = plainFailure(error.failure);
    }
    // While a chat cannot be asked, its last answer holds.
    if (people.hasLeft(chat.platform, account)) left.push(chat.platform);
  }
  if (failure || accounts.length === 0) return { left, failure };
  return {
    left,
    failure,
    membership: { person: id, accounts: accounts.join(), hasLeft: left.length === accounts.length },
  };
}
