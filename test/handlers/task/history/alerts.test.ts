import { expect, test } from 'vitest';
import { alertAsItBegan } from '../../../../handlers/task/history/alerts.ts';

const news = (at: number, ...vmids: number[]) => ({ kind: 'guest-down', at, guests: vmids.map((vmid) => ({ vmid })) });
const alert = { state: 'resolved', openedAt: 10_000, news: [news(10, 100), news(20, 100, 101), news(30, 101)] };

test.each<[string, number, object]>([
  ['its first guest is without its later news', 100, { at: 10_000, alert: { state: 'open', news: { length: 1 } } }],
  ['a guest that joined it has that time', 101, { at: 20_000, alert: { state: 'open', news: { length: 2 } } }],
])('an alert in the history of %s', (_, vmid, expected) => {
  expect(alertAsItBegan(alert as never, vmid)).toMatchObject(expected);
});

test('an alert is not in the history of a guest that it never named', () => {
  expect(alertAsItBegan(alert as never, 102)).toBeUndefined();
});
