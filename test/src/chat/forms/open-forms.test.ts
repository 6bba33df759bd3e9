import { expect, test } from 'vitest';
import { OpenForms } from '../../../../src/chat/forms/open-forms.ts';
import { MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';

const press = (id = 'U1', ref = 'offer.a') => ({ actor: { platform: 'slack', id, name: id }, ref }) as const;

test.each([
  ['counts for whoever has opened it, and only once', 14, press(), [true, false]],
  ['does not count after a quarter of an hour', 15, press(), [false, false]],
  ['does not count for somebody else', 0, press('U2'), [false, false]],
  ['does not count for another button', 0, press('U1', 'offer.b'), [false, false]],
])('an open form %s', (_name, minutes, sent, expected) => {
  let now = 0;
  const forms = new OpenForms({ now: () => now, wait: async () => {} });
  forms.noteOpened(press());
  now = toMs(minutes * MINUTE);
  expect([forms.take(sent), forms.take(sent)]).toEqual(expected);
});
