import { expect, vi } from 'vitest';
import { checkAndStart, serviceQuestionStep } from '../../../../src/cli/init/finish.ts';
import type { OptionValues } from '../../../../src/cli/option-values.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { openMachine, test } from '../systemd/machine.ts';
import { openConversation } from './conversation.ts';

// The service gets nothing of this process's environment.
useRealTime();

test('init --service ends by saying so if the bot may not have its new secret', async () => {
  const { at, setUpAtTerminal, install } = await openMachine();
  await (await setUpAtTerminal({ token: 'bascule@pve!gone=11111111-2222-3333-4444-555555555555' })).close();
  const printed = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const ending = { wantsService: false, initCommand: 'init', startCommand: 'start' };
  const end = (folder: string, switchOver: 'failed' | 'by-hand') =>
    checkAndStart({ config: at(`${folder}/bascule.yaml`) } as OptionValues, { ...ending, switchOver });
  await expect(end('root/bot', 'by-hand')).rejects.toThrow('The bot was not started');
  expect(printed.mock.calls.join()).toContain('restart it now');
  await install();
  await expect(end('etc/bascule', 'failed')).rejects.toThrow('may not be running with the new secret');
});

test('init offers the service until it is installed, and with --no-start only says how to start the bot', async () => {
  const { simulator, setUpAtTerminal, bascule, install } = await openMachine();
  await (await setUpAtTerminal({ urls: simulator.urls })).close();
  const isOffered = () => !serviceQuestionStep(vi.fn()).isDone(openConversation().draft());
  expect(isOffered()).toBe(true);
  expect((await bascule('init --no-start')).said).toMatch(/Now it is checked.*All is well. To start the bot/s);
  await install();
  expect(isOffered()).toBe(false);
});
