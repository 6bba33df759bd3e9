import { expect, test } from 'vitest';
import type { Severity } from '../../../src/core/alerts/severity.ts';
import { compareSeverities, severitiesOf } from './severities.ts';

test.each<[Severity[], string[]]>([
  [['error'], []],
  [['critical'], []],
  [['error', 'warning'], []],
  [['warning'], ['lowers pool to warning']],
  [[], ['does not raise pool']],
])('an error that is now raised as %j differs by %j, even within a critical alert', (severities, differences) => {
  const news = severities.map((severity) => ({ incident: 'pool', severity }));
  const now = severitiesOf([{ news: [{ incident: 'node', severity: 'critical' }, ...news] }]);
  expect(compareSeverities({ pool: 'error' }, now).map(({ what }) => what)).toEqual(differences);
});
