import type { CardText } from '../../src/core/chat/card.ts';
import { defineSchedule, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { findZfsCopyReport } from '../../src/core/systems/zfs-copies.ts';
import { asCode, cardText, commandText } from '../../src/core/text/card-text.ts';
import { formatIsoDateTime } from '../../src/core/text/format.ts';
import { checkGuestRulesWithObstacles, hasGuestRules } from '../rules/breaches/all-guests.ts';
import { checkNodeRules } from '../rules/breaches/node-logins.ts';
import { breachTable, hasBreaches, publicBreachText, ruleFixOffers } from '../rules/report/cards.ts';
import { adviceCounts, systemsWithAdvice } from '../rules/report/system-advice.ts';

/** Checks guests and nodes every Monday against the house rules, as `rules check` does, and posts the violations. */
export const rulesWeekly = defineSchedule({
  name: 'rules-weekly',
  summary: 'Posts once a week which guests and nodes do not follow a house rule',
  schedule: '0 9 * * 1',
  budget: 0,
  run: (context) => run(context),
});

/** Nothing is posted where all follow the rules. Advice on systems is no rule, and has its line in Monday's report. */
async function run(context: ScheduleContext): Promise<void> {
  const { clock, cluster, root, postNotice, zone } = context;
  const toCheck = hasGuestRules(context.defaults) ? undefined : [];
  const [guests, nodes] = await Promise.all([
    checkGuestRulesWithObstacles({ ...context, copies: findZfsCopyReport(context.systems) }, toCheck),
    checkNodeRules(context),
  ]);
  const broken = guests.checked.filter(hasBreaches);
  const brokenNodes = nodes.checked.filter(({ breaches }) => breaches.length > 0);
  const systems = systemsWithAdvice(context.systems);
  const total = broken.length + brokenNodes.length;
  if (total === 0) return;
  const [first] = broken;
  const rows = brokenNodes.flatMap(({ node, breaches }) => breaches.map((breach) => [node, breach.publicText]));
  const lines: CardText[] = [
    ...guests.gaps,
    ...nodes.gaps,
    ...adviceCounts(systems),
    cardText`Next: ${asCode(`${root}rules check`)} shows how to fix each`,
  ];
  if (first)
    lines.push(cardText`If a guest is meant to differ: ${commandText('rules except', { vmid: first.guest.vmid })}`);
  await postNotice({
    whole: true,
    key: `rules-weekly/${formatIsoDateTime(clock.now(), zone).slice(0, 10)}`,
    card: {
      title: `House rules, weekly list: ${total} ${total === 1 ? 'differs' : 'differ'}, cluster ${cluster}`,
      tone: 'warning',
      lines,
      table: breachTable(broken, publicBreachText, rows),
    },
    offers: ruleFixOffers(broken),
    inShort: {
      lines: [{ says: 'Guests and nodes that differ from the house rules', count: total, command: 'rules check' }],
    },
  });
}
