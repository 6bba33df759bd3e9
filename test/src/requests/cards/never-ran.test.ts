import { expect, test } from 'vitest';
import { offersToAskAgain } from '../../../../src/requests/cards/never-ran.ts';
import { guest, sample } from '../samples.ts';
import { draw, planFor, planned } from './planned-cards.ts';

test.each<[string, Record<string, string>, string | undefined]>([
  ['ssh grant', { person: 'me' }, 'alice'],
  ['ssh extend', { person: '@Myself' }, 'alice'],
  ['ssh revoke', { person: '<@U1>' }, 'alice'],
  ['ssh sync', { person: 'me' }, 'alice'],
  ['ssh adopt', { person: 'me' }, 'alice'],
  ['ssh adopt', {}, undefined],
  ['vm create', {}, 'alice'],
])('%s with %j is asked again for %s, whoever presses the button', (command, options, person) => {
  const [offer] = offersToAskAgain(sample({ command, options, plan: planFor(command) }));
  expect(offer?.options['person']).toBe(person);
});

test('a new guest is asked for again with all who were to get a login', () => {
  const step = sample().plan.steps[0]!;
  const causes = ['dana', 'eli'].map((givenTo) => ({ kind: 'access', how: 'give', vmid: 103, givenTo }) as const);
  const plan = { steps: [{ ...step, causes }], guests: [guest(103, { isNew: true })] };
  expect(offersToAskAgain(sample({ options: { person: 'me eli' } }, plan))[0]?.options).toEqual({ person: 'dana,eli' });
});

test.each<[string, number | null, Record<string, string>, string | undefined]>([
  ['a requester’s default', 30 * 86_400, {}, '30d'],
  ['a typed length', 48 * 3600, { for: '48h' }, '48h'],
  ['a fixed end', null, { until: 'Friday' }, undefined],
])('access to a new container is asked for again for as long, after %s', (_, leaseSeconds, options, length) => {
  const plan = { intent: { person: 'dana', access: { leaseSeconds } }, guests: [guest(103, { isNew: true })] };
  expect(offersToAskAgain(sample({ options }, plan))[0]?.options['for']).toBe(length);
});

test('no command without person: gains it', () => {
  for (const { command, plan } of planned.filter((one) => !('person' in one.command.options)))
    expect(offersToAskAgain(sample({ plan }))[0]?.options, command.name).not.toHaveProperty('person');
});

test('the command to copy names the person too', () => {
  const { above } = draw(planFor('ssh grant'), { state: 'expired', command: 'ssh grant', options: { person: 'me' } });
  expect(above).toContain('ssh grant person:alice');
});
