import { expect, test } from 'vitest';
import { chatStep } from '../../../../src/cli/init/chat.ts';
import { addPerson, approverStep, leadStep } from '../../../../src/cli/init/people.ts';
import { openConversation } from './conversation.ts';
import { openSlackConversation } from './slack-conversation.ts';

test('init asks who else may approve changes, and nobody or --alone chooses the preset solo', async () => {
  const { terminal, answers } = await openSlackConversation();
  await terminal.runs(chatStep, answers());
  const config = terminal.draft();
  const step = approverStep(false);
  expect(step.isDone(config)).toBe(false);
  const shown = await terminal.runs(step, { alone: false, approver: ['alice.martin', 'alicia.jones'], lead: false });
  expect(shown).toContain('Alice Martin is listed already. Name somebody else.');
  expect(shown).toContain('Alicia Jones may now ask for changes and approve yours.');
  const draft = terminal.draft();
  expect(draft.get(['people', 'alicia.jones'])).toEqual({
    name: 'Alicia Jones',
    slack: 'U0ALICIA',
    roles: ['operator'],
  });
  expect(step.isDone(draft)).toBe(true);
  expect(draft.get(['policy'])).toBeUndefined();
  expect(await terminal.runs(leadStep, { lead: true }, draft)).toContain('steals the chat account of an admin');
  expect(draft.get(['policy'])).toEqual({ preset: 'lead' });
  for (const alone of [true, false]) {
    await terminal.runs(step, { alone, approver: 'nobody' }, config);
    expect(config.get(['policy'])).toEqual({ preset: 'solo' });
    config.set(['policy', 'preset'], 'team');
  }
  config.set(['readonly'], true);
  expect(step.isDone(config)).toBe(true);
});

test('a new person never takes the entry, and so the roles, of somebody with the same name', () => {
  const draft = openConversation().draft();
  addPerson(draft, { account: 'slack', id: 'U1', name: 'Alice' }, 'admin');
  addPerson(draft, { account: 'slack', id: 'U2', name: 'alice' }, 'viewer');
  expect(draft.get(['people'])).toEqual({
    alice: { name: 'Alice', slack: 'U1', roles: ['admin'] },
    'alice-2': { name: 'alice', slack: 'U2', roles: ['viewer'] },
  });
});
