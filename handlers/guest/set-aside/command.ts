import type { ChangeCommand, CommandOption } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { GuestType, Plan } from '../../../src/core/plans/plan.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { optional, yesNoOption } from '../../options/index.ts';
import { type PowerIntent, powerCommand } from '../power.ts';
import { olderCopyOffers, previewSetAside, resultOfSetAsides, setAsideResult } from './cards.ts';
import { isSetAsidePlan, type SetAsideIntent } from './intent.ts';
import { planSetAside } from './plan.ts';

type ShutdownOptions = {
  readonly vmid: CommandOption<string>;
  readonly aside: CommandOption<boolean | undefined>;
  readonly backup: CommandOption<boolean | undefined>;
};
type Intent = PowerIntent | SetAsideIntent;

const isPlain = (plan: Plan<Intent>): plan is Plan<PowerIntent> => !isSetAsidePlan(plan);
const onlySetAside = (plans: readonly Plan[]) => plans.filter(isSetAsidePlan);

/** With `aside:yes`, a shutdown has a plan and cards of its own. */
export function shutdownCommand(type: GuestType): ChangeCommand<ShutdownOptions, Intent> {
  const { splitByGuest: _, ...plain } = powerCommand(type, 'shutdown');
  return {
    ...plain,
    examples: [...plain.examples, ...plain.examples.slice(0, 1).map((line) => `${line} backup:yes aside:yes`)],
    options: {
      ...plain.options,
      aside: optional(
        yesNoOption('aside', 'Then set it aside, since it goes on in another cluster; its disks are kept'),
      ),
      backup: optional(yesNoOption('backup', 'With aside:yes, back it up after the shutdown')),
    },
    async plan(wanted, context) {
      const { previous, reader } = context;
      if (wanted.aside) {
        const own = { ...context, previous: previous && isSetAsidePlan(previous) ? previous : undefined };
        return planSetAside(await reader.findGuest(wanted.vmid, type), wanted, own);
      }
      if (wanted.backup)
        fail('bad-input', {
          what: `${GUEST_NOUN[type].toUpperCase()} ${wanted.vmid} was not shut down`,
          why: 'backup:yes is for a guest that is set aside for another cluster',
          next: cardText`add aside:yes. Or leave backup: out, and afterwards run ${commandText('backup run', { vmid: wanted.vmid })}`,
        });
      return plain.plan(wanted, { ...context, previous: previous && isPlain(previous) ? previous : undefined });
    },
    preview(plan) {
      if (isPlain(plan)) return plain.preview(plan);
      const own = plan as Plan<SetAsideIntent>;
      return { ...previewSetAside(own), offers: olderCopyOffers([own]) };
    },
    previewOfSeveral(plans) {
      const offers = olderCopyOffers(onlySetAside(plans));
      return offers.length > 0 ? { offers } : {};
    },
    result: (plan, run) =>
      isPlain(plan) ? plain.result(plan, run) : setAsideResult(plan as Plan<SetAsideIntent>, run),
    resultOfSeveral(done) {
      const plans = onlySetAside(done.map(({ plan }) => plan));
      return plans.length > 0 ? resultOfSetAsides(plans) : undefined;
    },
    // A shutdown that has timed out is the first step of both.
    failedResult: (plan, run) => plain.failedResult?.(plan as Plan<PowerIntent>, run),
  };
}
