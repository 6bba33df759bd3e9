import { test } from 'vitest';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { planForGuests } from '../../../src/requests/plan-for-guests.ts';
import { commandNamed } from '../../support/commands/call-command.ts';
import { contextOf, expectOutcome } from '../../support/commands/command-cases.ts';
import { around, type Given, off, planWith } from '../../support/commands/scenario.ts';

const BOTH_OFF = off('ovh1', 'ovh2');
const PLANNED = { members: [{}, {}] };

// biome-ignore format: this is a table
test.each<[string, string, string | undefined, object, ...Given[]]>([
  ['what somebody saw is no proof for two nodes', 'ct recover', 'dark', { refused: 'bad-input', why: /ovh1 and ovh2.*proof for one node/ }, BOTH_OFF],
  ['a node that is up needs none', 'ct recover', 'dark', PLANNED, off('ovh1')],
  ['without it, each guest has its own proof', 'ct recover', undefined, PLANNED, BOTH_OFF],
  ['a plan that is made again is not refused for that', 'ct recover', 'dark', PLANNED, BOTH_OFF, around({ previous: planWith({}) })],
])('in a recovery of several guests, %s', (_, name, seen, expected, ...given) => {
  const plan = async ({ vmid }: { vmid: string }) => planWith({ target: { kind: 'guest', id: vmid, name: vmid, vmid: Number(vmid) } });
  const command = { ...commandNamed(name), plan, splitByGuest: undefined } as unknown as ChangeCommand;
  const parts = { checks: [], registry: { commands: new Map([[name, command]]) } };
  return expectOutcome((scenario) => planForGuests(command, { vmid: ['103', '117'], seen }, contextOf(scenario), parts as never), expected, ...given);
});
