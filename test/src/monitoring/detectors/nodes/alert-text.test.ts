import { expect, test } from 'vitest';
import { OutageCards } from '../../../incidents/outage-cards.ts';
import { cutOff } from '../../node-timelines.ts';
import { told } from '../../timeline.ts';

test('a node that answers without quorum is cut off and still runs, however long that lasts', () => {
  const texts = told(cutOff(true).observations).map(({ text }) => text);
  expect(texts.length).toBeGreaterThan(0);
  for (const text of texts) {
    expect(text).toContain('Node CUT OFF: ovh2 still runs, without quorum');
    expect(text).toContain('The node’s guests may still run: do not start them elsewhere.');
    expect(text).not.toMatch(/UNREACHABLE|LOST|DOWN/);
  }
});

test('a node that gives no answer is unreachable, and its guests may still run', () => {
  const last = told(cutOff(false).observations).at(-1)!;
  expect(last.text).toMatch(/^Node UNREACHABLE: ovh2, for /);
  expect(last.text).toContain(
    'The node’s guests may still run: start them elsewhere only if you have seen that ovh2 is off.',
  );
});

test('the first card of a node that is cut off warns that it resets itself with all its guests, and against reconnecting it', () => {
  const outage = new OutageCards().minutes().node('ovh2', { quorate: false, state: 'unknown' });
  outage.poll('ovh2');
  const { text, mayRejoin } = outage.until(80).card();
  expect(text).toMatch(/still runs.*\nDo not start or reconnect ovh2.*\novh2 will reset itself/);
  expect(text).toContain('That stops all its guests, also those without HA.');
  expect(mayRejoin).toBe(false);
});
