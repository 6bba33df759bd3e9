import { expect, test } from 'vitest';
import { parseCommandText } from '../../../src/commands/parse.ts';
import { fixSetTime } from '../../../src/commands/set-time.ts';
import { takesSetTime } from '../../../src/core/commands/command.ts';
import { Failed } from '../../../src/core/failure.ts';
import { formatSetTime } from '../../../src/core/plans/set-time.ts';
import { registry, resolved } from '../../support/commands/resolve-line.ts';

const parse = (line: string) => parseCommandText(line, registry, () => undefined, '');

/** Each offered choice is typed again, and shown as the time that it then gives. */
function timeOf(typed: string, now = '2027-01-13T10:10:01+01:00'): string {
  try {
    return formatSetTime(
      fixSetTime(parse(`reboot wiki ${typed}`), { now: Date.parse(now), zone: 'Europe/Paris' }, '')!,
    );
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return [error.message, ...error.offers.map(({ options }) => timeOf(`at:${options['at']}`, now))].join(' | ');
  }
}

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
  ['at:today 09:00', 'has passed'],
  ['at:2027-01-20 10:11', 'more than 7 days'],
  ['at:sat', 'names no time of day'],
  ['at:14.01', 'time of day'],
  ['at:25:00', 'not a time of day'],
  ['at:', 'at is empty'],
  ['at:"fri 2027-01-16 03:00"', 'is a Saturday'],
  ['at:sat midnight', 'start or the end'],
  ['at:tonight 10:00', 'not at night'],
  ['at:22:00 CEST', 'not in the time of Europe/Paris'],
  ['at:"22:00 Mars/Base"', 'unknown time zone'],
  ['at:2h', 'from now | Thu 14 Jan 02:00 CET | Wed 13 Jan 12:11 CET'],
  ['at:22:00 at 23:00', 'given twice'],
])('%s is refused: %s', (typed, cause) => expect(timeOf(typed)).toContain(cause));

test.each([
  ['at:02:30', '2027-03-27T12:00Z', /go forward \| Sun 28 Mar 01:30 CET \| Sun 28 Mar 03:30 CEST$/],
  ['at:02:30', '2027-03-28T12:00Z', /^Mon 29 Mar 02:30 CEST/],
  ['at:sun 02:30', '2027-10-27T12:00Z', /go back \| Sun 31 Oct 02:30 CEST \| Sun 31 Oct 02:30 CET$/],
  ['at:02:30', '2027-10-31T00:40Z', /go back \| Sun 31 Oct 02:30 CET$/],
  ['at:sun 02:30 CET', '2027-10-27T12:00Z', /^Sun 31 Oct 02:30 CET/],
])('around the change of clocks, %s typed at %s gives %s', (typed, now, answer) => {
  expect(timeOf(typed, now)).toMatch(answer);
});

test.each([
  ['snapshot create wiki at 22:00', { vmid: 'wiki', at: '22:00' }],
  ['snapshot create wiki at:22:00 test', { vmid: 'wiki', at: '22:00', snapshot: 'test' }],
  ['snapshot create wiki friday', { vmid: 'wiki', snapshot: 'friday' }],
  ['set wiki tags:a b at 10pm', { vmid: 'wiki', tags: 'a b', at: '10pm' }],
  ['replication add wiki schedule:daily at 22:00', { vmid: 'wiki', schedule: 'daily at 22:00' }],
  ['reboot mon at 22:00', { vmid: 'mon', at: '22:00' }],
  ['reboot wiki reason:hung at 09:00, look at: this', { vmid: 'wiki', reason: 'hung at 09:00, look at: this' }],
  ['node drain ovh1 until:tomorrow at 18:00', { node: 'ovh1', until: 'tomorrow at 18:00' }],
])('the words of %s go to the right options', (line, options) => expect(parse(line).options).toEqual(options));

test.each(['stop wiki at:22:00', 'destroy wiki reason:old at:22:00', 'node shutdown ovh1 at:22:00'])(
  '%s is refused with the reason',
  (line) => expect(() => parse(line)).toThrow('cannot wait for a set time'),
);

test('nothing that destroys takes a time', () => {
  expect([...registry.commands.values()].filter(takesSetTime).map(({ risk }) => risk)).not.toContain('destructive');
});

test.each([
  ['please reboot wiki on saturday at 3am', '= reboot vmid:wiki at:"saturday at 3am"'],
  ['reboot wiki 22h30', '= reboot vmid:wiki at:22h30'],
  ['reboot wiki in 2 hours', '= reboot vmid:wiki at:"in 2 hours"'],
  ['reboot wiki sat at:03:00', '= reboot vmid:wiki at:"sat 03:00"'],
  ['reboot wiki when:22:00', '= reboot vmid:wiki at:22:00'],
  ['reboot wiki tonight', 'reboot vmid:wiki at:""'],
  ['reboot wiki at 10', 'reboot vmid:wiki at:""'],
  ['drain ovh2 at 22:00', '= node drain node:ovh2 at:22:00'],
  ['snapshot wiki at 22:00', 'snapshot create vmid:wiki snapshot:"" at:22:00'],
  ['reboot wiki every sunday 3am', 'nothing'],
  ['destroy wiki tomorrow', 'nothing'],
  ['stop wiki at 22:00', expect.stringContaining('cannot wait for a set time')],
  ['restart nginx in wiki at 22:00', expect.stringContaining('cannot wait for a set time')],
])('"%s" is never offered to run at once', (line, offer) => expect(resolved(line)).toEqual(offer));
