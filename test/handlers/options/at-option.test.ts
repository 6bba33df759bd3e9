import { expect, test } from 'vitest';
import { timeOf } from '../../src/commands/typed-time.ts';

test.each([
  [
    'Wed 13 Jan 22:00 CET',
    ['at:22:00', 'at 22:00', 'at: 10 PM', '--at 22:00', 'at:22h00', 'tonight at 10pm', 'at:22:00 CET'],
  ],
  [
    'Wed 13 Jan 22:00 CET',
    ['at:21:00 UTC', 'at:21:00Z', 'at:16:00 America/New_York', 'at:23:00 +02:00', 'at:23:00 GMT+2'],
  ],
  ['Wed 13 Jan 22:00 CET', ['at:2027-01-13T22:00', 'at:2027-01-13T21:00:00.000Z', 'at:2027-01-13T16:00-05:00']],
  ['Wed 13 Jan 22:00 CET', ['at:Wed 13 Jan 22:00 CET', 'reason:new kernel at:22:00', 'reason:new kernel at: 22:00']],
  ['Thu 14 Jan 03:00 CET', ['at:03:00', 'tomorrow 3am', 'at 3am tomorrow', 'at:tomorrow at 3h', 'at:14.1. 3:00']],
  ['Sat 16 Jan 03:00 CET', ['at:"sat 03:00"', 'at:sat 03:00', 'at:“Saturday 3am”', 'at 03:00 on saturday']],
  ['Wed 13 Jan 12:11 CET', ['at:in 2h', 'at:+2h', 'at:120min']],
  ['Thu 14 Jan 00:00 CET', ['at:24:00', 'at:0.00', 'at:thu 00.00']],
  ['Wed 20 Jan 10:00 CET', ['at:wed 10:00']],
])('%s can be written as %j', (time, spellings) => {
  for (const typed of spellings) expect.soft(timeOf(typed), typed).toBe(time);
});

test.each([
  ['at:02:30', '2027-03-27T12:00Z', /go forward \| Sun 28 Mar 01:30 CET \| Sun 28 Mar 03:30 CEST$/],
  ['at:02:30', '2027-03-28T12:00Z', /^Mon 29 Mar 02:30 CEST/],
  ['at:sun 02:30', '2027-10-27T12:00Z', /go back \| Sun 31 Oct 02:30 CEST \| Sun 31 Oct 02:30 CET$/],
  ['at:02:30', '2027-10-31T00:40Z', /go back \| Sun 31 Oct 02:30 CET$/],
  ['at:sun 02:30 CET', '2027-10-27T12:00Z', /^Sun 31 Oct 02:30 CET/],
])('around the change of clocks, %s typed at %s gives %s', (typed, now, answer) => {
  expect(timeOf(typed, now)).toMatch(answer);
});
