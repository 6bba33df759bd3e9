import { expect, test } from 'vitest';
import { type GuestVisibility, redactHiddenGuests, redactText } from '../../../../src/core/people/guest-visibility.ts';
import { aside, cardText, commandText } from '../../../../src/core/text/card-text.ts';

const sight = { isLimited: true, hidden: new Map([[502, 'db']]), hides: (vmid: number) => vmid === 502 };

test('a stored note loses the hidden guest, and keeps an error of that number', () => {
  expect(redactHiddenGuests('CT 502 db answers with error 502', sight)).toBe('(hidden) answers with error 502');
});

test('an aside about a hidden guest is hidden as one', () => {
  const sight: GuestVisibility = { isLimited: true, hidden: new Map(), hides: (vmid) => vmid === 103 };
  const line = cardText`Wait ${aside`or type ${commandText('ct unlock', { vmid: 103 })} now`}.`;
  expect(redactText(line, sight)).toBe('Wait (hidden).');
});
