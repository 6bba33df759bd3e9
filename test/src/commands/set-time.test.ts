import { expect, test } from 'vitest';
import { takesSetTime } from '../../../src/core/commands/command.ts';
import { registry, resolved } from '../../support/commands/resolve-line.ts';
import { parse, timeOf } from './typed-time.ts';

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
  ['reboot wiki every sunday 3am', expect.stringContaining('Nothing recurs')],
  ['destroy wiki tomorrow', 'nothing'],
  ['stop wiki at 22:00', expect.stringContaining('cannot wait for a set time')],
  ['restart nginx in wiki at 22:00', expect.stringContaining('cannot wait for a set time')],
])('"%s" is never offered to run at once', (line, offer) => expect(resolved(line)).toEqual(offer));
