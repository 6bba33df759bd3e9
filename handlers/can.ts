import { defineCommand } from '../src/core/commands/command.ts';
import { fail } from '../src/core/failure.ts';
import { describePolicyNeed } from '../src/core/people/policy.ts';
import { asCode, cardText, untyped } from '../src/core/text/card-text.ts';
import { defineOption, guestOption, optional, personOption } from './options/index.ts';
import { whyPersonIsUnknown } from './options/unknown-person.ts';

const TONES = { allowed: 'good', needs: 'warning', denied: 'bad' } as const;

export const can = defineCommand({
  name: 'can',
  summary: 'Whether you, or somebody else, may run a command, and which approvals it needs',
  examples: ['can action:ct.stop vmid:104', 'can person:@alice action:ct.destroy vmid:104'],
  options: {
    action: defineOption({
      summary: 'The command, for example ct.destroy',
      example: 'action:ct.destroy',
      completes: 'command',
      read: (text) => ({ value: text.toLowerCase().replace('.', ' ') }),
    }),
    vmid: optional(guestOption, 'About this guest: its tags, pool and protection count'),
    person: optional(personOption, 'Who; default: you'),
  },
  positional: ['action', 'vmid'],
  action: 'can',
  risk: 'read',
  private: true,
  async answer({ action, vmid, person: wanted }, { asker, verdictFor, findPerson, may, root, reader }) {
    const who = wanted === undefined ? asker : await findPerson(wanted);
    if (!who)
      return fail('not-found', {
        what: 'Nothing was checked',
        why: whyPersonIsUnknown(wanted ?? 'that'),
        next: cardText`see who is: ${asCode(`${root}person list`)}`,
      });
    if (who.id !== asker.id && !may('can.others'))
      return fail('forbidden', {
        what: `Nothing was checked for ${who.name}`,
        why: 'You may not see what others may do (can.others)',
        next: 'leave person: out to ask about yourself, or ask an operator',
      });
    const subject = vmid === undefined ? undefined : await reader.guestDetail(await reader.findGuest(vmid));
    const verdict = await verdictFor(action, who.id, subject);
    const what = subject ? `${action} ${subject.vmid} ${subject.name}` : action;
    const needs = verdict.needs.map((need) => describePolicyNeed(need, who.name));
    const title = {
      allowed: `Yes: ${who.name} may ${what}`,
      needs: `Yes, with conditions: ${who.name} may ask for ${what}`,
      denied: `No: ${who.name} may not ${what}`,
    }[verdict.answer];
    let lines: string[] = [];
    let details: string[] | undefined;
    if (verdict.unpermitted) details = [verdict.why];
    else if (verdict.answer === 'denied') lines = [verdict.why];
    else lines = [...needs.map((need) => `Needs ${need.replace(/^0 of /, '')}`), verdict.why].filter(Boolean);
    return {
      title,
      tone: TONES[verdict.answer],
      lines: lines.map(untyped),
      facts: [{ label: 'Policies', value: verdict.policies.join(', ') || 'none allows it' }],
      details,
      footer: 'This applies here and now. The plan itself may need more',
      private: true,
    };
  },
});
