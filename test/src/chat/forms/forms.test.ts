import { expect, test } from 'vitest';
import { commands } from '../../../../handlers/index.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { unreadableLines } from '../../../support/oracles/suggested-lines.ts';

test('a command typed wrong is corrected by a button, with all that was typed', async () => {
  const world = await openTestWorld();
  const { nina, oscar } = world;
  await oscar.says('ct create hostname:notes node:ovh1 memory:lots');
  await oscar.reads('"lots" is not', '[Correct it…]');
  // Every world checks the lines on its cards in this way when it closes.
  const spoiled = JSON.stringify(oscar.screen('Correct it…').blocks).replaceAll('memory:2048', 'memory:much');
  expect(unreadableLines(JSON.parse(spoiled), commands).join()).toContain('memory cannot be read');
  expect(nina.sees().join()).not.toContain('Correct it…');
  const errors = await oscar.fills('Correct it…', { memory: '4 GB' });
  expect(errors).toEqual({});
  await oscar.reads('create CT', 'notes on ovh1', '4 GiB memory');
  expect((await world.request()).options).toMatchObject({ hostname: 'notes', node: 'ovh1', memory: '4 GB' });
});
