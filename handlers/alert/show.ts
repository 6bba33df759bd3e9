import { defineCommand } from '../../src/core/command.ts';
import { hasStep } from '../../src/core/keep-off.ts';
import { dateTime } from '../../src/core/text/format.ts';
import { incident } from '../parts/options.ts';

const MOST = 30;

export const alertShow = defineCommand({
  name: 'alert show',
  summary: 'One alert: its state, and everything that was posted about it',
  examples: ['alert show id:k3f9w'],
  options: { id: incident },
  positional: ['id'],
  action: 'alert.show',
  risk: 'read',
  needsCluster: false,
  async answer({ id }, { alerts, zone }) {
    const found = await alerts.get(id);
    const card = await alerts.card(found);
    const { held, news, reminders, kind, key } = found;
    // What to do now stands on the card; the steps of earlier news may be wrong by now.
    const posted = news.slice(-MOST).map((one) => {
      const at = one.endedAt ?? one.at ?? one.startedAt;
      const when = at === undefined ? '' : `${dateTime(at * 1000, zone)}  `;
      return `${when}${one.text
        .split('\n')
        .filter((line) => !hasStep(line))
        .join(' / ')}`;
    });
    return {
      ...card,
      facts: [
        ...(card.facts ?? []),
        { label: 'Kind', value: `${kind}, ${key}` },
        ...(held === undefined ? [] : [{ label: 'Not posted', value: held }]),
        ...(reminders > 0 ? [{ label: 'Reminders', value: String(reminders) }] : []),
      ],
      code: [posted.join('\n')],
    };
  },
});
