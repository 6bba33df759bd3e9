import { defineCommand } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import { recordStep } from '../../src/core/operations/record.ts';
import { githubLinkLock } from '../../src/core/plans/lock-names.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { personOption } from '../options/index.ts';

const EFFECT =
  'Their roles from the config and from chat groups apply again. SSH access and requests do not come back.';

export const personReadmit = defineCommand({
  name: 'person readmit',
  summary: 'Let somebody who was removed use Bascule again',
  examples: ['person readmit person:@alice'],
  options: { person: personOption },
  positional: ['person'],
  action: 'person.readmit',
  risk: 'disruptive',
  version: 1,
  async plan({ person }, { findPerson, removed }) {
    const { id, name } = (await findPerson(person)) ?? { id: person.replace(/^@/, ''), name: person };
    const records = removed.recordsOf(id);
    if (records.length === 0)
      fail('not-found', { what: 'Nobody was readmitted', why: `${name} is not removed`, next: 'check the name' });
    return {
      // The approval is for this removal, and not for a later one.
      target: { kind: 'person', id, name, identity: records.map(({ run }) => run).join() },
      title: `Readmit ${name}`,
      intent: {},
      steps: records.map(({ shelf, key, value }) =>
        recordStep({ shelf, key, value: null }, value, { name: `readmit ${key}`, says: `Readmitting ${name}` }),
      ),
      locks: [githubLinkLock(id)],
    };
  },
  preview: (plan) =>
    previewCard(plan, [
      EFFECT,
      cardText`This also works on the bot’s machine: ${asCode(`bascule readmit ${plan.target.id}`)}`,
    ]),
  result: (plan, run) => resultCard(`Readmitted: ${plan.target.name}`, run, [EFFECT]),
});
