import { adviceOf } from '../../src/core/alerts/advice.ts';
import { expectedOffersInAnswer } from '../../src/core/alerts/expected-offer.ts';
import type { Incident } from '../../src/core/alerts/incident.ts';
import { toMs } from '../../src/core/basics/time-units.ts';
import { defineCommand } from '../../src/core/commands/command.ts';
import { cardTextAsString, partsWithRoot } from '../../src/core/text/card-text.ts';
import { formatIsoDateTime, linesAtMost } from '../../src/core/text/format.ts';
import { alertIdOption } from '../options/index.ts';
import { foldRoutineReplication } from './open/routine-replication.ts';

const MAX_NEWS = 30;

export const alertShow = defineCommand({
  name: 'alert show',
  summary: 'One alert: its state, and everything that was posted about it',
  examples: ['alert show id:k3f9w'],
  options: { id: alertIdOption },
  positional: ['id'],
  action: 'alert.show',
  risk: 'read',
  needsCluster: false,
  async answer({ id }, { alerts, mayRun, root, zone }) {
    const found = await alerts.get(id);
    const card = await alerts.card(found);
    const { held, news, reminders, kind, key } = found;
    const lines = foldRoutineReplication(news).map((item) => newsLine(item, root, zone));
    const posted = linesAtMost(lines.reverse(), MAX_NEWS).reverse();
    const facts = [...(card.facts ?? []), { label: 'Kind', value: `${kind}, ${key}` }];
    if (held !== undefined) facts.push({ label: 'Not posted', value: held });
    if (reminders > 0) facts.push({ label: 'Reminders', value: String(reminders) });
    const offers = mayRun('alert silence') ? expectedOffersInAnswer(found) : [];
    return { ...card, facts, offers, code: [...(card.code ?? []), posted.join('\n')] };
  },
});

/** The next steps of earlier news are left out, since they may be wrong by now. The card says what to do now. */
function newsLine(news: Incident['news'][number], root: string, zone: string): string {
  const lines = [news.title, ...news.lines].filter((line) => !adviceOf(line));
  // A block of code leaves the bot as it is, so the commands in it are completed here.
  const text = lines.map((line) => cardTextAsString(partsWithRoot(line, root))).join(' / ');
  const at = news.endedAt ?? news.at ?? news.startedAt;
  if (at === undefined) return text;
  return `${formatIsoDateTime(toMs(at), zone)}  ${text}`;
}
