import { expect, test } from 'vitest';
import { worded } from '../../../src/core/alerts/advice.ts';
import { PROVEN_WELL } from '../../../src/core/alerts/news.ts';
import { newsOfAlerts } from '../../../src/schedules/alerts.ts';

const kinds = { bad: 'ssh-access-wrong', ok: 'ssh-access-ok' } as const;
const problem = (incident: string, title = 'open') => ({ incident, severity: 'warning' as const, ...worded(title) });
const endOf = () => ({ ...PROVEN_WELL, ...worded('closed') });

test('an alert opens, changes and ends with its problem, and those of other kinds are left alone', () => {
  const shown = ['same', 'changed', 'over'].map((key) => ({
    ...problem(key),
    kind: kinds.bad,
    cluster: 'off',
    phase: 'opens' as const,
  }));
  const open = [{ news: shown }, { news: [{ ...shown[0]!, incident: 'other', kind: 'bot-trouble' as const }] }];
  const problems = [problem('same'), problem('changed', 'worse'), problem('new')];
  const news = newsOfAlerts({ kinds, problems, endOf }, open, { cluster: 'off', at: 1 });
  expect(news.map(({ incident, phase, kind }) => `${incident} ${phase} ${kind}`)).toEqual([
    'changed goes-on ssh-access-wrong',
    'new opens ssh-access-wrong',
    'over ends ssh-access-ok',
  ]);
});
