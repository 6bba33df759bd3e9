import type { Card } from '../../../src/core/card.ts';
import { orderLine } from '../../../src/core/keep-off.ts';
import { count } from '../../../src/core/text/format.ts';
import { more } from '../../../src/core/text/untrusted.ts';
import { outsideOfAll } from '../../parts/outside.ts';
import { toHtml, toMarkdown } from './document.ts';
import { awayOf, type Plan, pageOf, titleOf } from './page.ts';

const SHOWN = 10;

/** In short, with the plan as files that can be saved and printed. */
export async function cardOf(plan: Plan, changes: readonly string[] = [], since = ''): Promise<Card> {
  const { state, nodes } = plan;
  const total = (which: 'byHa' | 'byHand' | 'stuck') => nodes.reduce((all, outage) => all + outage[which].length, 0);
  const [ha, hand, stuck] = [total('byHa'), total('byHand'), total('stuck')];
  const away = awayOf(state).join(', ');
  const page = await pageOf(plan, changes, since);
  const name = `recovery-plan-${state.cluster.replace(/[^\w-]/g, '-')}`;
  return {
    title: titleOf(plan),
    tone: stuck > 0 ? 'warning' : 'plain',
    lines: [
      ...(state.keepOff ?? []).map(orderLine),
      ...(away === '' ? [] : [`Away now: ${away}. While the bot works, start its guests with {root}ct recover.`]),
      ...changes.slice(0, SHOWN).map((change) => `Changed since ${since}: ${change}`),
      ...(changes.length > SHOWN ? [more(changes.length - SHOWN, 'line')] : []),
      `If its node fails: HA starts ${count(ha, 'guest')}, you start ${hand} by hand, ${stuck} must wait for the node or a backup.`,
      ...outsideOfAll(
        state.members.map(({ detail }) => detail),
        'recovery',
      ),
      'Before you start a guest elsewhere, SEE that its own node is off: otherwise it runs twice and its data is damaged.',
      'Next: save or print the attached page. It says which lines to type when nothing else works.',
    ],
    table: {
      columns: ['If this fails', 'HA starts', 'By hand', 'Must wait'],
      rows: nodes.map(({ down, byHa, byHand, stuck: left }) => [
        down.join(', '),
        String(byHa.length),
        String(byHand.length),
        String(left.length),
      ]),
    },
    files: [
      { name: `${name}.html`, type: 'text/html', text: await toHtml(titleOf(plan), page) },
      { name: `${name}.md`, type: 'text/markdown', text: await toMarkdown(page) },
    ],
  };
}
