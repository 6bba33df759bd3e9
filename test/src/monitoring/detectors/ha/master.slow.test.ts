import { expect, test } from 'vitest';
import { story } from './ha-stories.ts';

test('while HA is disarmed a lost node is told to stay where it is', () => {
  const { news } = story('HA is disarmed and armed again');
  expect(news.find(({ kind }) => kind === 'ha-disarmed')?.text).toContain('its guests are NOT started elsewhere');
});
