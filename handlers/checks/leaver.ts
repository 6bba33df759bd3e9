import { defineCheck } from '../../src/core/changes/check.ts';
import { throwRefusal } from '../../src/core/failure.ts';

/** Plans are checked again before they run, so this also stops a grant that was approved before the person left. */
export const leaverCheck = defineCheck({
  name: 'leaver',
  kinds: ['access'],
  concerns: ({ how, givenTo }) => how === 'give' && givenTo !== undefined,
  async inspect(changes, context) {
    // An import gives nothing new, and lets the bot end what is there.
    if (context.plan.command === 'ssh adopt') return {};
    for (const person of new Set(changes.flatMap(({ givenTo }) => givenTo ?? []))) {
      if (!(await context.hasDeparted(person))) continue;
      throwRefusal('conflict', {
        why: `${(await context.findPerson(person))?.name ?? person} has left the chat, and so gets no SSH access`,
        next: 'if they are back, ask again in five minutes',
      });
    }
    return {};
  },
});
