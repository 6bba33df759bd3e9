import { expect, test } from 'vitest';
import { setupSlack } from '../../../../src/cli/setup/slack.ts';
import { outputOf } from '../command-line.ts';

test('setup slack prints a manifest with the command of the config, before the tokens exist', async () => {
  const slack = { botToken: '${env:NOT_SET}', appToken: '${env:NOT_SET}', command: '/lab' };
  const { features, settings } = JSON.parse((await outputOf(setupSlack, { slack })).said);
  expect([features.slash_commands[0].command, settings.socket_mode_enabled]).toEqual(['/lab', true]);
});
