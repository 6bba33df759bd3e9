import type { Fact } from '../../../src/core/chat/card.ts';
import { PLATFORMS } from '../../../src/core/chat/platforms.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { recordStep } from '../../../src/core/operations/record.ts';
import type { RoleSource } from '../../../src/core/people/person.ts';
import { NOT_STARTED_STATES } from '../../../src/core/plans/request.ts';
import { REMOVAL_RECORDS } from '../../../src/core/store/kept-records.ts';
import { listFirstNames } from '../../../src/core/text/format.ts';
import { NOT_REMOVED } from '../../ssh/grants/revoke-lines.ts';

/** Plans the end of a person's use of Bascule. `Removals` ends their requests and votes once the record is written. */
export async function planLockout(id: string, name: string, sources: readonly RoleSource[], context: PlanContext) {
  const { asker, records, removed } = context;
  if (removed.has(id)) return undefined;
  const call = { shelf: REMOVAL_RECORDS, key: id, value: { accounts: removed.accountsOf(id) } };
  const rows = await records.requests({ states: NOT_STARTED_STATES });
  const factAbout = (label: string, some: typeof rows): Fact[] => {
    const names = some.map((request) => `${request.id} (${request.command})`);
    return names.length > 0 ? [{ label, value: listFirstNames(names, 5), stands: 'among-dangers' }] : [];
  };
  const own = rows.filter(({ requester }) => requester === id);
  const approved = rows.filter(({ requester, votes }) => requester !== id && votes.some(({ person }) => person === id));
  const mayHoldMore = sources.some(({ doubt, roles }) => doubt || roles.some((role) => !asker.roles.includes(role)));
  const says = `${name} has or may have a role that the requester lacks, so somebody else must approve.`;
  const { unlinked, isLastAdmin, isLastApprover } = await context.departureOf(id);
  const elsewhere = unlinked.map((platform) => PLATFORMS[platform].name).join(' and ');
  const except = elsewhere && `, except on ${elsewhere}`;
  const facts = [...factAbout('Their requests', own), ...factAbout('Approved by them', approved)];
  const warn = (label: string, value: string) => facts.unshift({ label, value, stands: 'among-dangers' });
  if (isLastApprover) warn('Last approver', 'Nobody is left to approve what the last operator or admin asks for');
  if (isLastAdmin) warn('Last admin', `No admin is left. To undo that, run bascule readmit ${id} on the bot’s machine`);
  const next = 'Next: if they have one, remove it too, or take away its roles there';
  return {
    left: elsewhere && `${NOT_REMOVED}any account of theirs on ${elsewhere}, since the config links none. ${next}`,
    steps: [
      { ...recordStep(call, null, { name: 'lockout', says: `Locking ${name} out of Bascule` }), alone: true as const },
    ],
    ends: [
      `${name} can do nothing in Bascule any more, whatever roles the config or a chat group gives them${except}`,
      'Their waiting and timed requests end, and their votes no longer count',
    ],
    facts,
    risks: mayHoldMore && !asker.roles.includes('admin') ? [{ code: 'higher-role', says } as const] : [],
  };
}
