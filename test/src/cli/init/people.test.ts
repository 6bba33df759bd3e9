import { expect, test } from 'vitest';
import { chatStep } from '../../../../src/cli/init/chat.ts';
import { approverStep } from '../../../../src/cli/init/people.ts';
import { openSlackConversation } from './slack-conversation.ts';

test('init asks who else may approve changes, and nobody or --alone chooses the preset solo', async () => {
  const { terminal, answers } = await openSlackConversation();
  await terminal.runs(chatStep, answers());
  const config = terminal.draft();
  const step = approverStep(false);
  expect(step.isDone(config)).toBe(false);
  const shown = await terminal.runs(step, { alone: false, approver: ['alice.martin', 'alicia.jones'] });
  expect(shown).toContain('Alice Martin is listed already. Name somebody else.');
  expect(shown).toContain('Alicia Jones may now ask for changes and approve yours.');
  const draft = terminal.draft();
  expect(draft.get(['people', 'alicia.jones'])).toEqual({
    name: 'Alicia Jones',
    slack: 'U0ALICIA',
    roles: ['operator'],
  });
  expect(step.isDone(draft)).toBe(true);
  for (const alone of [true, false]) {
    await terminal.runs(step, { alone, approver: 'nobody' }, config);
    expect(config.get(['policy'])).toEqual({ preset: 'solo' });
    config.set(['policy', 'preset'], 'team');
  }
  config.set(['readonly'], true);
  expect(step.isDone(config)).toBe(true);
});
