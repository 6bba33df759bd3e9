import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Fact } from '../../src/core/chat/card.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { isProductionTag, PRODUCTION_DANGER } from '../../src/core/cluster/guests.ts';
import { readOriginalOfCopy } from '../../src/core/pve/copy-notes.ts';
import { readGrantHistory } from '../ssh/grants/history.ts';
import { readVmOwnerNote } from '../vm/create/owner.ts';
import { guestsOfChanges } from './changes/guests.ts';

/**
 * Whoever approves access should know what the guest is. These are facts and not dangers: a code would bind grants to
 * the site's policies about it, and would void the approvals of requests that wait during an upgrade.
 */
export const whoseGuestCheck = defineCheck({
  name: 'whose-guest',
  kinds: ['access'],
  concerns: ({ how }) => how === 'give',
  async inspect(changes, context) {
    const facts = guestsOfChanges(changes, context).map((guest) => {
      const people = changes.flatMap(({ givenTo, vmid }) => (vmid === guest.vmid && givenTo) || []);
      return whoseGuestFacts(guest, people, context);
    });
    return { observations: (await Promise.all(facts)).flat() };
  },
});

/** `people` are those who get access, as far as they are known. */
export async function whoseGuestFacts(guest: Guest, people: readonly string[], context: CheckContext): Promise<Fact[]> {
  const { defaults, plan } = context;
  if (!context.sees(guest.vmid)) return [];
  const isTarget = guest.vmid === plan.target.vmid;
  const subject = isTarget ? 'this guest' : context.label(guest);
  const tag = guest.tags.find(isProductionTag);
  const isTagShown = isTarget && plan.risks.some(({ code }) => code === PRODUCTION_DANGER);
  const owner = await findOtherOwner(guest, people, context);
  const facts: Fact[] = [];
  if (tag && !isTagShown) facts.push({ label: 'Production', value: `${subject} is tagged ${tag}.` });
  if (defaults.proxy?.vmid === guest.vmid)
    facts.push({ label: 'Reverse proxy', value: `the traffic of the web sites passes through ${subject}.` });
  if (owner) facts.push({ label: 'Somebody else’s', value: `${subject} was made for ${owner}.` });
  return facts.map((fact) => ({ ...fact, stands: 'among-dangers' }));
}

async function findOtherOwner(guest: Guest, people: readonly string[], context: CheckContext) {
  const ids = await readOwnerIds(guest, context);
  const owners = await Promise.all(ids.map(async (id) => (await context.findPerson(id)) ?? { id, name: id }));
  const isOwner = (person: string) => owners.some(({ id }) => id === person);
  // An owner who lets somebody in knows whose guest it is.
  return isOwner(context.asker.id) || (people.length > 0 && people.every(isOwner)) ? undefined : owners[0]?.name;
}

/** A guest belongs to those with whose login it was created, also after that has ended. Who asked for it does not count. */
async function readOwnerIds({ vmid }: Guest, { configured, kept, plan }: CheckContext): Promise<readonly string[]> {
  const { description = '', mac } = configured(vmid) ?? {};
  // The owner of a VM has no grant, only this note. A copy keeps the note of its original.
  const named = readVmOwnerNote(description);
  if (named) return readOriginalOfCopy(description) ? [] : [named.id];
  const grants = (await readGrantHistory(kept))
    .map(({ grant }) => grant)
    .filter((grant) => grant.cluster === plan.cluster && grant.vmid === vmid && grant.identity === mac);
  const firstRun = grants[0]?.id;
  if (firstRun === undefined || (await kept.commandOf?.(firstRun)) !== 'ct create') return [];
  return grants.filter(({ id }) => id === firstRun).map(({ person }) => person);
}
