import { expect, test } from 'vitest';
import { isLineOfBot } from '../../../handlers/guest/bot-notes.ts';

test.each([
  ['Made for slack:U1 by Bascule', true],
  ['  Made for alice by Bascule\r', true],
  ['CT 110 shop as of 2027-01-13 02:30 CET, restored for alice by Bascule', true],
  ['VM 200 VM 200 cloned for alice by Bascule', true],
  ['Restored from its backup of Monday for alice by Bascule', true],
  ['bascule:r-1', true],
  ['SSH keys of alice (GitHub alice-hub)', true],
  ['Keys for this guest are managed by Bascule', false],
  ['Made for the web team by Bascule', false],
  ['The uploads were restored for Dana by Bascule', false],
])('%j is a line of the bot: %s', (line, isOfBot) => expect(isLineOfBot(line)).toBe(isOfBot));
